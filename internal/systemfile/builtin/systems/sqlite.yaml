# SQLite, behind the small server in internal/stores.
doc: SQLite, embedded in one server
program: rift-sqlite
run: [
  -listen, "$IP:8080", -dir, $DATA, -journal-mode, $JOURNAL_MODE, -synchronous, $SYNCHRONOUS, -checkpoint-pages, $CHECKPOINT_PAGES,
  -cache-pages, $CACHE_PAGES]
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
  synchronous: {default: extra, allowed: [extra, full, normal, "off"], doc: only extra keeps every commit in every journal mode}
  journal-mode: {default: wal, vary: [delete, truncate, persist], doc: how transactions are made atomic}
  checkpoint-pages: {default: "1000", vary: 1..1000, doc: the length of the write-ahead log at which it is checkpointed}
  cache-pages: {default: "500", vary: 1..500, doc: the size of the cache; a larger transaction writes pages before it commits}
admin:
  checkpoint: {post: /admin/checkpoint, doc: "Copies the write-ahead log into the database, and empties it."}
  vacuum: {post: /admin/vacuum, doc: Rewrites the database.}
durable: synchronous=extra
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving (\S+ v\S+)'
