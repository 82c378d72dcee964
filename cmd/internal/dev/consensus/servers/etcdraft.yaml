doc: three servers on etcd-io/raft
program: ../../../../../bin/consensus/etcdraft
ports: {client: 8080, peer: 9000}
address: $IP
run: [-ip, $IP, -dir, $DATA, -peers, $PEERS, -election, $ELECTION, -pre-vote=$PRE_VOTE,
  -snapshot-every, $SNAPSHOT_EVERY, -trailing, $TRAILING, -message-bytes, $MESSAGE_BYTES]
http:
  read:   {get: /key/$KEY}
  write:  {put: /key/$KEY, body: $VALUE}
  delete: {delete: /key/$KEY}
  cas:    {post: "/key/$KEY?old=$OLD", body: $NEW}
  create: {post: /key/$KEY, body: $NEW}
  view:   {get: /status, value: .leader, term: .term, revision: .revision, hash: .hash}
fail: ["refused: "]
env: {MUTANTS: $MUTANTS}
options:
  election: {default: "10", vary: 5..15, doc: "the election timeout, in ticks of 100 ms"}
  pre-vote: {default: "true", vary: ["true", "false"], doc: whether a node asks for votes before it raises its term}
  snapshot-every: {default: "200", vary: 5..500, doc: how many entries start a snapshot}
  trailing: {default: "100", vary: 1..200, doc: how many entries are kept after a snapshot}
  message-bytes: {default: "1048576", vary: 64..4096, doc: the most bytes of entries in one message}
  mutants: {default: none, doc: "the IDs of the mutants that are on, or watch"}
admin:
  snapshot: {post: /snapshot, unfinished: log.tmp, doc: Takes a snapshot.}
members:
  list: {get: /members, node: .ip, id: .id, learner: .learner}
  add: POST /members/$MEMBER_IP/add
  promote: POST /members/$MEMBER_IP/promote
  remove: POST /members/$MEMBER_IP/remove
  transfer: POST /members/$MEMBER_IP/transfer
  run: [-join, -ip, $IP, -dir, $DATA, -peers, $PEERS, -election, $ELECTION, -pre-vote=$PRE_VOTE,
    -snapshot-every, $SNAPSHOT_EVERY, -trailing, $TRAILING, -message-bytes, $MESSAGE_BYTES]
durable: true
survives: [not damage]
recovery: 20s
setup-time: 30s
stops: ["^panic: storage failed"]
