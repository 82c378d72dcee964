name: planted-quorum
doc: A leaderless key-value store built on CASPaxos, in Go.
program: planted-quorum
nodes: 3
run: [-id, $INDEX, -peers, $IPS, -data, $DATA, -bug, $BUG, -compact-after, $COMPACT_AFTER, -round-timeout, $ROUND_TIMEOUT]
ports: {client: 8080, peer: 9000}
http:
  read:   GET /kv/$KEY
  write:  {put: /kv/$KEY, body: $VALUE, fail: [503]}
  delete: {delete: /kv/$KEY, fail: [503]}
  cas:    {put: /kv/$KEY, body: $NEW, headers: {If-Match: $OLD}, fail: [503]}
  create: {put: /kv/$KEY, body: $NEW, headers: {If-None-Match: "*"}, fail: [503]}
durable: true
recovery: 15s
options:
  bug: {default: none, doc: the planted mistake to switch on}
  compact-after: {default: "1000", vary: 20..2000, doc: the number of records between compactions}
  round-timeout: {default: 400ms, vary: 300ms..1000ms, doc: how long a proposer waits for a majority}
