# PostgreSQL: one server, at each of its isolation levels.
doc: a PostgreSQL server
nodes: 1
max-nodes: 1
debian: [postgresql] # the version in this machine's Debian release
user: postgres # the server refuses to run as root
files: {/tmp/hba.conf: "host all all all trust\n"}
create: /usr/lib/postgresql/*/bin/initdb -D $DATA/db -U postgres --no-locale -E UTF8 --auth=trust --wal-segsize=$WAL_SEGMENT_MB
run: >-
  exec /usr/lib/postgresql/*/bin/postgres -D $DATA/db -h $IP -k /tmp -c hba_file=/tmp/hba.conf -c jit=off -c deadlock_timeout=20ms
  -c synchronous_commit=$SYNCHRONOUS_COMMIT -c shared_buffers=$SHARED_BUFFERS -c wal_compression=$WAL_COMPRESSION
  -c wal_sync_method=$WAL_SYNC_METHOD -c wal_buffers=$WAL_BUFFERS -c autovacuum_naptime=$AUTOVACUUM_INTERVAL
  -c max_pred_locks_per_page=$ROW_LOCKS
sql: {protocol: postgres, isolation: serializable}
options:
  synchronous-commit: {default: "on", allowed: ["on", "off"], doc: whether a commit waits for the disk}
  shared-buffers: {default: 128MB, vary: 1MB..32MB, doc: the size of the page cache}
  wal-compression: {default: "off", vary: "on", doc: whether full pages in the log are compressed}
  wal-sync-method: {default: fdatasync, vary: fsync, doc: how the log is made durable}
  wal-segment-mb: {default: "16", vary: "1", doc: the size of a file of the log}
  wal-buffers: {default: "-1", vary: 32kB..1024kB, doc: "the memory for the log; -1 is a share of the page cache"}
  autovacuum-interval: {default: 60s, vary: 1s..10s, doc: the time between rounds of autovacuum}
  row-locks: {default: "2", vary: 0..2, doc: how many predicate locks on rows of a page become one on the page}
admin:
  checkpoint: {query: CHECKPOINT, doc: Writes all changed pages to disk.}
  vacuum: {query: VACUUM, doc: Removes old versions of rows.}
  rewrite: {query: VACUUM FULL, doc: Rewrites all tables and indexes.}
durable: synchronous-commit=on
stop: SIGINT # on SIGTERM it waits for its clients to disconnect
op-timeout: 3s
recovery: 1m
