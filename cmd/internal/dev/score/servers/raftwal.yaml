doc: three servers on hashicorp/raft, with their logs in raft-wal
program: ../../../../../bin/score/raftwal-0.4.0
ports: {client: 8080, peer: 9000}
address: $NAME=$IP
run: [-id, $NAME, -ip, $IP, -dir, $DATA, -snapshot-threshold, $SNAPSHOT_THRESHOLD, -trailing-logs, $TRAILING_LOGS, -segment-kb, $SEGMENT_KB, -peers, $PEERS]
http:
  read:   {get: /key/$KEY, follow: true}
  write:  {put: /key/$KEY, body: $VALUE, follow: true}
  delete: {delete: /key/$KEY, follow: true}
  cas:    {post: "/key/$KEY?old=$OLD", body: $NEW, follow: true}
  create: {post: /key/$KEY, body: $NEW, follow: true}
  view:   {get: /status, value: .leader, term: .term, revision: .applied}
fail: [node is not the leader, timed out enqueuing]
options:
  snapshot-threshold: {default: "8192", vary: 10..1000, doc: how many entries start a snapshot}
  trailing-logs: {default: "10240", vary: 10..1000, doc: how many entries are kept after a snapshot}
  segment-kb: {default: "65536", vary: 16..1024, doc: the size of a segment of the log}
admin:
  snapshot: {post: /snapshot, unfinished: snapshots/*.tmp, doc: Takes a snapshot.}
members:
  list: {get: /members, follow: true, node: .address, id: .id, learner: .voter=false}
  add: POST /members/$MEMBER/add?ip=$MEMBER_IP
  promote: POST /members/$MEMBER/promote?ip=$MEMBER_IP
  remove: POST /members/$MEMBER/remove
  transfer: POST /members/$MEMBER/transfer?ip=$MEMBER_IP
  run: [-id, $NAME, -ip, $IP, -dir, $DATA, -snapshot-threshold, $SNAPSHOT_THRESHOLD, -trailing-logs, $TRAILING_LOGS, -segment-kb, $SEGMENT_KB]
durable: true
recovery: 20s
majority-serves: true
stops: ["^panic: failed to save current term"]
