name: planted-raft
doc: A key-value store built on Raft, in C.
program: planted-raft
nodes: 3
run: [-i, $INDEX, -p, $IPS, -d, $DATA, -b, $BUG, -h, $HEARTBEAT, -e, $ELECTION, -s, $SNAPSHOT_EVERY, -n, $BATCH]
ports: {client: 8080, peer: 9000}
http:
  read:   GET /kv/$KEY
  write:  {put: /kv/$KEY, body: $VALUE, fail: [503]}
  delete: {delete: /kv/$KEY, fail: [503]}
  cas:    {put: /kv/$KEY, body: $NEW, headers: {If-Match: $OLD}, fail: [503]}
  create: {put: /kv/$KEY, body: $NEW, headers: {If-None-Match: "*"}, fail: [503]}
  add:    {post: /set/$KEY, body: $VALUE, fail: [503]}
  list:   GET /set/$KEY
  view:   {get: /status, value: .leader, term: .term, revision: .applied, hash: .hash}
durable: true
recovery: 15s
invariants: true
majority-serves: true
options:
  bug: {default: none, doc: the planted mistake to switch on}
  heartbeat: {default: "75", vary: 50..100, doc: "the leader's heartbeat interval, in milliseconds"}
  election: {default: "400", vary: 300..500, doc: "the shortest election timeout, in milliseconds; the longest is twice that"}
  snapshot-every: {default: "1000", vary: 10..2000, doc: the number of entries between snapshots}
  batch: {default: "64", vary: 4..256, doc: the most entries in one message}
