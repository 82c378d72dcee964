doc: pogreb, embedded in one server
program: ../../../../../bin/score/pogreb-0.10.1
run: [-listen, "$IP:8080", -dir, $DATA]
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
admin:
  compact: {post: /admin/compact, doc: Compacts the segments.}
durable: true
vary: {disk: [ext4, xfs, btrfs]}
recovery: 20s
version-line: 'serving \S+ (v\S+)'
