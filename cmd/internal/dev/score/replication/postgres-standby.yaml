doc: a PostgreSQL primary with a synchronous standby, which serves its own clients' reads
nodes: 2
max-nodes: 2
debian: [postgresql]
user: postgres
files: {/tmp/hba.conf: "host all all all trust\nhost replication all all trust\n"}
env:
  SETTINGS: >-
    -h $IP -k /tmp -c hba_file=/tmp/hba.conf -c jit=off -c deadlock_timeout=20ms -c wal_keep_size=1GB
    -c hot_standby_feedback=on -c synchronous_standby_names=walreceiver -c synchronous_commit=$SYNCHRONOUS_COMMIT
run: |
  PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
  if [ $INDEX = 1 ]; then
    [ -d $DATA/db ] || initdb -D $DATA/db -U postgres --no-locale -E UTF8 --auth=trust || exit 1
  else
    until [ -e $DATA/db/standby.signal ]; do
      rm -rf $DATA/db
      pg_basebackup -h $FIRST -U postgres -D $DATA/db --checkpoint=fast --write-recovery-conf || sleep 0.5
    done
  fi
  exec postgres -D $DATA/db $SETTINGS
sql: {protocol: postgres, isolation: repeatable-read} # a standby refuses serializable
promises: snapshot-isolation
options:
  synchronous-commit: {default: "on", allowed: ["on", remote_apply], doc: whether a commit waits until the standby has stored it or applied it}
stop: SIGINT
failover: false
op-timeout: 3s
