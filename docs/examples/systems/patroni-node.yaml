# Unmodified Patroni, using three of Rift's reference nodes instead of etcd.
doc: PostgreSQL servers with Patroni, and reference nodes as their etcd
roles:
  etcd:
    program: rift
    ports: {client: 2379, peer: 2380}
    view: etcd
    env: {RIFT_JOIN_TOKEN: rift}
    first: |
      "$PROGRAM" node init "$IP:2379" &
      exec "$PROGRAM" node -id "$NAME" -haddr "$IP:2379" -raddr "$IP:2380" "$DATA"
    run: [node, -id, $NAME, -haddr, "$IP:2379", -raddr, "$IP:2380", -join, "$FIRST:2379", $DATA]
  postgres:
    debian: [patroni, postgresql, python3-etcd]
    user: postgres
    ports: {client: 5432, peer: 8008}
    files: {/tmp/patroni.yml: patroni.yml}
    env: {HOME: /tmp}
    run: |
      export PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
      exec patroni /tmp/patroni.yml
    stop: SIGINT
sql: {protocol: postgres, isolation: serializable, route: leader}
options:
  synchronous-mode: {default: "false", allowed: ["true", "false"], doc: whether a commit waits for a replica}
op-timeout: 5s
setup-time: 5m
recovery: 1m
