# The mistake: a transaction is repeated although its COMMIT may have succeeded.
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
  app:
    debian: [python3, python3-psycopg2]
    nodes: 2
    files: {/payments.py: payments.py}
    run: [python3, /payments.py]
    port: 8080
operations:
  pay: {post: /orders/$ORDER/pay, args: {order: unique}}
checks:
  charged-once: {once: pay, query: SELECT order_id FROM charges}
