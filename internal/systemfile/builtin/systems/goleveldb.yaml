# goleveldb, behind the small server in internal/stores.
doc: goleveldb, embedded in one server
program: rift-goleveldb
run: [-listen, "$IP:8080", -dir, $DATA, -sync=$SYNC, -memtable-kb, $MEMTABLE_KB, -level0-tables, $LEVEL0_TABLES]
nodes: 1
max-nodes: 1
port: 8080
http:
  read:   {post: "/read?key=$KEY", value: .value}
  write:  {post: "/write?key=$KEY", body: $VALUE, fail: [409]}
  delete: {post: "/delete?key=$KEY", fail: [409]}
  cas:    {post: "/cas?key=$KEY", body: "[$OLD,$NEW]", fail: [409]}
  create: {post: "/cas?key=$KEY", body: "[null,$NEW]", fail: [409]}
  add:    {post: "/add?key=$KEY", body: $VALUE, fail: [409]}
  list:   {post: "/list?key=$KEY", value: .value}
  scan:   {post: /scan, body: $VALUE, value: .value}
  txn:    {post: /txn, body: $VALUE, value: .value, fail: [409]}
options:
  sync: {default: "true", allowed: ["true", "false"], doc: whether a commit waits for the disk}
  memtable-kb: {default: "4096", vary: 4..4096, doc: the size at which the memtable is flushed}
  level0-tables: {default: "4", vary: 1..4, doc: how many flushes start a compaction}
admin:
  compact: {post: /admin/compact, doc: Compacts all tables.}
durable: sync=true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
