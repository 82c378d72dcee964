doc: three servers on hashicorp/raft
program: ../../../../../bin/consensus/hashicorp
ports: {client: 8080, peer: 9000}
address: $IP
run: [-ip, $IP, -dir, $DATA, -peers, $PEERS, -election, $ELECTION, -pre-vote=$PRE_VOTE,
  -snapshot-every, $SNAPSHOT_EVERY, -trailing, $TRAILING, -message-entries, $MESSAGE_ENTRIES]
http:
  read:   {get: /key/$KEY, follow: true}
  write:  {put: /key/$KEY, body: $VALUE, follow: true}
  delete: {delete: /key/$KEY, follow: true}
  cas:    {post: "/key/$KEY?old=$OLD", body: $NEW, follow: true}
  create: {post: /key/$KEY, body: $NEW, follow: true}
  view:   {get: /status, value: .leader, term: .term, revision: .revision, hash: .hash}
fail: ["refused: "]
env: {MUTANTS: $MUTANTS}
options:
  election: {default: "10", vary: 5..15, doc: "the election timeout, in ticks of 100 ms"}
  pre-vote: {default: "true", vary: ["true", "false"], doc: whether a node asks for votes before it raises its term}
  snapshot-every: {default: "200", vary: 5..500, doc: how many entries start a snapshot}
  trailing: {default: "100", vary: 1..200, doc: how many entries are kept after a snapshot}
  message-entries: {default: "64", vary: 2..64, doc: the most entries in one message}
  mutants: {default: none, doc: "the IDs of the mutants that are on, or watch"}
admin:
  snapshot: {post: /snapshot, unfinished: snapshot.tmp, doc: Takes a snapshot.}
members:
  list: {get: /members, follow: true, node: .ip, id: .id, learner: .learner}
  add: POST /members/$MEMBER_IP/add
  promote: POST /members/$MEMBER_IP/promote
  remove: POST /members/$MEMBER_IP/remove
  transfer: POST /members/$MEMBER_IP/transfer
  run: [-join, -ip, $IP, -dir, $DATA, -peers, $PEERS, -election, $ELECTION, -pre-vote=$PRE_VOTE,
    -snapshot-every, $SNAPSHOT_EVERY, -trailing, $TRAILING, -message-entries, $MESSAGE_ENTRIES]
durable: true
survives: [not damage]
recovery: 20s
setup-time: 30s
stops: ["^panic: storage failed"]
