# MariaDB with Galera: three servers, each of which accepts writes.
doc: three MariaDB servers with Galera
debian: [mariadb-server, galera-4, rsync, iproute2]
user: mysql # the initial state transfer fails as root
ports: {client: 3306, peer: 4567}
env:
  SETTINGS: >-
    --no-defaults --datadir=$DATA/db --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid --bind-address=$IP
    --skip-name-resolve --innodb-log-file-size=16M --binlog-format=ROW --innodb-autoinc-lock-mode=2
    --innodb-snapshot-isolation=$SNAPSHOT_ISOLATION --innodb-flush-log-at-trx-commit=$FLUSH_LOG --wsrep-slave-threads=$APPLIERS
    --wsrep-on=ON --wsrep-provider=/usr/lib/galera/libgalera_smm.so --wsrep-cluster-name=rift
    --wsrep-cluster-address=gcomm://$IPS --wsrep-node-name=$NAME --wsrep-node-address=$IP --wsrep-sst-method=rsync
    --wsrep-provider-options=gcache.size=$CACHE
files:
  /tmp/init.sql: |
    CREATE USER root@'%';
    GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
first: |
  mariadb-install-db --no-defaults --datadir=$DATA/db --auth-root-authentication-method=normal --skip-test-db || exit 1
  exec mariadbd $SETTINGS --wsrep-new-cluster --init-file=/tmp/init.sql
run: |
  # After a crash, only InnoDB knows the replication position. A server that restarts without it diverges.
  if [ -d $DATA/db/mysql ]; then
    at=$(mariadbd $SETTINGS --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: *//p' | tail -1)
  fi
  mkdir -p $DATA/db
  exec mariadbd $SETTINGS ${at:+--wsrep-start-position=$at}
sql: {protocol: mysql, session: ["SET SESSION wsrep_sync_wait = $SYNC_WAIT"]}
options:
  snapshot-isolation: {default: "OFF", allowed: ["ON", "OFF"], doc: innodb_snapshot_isolation}
  sync-wait: {default: "0", doc: "wsrep_sync_wait; with 15, each statement waits for the other servers' commits"}
  flush-log: {default: "1", allowed: ["0", "1", "2"], doc: "innodb_flush_log_at_trx_commit; with 1, a commit waits for the disk"}
  cache: {default: 16M, vary: 1M..8M, doc: "gcache.size: how much a server may miss before it needs a full copy"}
  appliers: {default: "1", vary: 2..8, doc: how many threads apply the other servers' transactions}
admin:
  flush: {query: FLUSH LOCAL ENGINE LOGS, doc: Writes InnoDB's log to disk.}
promises: snapshot-isolation # its servers compare only what transactions write
op-timeout: 3s
recovery: 2m
keep-quorum: true # without one, an operator must pick a server to start a new primary component
