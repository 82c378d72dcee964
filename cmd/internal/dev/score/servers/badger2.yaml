doc: Badger 2, embedded in one server
program: ../../../../../bin/score/badger2-2.0.3
run: [-listen, "$IP:8080", -dir, $DATA, -table-kb, $TABLE_KB, -level0-tables, $LEVEL0_TABLES, -read-by, $READ_BY]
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
  txn:    {post: /txn, body: $VALUE, value: .value, fail: [409]}
options:
  table-kb: {default: "2048", vary: 8..512, doc: the size at which the memtable is flushed}
  level0-tables: {default: "5", vary: 1..5, doc: how many flushes start a compaction}
  read-by: {default: get, vary: [get, iterator], doc: how a single key is read}
admin:
  compact: {post: /admin/compact, doc: Compacts all tables into one level.}
  collect: {post: /admin/collect, doc: Rewrites a file of the value log.}
promises: serializable
durable: true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
