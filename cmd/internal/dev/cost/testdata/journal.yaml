program: ./journal
run: ["$IP:7000", $DATA]
port: 7000
nodes: 1
max-nodes: 1
http:
  read: GET /$KEY
  write: {post: /$KEY, body: $VALUE}
