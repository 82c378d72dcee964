# NATS JetStream: replicated streams. Each set is a subject of one stream, and each queue is a work queue.
doc: three NATS servers with replicated JetStream streams and work queues
program: rift-nats
max-nodes: 5
ports: {client: 4222, peer: 6222}
address: nats://$IP:6222
run:
  - |
    server_name: $NAME
    listen: "$IP:4222"
    jetstream {store_dir: "$DATA", sync_interval: "$SYNC_INTERVAL"}
    cluster {name: rift, listen: "$IP:6222", routes: [$OTHERS]}
client: python3 nats.py
functions: [setup, add, list, enqueue, dequeue, drain]
options:
  sync-interval: {default: 2m, allowed: [2m, always], doc: how often acknowledged messages are made durable}
  compression: {default: none, vary: s2, doc: how the stream's blocks are compressed}
model: {at-least-once: true, fifo: false}
durable: sync-interval=always
vary: {nodes: [1, 3, 5]}
op-timeout: 5s
recovery: 1m
version-line: 'Version: +(\S+)'
