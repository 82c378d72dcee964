# etcd's JSON gateway, which encodes keys and values in base64.
debian: [etcd-server]
run: [etcd, --name=$NAME, --data-dir=$DATA, --listen-peer-urls=http://$IP:2380, --initial-advertise-peer-urls=http://$IP:2380,
  --listen-client-urls=http://$IP:2379, --advertise-client-urls=http://$IP:2379, --initial-cluster=$PEERS]
ports: {client: 2379, peer: 2380}
address: $NAME=http://$IP:2380
http:
  read:
    post: /v3/kv/range
    body: '{"key": "$KEY_BASE64"}'
    value: .kvs[0].value
    encoding: base64
  write:
    post: /v3/kv/put
    body: '{"key": "$KEY_BASE64", "value": "$VALUE_BASE64"}'
  delete:
    post: /v3/kv/deleterange
    body: '{"key": "$KEY_BASE64"}'
  cas:
    post: /v3/kv/txn
    body: |
      {"compare": [{"key": "$KEY_BASE64", "target": "VALUE", "value": "$OLD_BASE64"}],
       "success": [{"request_put": {"key": "$KEY_BASE64", "value": "$NEW_BASE64"}}]}
    value: .succeeded
  create:
    post: /v3/kv/txn
    body: |
      {"compare": [{"key": "$KEY_BASE64", "target": "CREATE", "create_revision": "0"}],
       "success": [{"request_put": {"key": "$KEY_BASE64", "value": "$NEW_BASE64"}}]}
    value: .succeeded
fail: ["no leader", "not enough started members"]
