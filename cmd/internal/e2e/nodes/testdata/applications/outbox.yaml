# The mistake: the relay continues after the highest position that it has seen.
# Build the program with: go build -o outbox/ ./outbox
options: {fixed: "no"}
roles:
  db:
    debian: [postgresql]
    nodes: 1
    user: postgres
    files: {/tmp/hba.conf: "host all all all trust\n"}
    create: /usr/lib/postgresql/*/bin/initdb -D $DATA/db -U postgres --no-locale --auth=trust
    run: exec /usr/lib/postgresql/*/bin/postgres -D $DATA/db -h $IP -k /tmp -c hba_file=/tmp/hba.conf
    ready: /usr/lib/postgresql/*/bin/pg_isready -h $IP
    stop: SIGINT
    sql: postgres
  relay: {program: outbox/outbox, nodes: 1, port: 8080}
  app: {program: outbox/outbox, nodes: 2, port: 8080}
operations:
  order: {post: "/orders?id=$ID", args: {id: unique}}
checks:
  shipped-once: {once: order, query: SELECT order_id FROM shipments}
