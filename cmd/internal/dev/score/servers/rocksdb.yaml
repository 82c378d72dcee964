doc: RocksDB, embedded in one server
program: ../../../../../bin/score/rocksdb
run: [$IP, $DATA, $MEMTABLE_KB, $FILE_KB, $LEVEL0_FILES, $CACHE_KB]
nodes: 1
max-nodes: 1
port: 8080
http:
  read:   GET /key/$KEY
  write:  {put: /key/$KEY, body: $VALUE}
  delete: DELETE /key/$KEY
  add:    {post: /set/$KEY, body: $VALUE}
  list:   GET /set/$KEY
  scan:   {post: /scan, body: $VALUE}
options:
  memtable-kb: {default: "65536", vary: 64..1024, doc: the size at which the memtable is flushed}
  file-kb: {default: "65536", vary: 4..1024, doc: the size of the tables that a compaction writes}
  level0-files: {default: "4", vary: 1..4, doc: how many flushes start a compaction}
  cache-kb: {default: "8192", vary: 1..1024, doc: the size of the block cache}
admin:
  flush: {post: /flush, doc: Flushes the memtable.}
  compact: {post: /compact, doc: Compacts all tables.}
  resume: {post: /resume, doc: Accepts writes again after an error.}
durable: true
checksums: true
recovery: 20s
