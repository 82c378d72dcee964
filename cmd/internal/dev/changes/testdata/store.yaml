program: ./node
nodes: 1
run: [$DATA, $LIMIT]
port: 8080
http:
  read: GET /kv/$KEY
  write: {put: /kv/$KEY, body: $VALUE}
  delete: {delete: /kv/$KEY}
  cas: {put: /kv/$KEY, body: $NEW, headers: {If-Match: $OLD}}
  add: {post: /set/$KEY, body: $VALUE}
  list: GET /set/$KEY
durable: true
recovery: 10s
options:
  limit: {default: "200", vary: 20..400}
