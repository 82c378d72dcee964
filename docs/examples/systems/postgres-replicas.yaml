# PostgreSQL with streaming replication and no failover: n1 is the primary, and the others follow it.
doc: a PostgreSQL primary with asynchronous replicas
nodes: 3
debian: [postgresql]
user: postgres
files: {/tmp/hba.conf: "host all all all trust\nhost replication all all trust\n"}
env:
  SETTINGS: >-
    -h $IP -k /tmp -c hba_file=/tmp/hba.conf -c jit=off -c deadlock_timeout=20ms
    -c wal_keep_size=1GB -c hot_standby_feedback=on -c wal_retrieve_retry_interval=200ms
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
sql: {protocol: postgres, isolation: serializable, route: leader}
failover: false
stop: SIGINT
op-timeout: 3s
