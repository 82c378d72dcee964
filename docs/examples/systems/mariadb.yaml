# MariaDB: one server. InnoDB reads and writes its pages with native asynchronous I/O.
doc: a MariaDB server
nodes: 1
max-nodes: 1
debian: [mariadb-server]
user: mysql
files:
  /tmp/init.sql: |
    CREATE USER IF NOT EXISTS root@'%';
    GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
create: mariadb-install-db --no-defaults --datadir=$DATA/db --innodb-log-file-size=16M --auth-root-authentication-method=normal --skip-test-db
run: >-
  exec mariadbd --no-defaults --datadir=$DATA/db --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid --bind-address=$IP
  --skip-name-resolve --init-file=/tmp/init.sql --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=$FLUSH_LOG
  --innodb-max-dirty-pages-pct=$DIRTY_PAGES
sql: {protocol: mysql, isolation: serializable}
options:
  flush-log: {default: "1", allowed: ["0", "1", "2"], doc: "innodb_flush_log_at_trx_commit; with 1, a commit waits for the disk"}
  dirty-pages: {default: "0.1", doc: "innodb_max_dirty_pages_pct; with the usual 90, a short run writes no pages"}
durable: flush-log=1
op-timeout: 3s
recovery: 1m
