doc: BuntDB, embedded in one server
program: ../../../../../bin/score/buntdb-1.2.0
run: [-listen, "$IP:8080", -dir, $DATA, -shrink-kb, $SHRINK_KB]
nodes: 1
max-nodes: 1
port: 8080
http:
  read:   {post: "/read?key=$KEY", value: .value}
  write:  {post: "/write?key=$KEY", body: $VALUE}
  delete: {post: "/delete?key=$KEY"}
  cas:    {post: "/cas?key=$KEY", body: "[$OLD,$NEW]"}
  create: {post: "/cas?key=$KEY", body: "[null,$NEW]"}
  add:    {post: "/add?key=$KEY", body: $VALUE}
  list:   {post: "/list?key=$KEY", value: .value}
  txn:    {post: /txn, body: $VALUE, value: .value}
options:
  shrink-kb: {default: "32768", vary: 4..4096, doc: the size from which the file is rewritten in the background}
admin:
  compact: {post: /admin/compact, doc: Rewrites the file.}
durable: true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
