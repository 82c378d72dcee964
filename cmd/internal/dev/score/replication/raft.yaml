doc: three servers on hashicorp/raft, whose reads may bypass the log
program: ../../../../../bin/score/raft-1.7.3
ports: {client: 8080, peer: 9000}
address: $NAME=$IP
run: [-id, $NAME, -ip, $IP, -dir, $DATA, -reads, $READS, -peers, $PEERS]
http:
  read:   {get: /key/$KEY, follow: true}
  write:  {put: /key/$KEY, body: $VALUE, follow: true}
  delete: {delete: /key/$KEY, follow: true}
  cas:    {post: "/key/$KEY?old=$OLD", body: $NEW, follow: true}
  create: {post: /key/$KEY, body: $NEW, follow: true}
  view:   {get: /status, value: .leader, term: .term, revision: .applied}
fail: [node is not the leader, timed out enqueuing]
options:
  reads: {default: log, allowed: [log, lease, verify], doc: "the server's flag -reads"}
durable: true
recovery: 20s
majority-serves: true
stops: ["^panic: failed to save current term"]
