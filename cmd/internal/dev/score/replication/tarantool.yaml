doc: a Tarantool primary with a synchronous space, and two replicas
program: ../../../../../bin/systems/tarantool/usr/bin/tarantool
files: {/tmp/server.lua: tarantool.lua}
run: [/tmp/server.lua, $IP, $DATA, $IPS, $TIMEOUT]
ports: {client: 8080, peer: 3301}
http:
  read:  {get: /$KEY, follow: true}
  write: {put: /$KEY, body: $VALUE, follow: true}
options:
  timeout: {default: "5", doc: "replication_synchro_timeout: after how many seconds a write without a quorum is rolled back"}
failover: false
op-timeout: 3s
