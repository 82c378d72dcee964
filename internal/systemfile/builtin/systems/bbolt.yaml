# bbolt, behind the small server in internal/stores.
doc: bbolt, embedded in one server
program: rift-bbolt
run: [-listen, "$IP:8080", -dir, $DATA, -sync=$SYNC, -sync-freelist=$SYNC_FREELIST, -freelist, $FREELIST, -batch=$BATCH]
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
  sync: {default: "true", allowed: ["true", "false"], doc: "whether a commit waits for the disk; without that, a power failure may corrupt the file"}
  sync-freelist: {default: "true", vary: "false", doc: whether the list of free pages is stored}
  freelist: {default: array, vary: hashmap, doc: the type of that list}
  batch: {default: "false", vary: "true", doc: whether concurrent writes share a transaction}
admin:
  copy: {post: /admin/backup, doc: Reads the whole database in one transaction.}
durable: sync=true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
