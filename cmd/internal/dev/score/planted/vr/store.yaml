name: planted-vr
doc: A key-value store built on Viewstamped Replication, in C.
program: planted-vr
nodes: 3
run: [-i, $INDEX, -p, $IPS, -d, $DATA, -b, $BUG, -h, $HEARTBEAT, -t, $VIEW_TIMEOUT, -n, $BATCH]
ports: {client: 8080, peer: 9000}
http:
  read:   GET /kv/$KEY
  write:  {put: /kv/$KEY, body: $VALUE, fail: [503]}
  delete: {delete: /kv/$KEY, fail: [503]}
  cas:    {put: /kv/$KEY, body: $NEW, headers: {If-Match: $OLD}, fail: [503]}
  create: {put: /kv/$KEY, body: $NEW, headers: {If-None-Match: "*"}, fail: [503]}
  add:    {post: /set/$KEY, body: $VALUE, fail: [503]}
  list:   GET /set/$KEY
  view:   {get: /status, value: .leader, term: .term, revision: .applied, hash: .hash}
durable: true
recovery: 15s
invariants: true
majority-serves: true
options:
  bug: {default: none, doc: the planted mistake to switch on}
  heartbeat: {default: "75", vary: 50..100, doc: "the primary's heartbeat interval, in milliseconds"}
  view-timeout: {default: "500", vary: 300..700, doc: "the silence after which a backup suspects the primary, in milliseconds"}
  batch: {default: "64", vary: 4..256, doc: the most entries in one message}
