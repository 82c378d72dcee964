doc: RoseDB, embedded in one server
program: ../../../../../bin/score/rosedb-2.3.7
run: [-listen, "$IP:8080", -dir, $DATA, -segment-kb, $SEGMENT_KB]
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
  segment-kb: {default: "1048576", vary: 64..8192, doc: the size of a data file}
admin:
  compact: {post: /admin/compact, doc: Merges the data files.}
durable: true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
