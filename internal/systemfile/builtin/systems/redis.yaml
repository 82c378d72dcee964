# redis: one server with an append-only file. `rift run --system redis` runs this file.
doc: "redis, unmodified: one node with an append-only file"
nodes: 1
max-nodes: 1 # its replication makes no guarantees
debian: [redis-server]
run: [
  redis-server, --bind, $IP, --port, "6379", --protected-mode, "no", --dir, $DATA,
  --appendonly, "yes", --appendfsync, $APPENDFSYNC, --save, "",
  --auto-aof-rewrite-min-size, $REWRITE_SIZE, --aof-use-rdb-preamble, $RDB_PREAMBLE,
  --auto-aof-rewrite-percentage, $REWRITE_GROWTH, --set-max-intset-entries, $COMPACT_SET]
redis: {}
options:
  appendfsync: {default: everysec, allowed: [everysec, always, "no"], doc: when acknowledged writes are made durable}
  requests: {default: plain, vary: [plain, varied], doc: "varied also uses MGET, MSET, GETSET, UNLINK and SUNION"}
  rewrite-size: {default: 64mb, vary: 4kb..1024kb, doc: the size from which the append-only file is rewritten}
  rdb-preamble: {default: "yes", allowed: ["yes", "no"], vary: "no", doc: whether a rewritten file starts with a snapshot}
  rewrite-growth: {default: "100", vary: 10..100, doc: "by how many percent the file must have grown since the last rewrite"}
  compact-set: {default: "512", vary: 1..512, doc: the size at which a set of numbers changes its encoding}
admin:
  snapshot: {query: BGSAVE SCHEDULE, unfinished: temp-*.rdb, doc: Starts writing a snapshot.}
  rewrite: {query: BGREWRITEAOF, doc: Starts rewriting the append-only file.}
recovery: 20s # but after a torn write, Redis does not start until redis-check-aof has repaired its file
durable: appendfsync=always
