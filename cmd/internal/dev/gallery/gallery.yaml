# The known defects and anomalies of the gallery. Add a bug before you try it, and never remove a miss.
#
#   defect   true for an error in the store's code; absent for behaviour that follows from a setting or the design
#   unseen   true if the defect was listed before Rift was run on it, and had not been in view while Rift was built
#   make     the targets that build its programs
#   outside  true if the repository has no server for the library; the entry is skipped unless its files exist
#   flags    the system and the flags of its soak. They select a version or a setting, never a workload or a fault.
#   fix      the program of a release that has the fix, which must pass where the affected one fails
#   fixed    the flags of the current release or the safe setting, which gets a soak of its own
#   symptom  a regular expression for this text about a run that shows the bug:
#            "CAUSES; faults: KINDS; workload: NAME; nodes: N; options: map[NAME:VALUE ...]; REASON"

- name: etcd-13766
  system: etcd 3.5.2
  what: members diverge after a crash
  report: https://github.com/etcd-io/etcd/issues/13766
  defect: true
  make: bin/etcd-3.5.2 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.2
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: diverged.*faults:.*(kill|power|crash-loop).*; workload

- name: etcd-14370
  system: etcd 3.5.4
  what: a single node loses an acknowledged write
  report: https://github.com/etcd-io/etcd/issues/14370
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: '\(lost.*nodes: 1;'

- name: etcd-14685
  system: etcd 3.5.4
  what: members diverge after a crash in a defragmentation
  report: https://github.com/etcd-io/etcd/issues/14685
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: diverged.*faults:.*defragment.*; workload

- name: etcd-15220
  system: etcd 3.5.4
  what: a progress notification overtakes events
  report: https://github.com/etcd-io/etcd/issues/15220
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: early-progress

- name: etcd-15271
  system: etcd 3.5.4
  what: a watch goes back in time after a snapshot
  report: https://github.com/etcd-io/etcd/issues/15271
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: (repeated|reordered|stray)-event

- name: etcd-17780
  system: etcd 3.5.4
  what: the revision decreases after a crash in a compaction
  report: https://github.com/etcd-io/etcd/issues/17780
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: (revision-back|shared-revision).*faults:.*(kill|power)

- name: etcd-18089
  system: etcd 3.5.4
  what: a watch drops the deletion at a compaction
  report: https://github.com/etcd-io/etcd/issues/18089
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: missed-event.*never delivered the deletion

- name: etcd-20418
  system: etcd 3.5.4
  what: a paused leader serves a stale read
  report: https://github.com/etcd-io/etcd/issues/20418
  defect: true
  make: bin/etcd-3.5.4 bin/etcd-3.5.37 bin/etcd-3.7.5
  flags: etcd --bin bin/etcd-3.5.4
  fix: bin/etcd-3.5.37
  fixed: etcd --bin bin/etcd-3.7.5
  symptom: stale-read.*faults:.*(pause|freeze)

- name: goleveldb-335
  system: goleveldb 1.0.0
  what: no restart after a power failure
  report: https://github.com/syndtr/goleveldb/issues/335
  defect: true
  make: stores STORES=goleveldb
  flags: goleveldb
  symptom: no-restart

- name: pebble-5825
  system: Pebble 2.1.7
  what: no restart if a new manifest's name is lost
  report: https://github.com/cockroachdb/pebble/issues/5825
  defect: true
  make: stores STORES=pebble
  flags: pebble
  symptom: 'no-restart.*(?i:manifest).*faults:.*power'

- name: badger-1962
  system: Badger 4.2.0
  what: the first transactions miss a conflict
  report: https://github.com/dgraph-io/badger/issues/1962
  defect: true
  unseen: true
  make: bin/badger-4.2.0 bin/badger-4.5.0
  flags: badger --bin bin/badger-4.2.0
  fix: bin/badger-4.5.0
  symptom: 'lost-update|G-single|G1c|G2|incompatible|(linearizable|bank).*faults: ;'

- name: badger-2286
  system: Badger 4.2.0
  what: a deleted key returns after a garbage collection
  report: https://github.com/dgraph-io/badger/issues/2286
  defect: true
  unseen: true
  make: bin/badger-4.2.0 bin/badger-4.9.6
  flags: badger --bin bin/badger-4.2.0
  fix: bin/badger-4.9.6
  symptom: 'resurrected.*faults:.*collect'

- name: bbolt-153
  system: bbolt 1.3.2
  what: a rollback panics if the list of free pages is not stored
  report: https://github.com/etcd-io/bbolt/pull/153
  defect: true
  unseen: true
  make: bin/bbolt-1.3.2 bin/bbolt-1.3.3
  flags: bbolt --bin bin/bbolt-1.3.2
  fix: bin/bbolt-1.3.3
  symptom: 'panic.*sync-freelist:false'

- name: nats-6888
  system: NATS 2.10.20
  what: a stream is lost after kills
  report: https://github.com/nats-io/nats-server/issues/6888
  defect: true
  unseen: true
  make: bin/nats-2.10.20 bin/nats-2.10.24
  flags: nats --bin bin/nats-2.10.20 --set sync-interval=always
  fix: bin/nats-2.10.24
  symptom: 'recovery.*faults:.*(kill|crash-loop).*nodes: [35]|no responders'

- name: buntdb-71
  system: BuntDB 1.2.0
  what: no restart after a torn write
  report: https://github.com/tidwall/buntdb/issues/71
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/buntdb.yaml --bin bin/outside/buntdb-1.2.0
  fix: bin/outside/buntdb-1.2.1
  symptom: 'no-restart'

- name: nutsdb-merge
  system: NutsDB 0.4.0
  what: a merge corrupts data
  report: https://github.com/nutsdb/nutsdb/commit/14f036b
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/nutsdb.yaml --bin bin/outside/nutsdb-0.4.0
  fix: bin/outside/nutsdb-0.5.0
  symptom: '(values|linearizable|set|durability|list-append|rw-register|bank) .*faults:.*compact'

- name: nutsdb-244
  system: NutsDB 0.11.1
  what: no restart if the last entry is incomplete
  report: https://github.com/nutsdb/nutsdb/pull/244
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/nutsdb.yaml --bin bin/outside/nutsdb-0.11.1
  fix: bin/outside/nutsdb-0.12.0
  symptom: 'no-restart.*unexpected EOF'

- name: nutsdb-581
  system: NutsDB 1.0.3
  what: a transaction that writes a key twice panics
  report: https://github.com/nutsdb/nutsdb/pull/581
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/nutsdb.yaml --bin bin/outside/nutsdb-1.0.3
  fix: bin/outside/nutsdb-1.0.4
  symptom: 'exit-without-fault|nil pointer'

- name: pogreb-recovery
  system: pogreb 0.10.1
  what: no restart after a failed recovery
  report: https://github.com/akrylysov/pogreb/commit/90db0cc
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/pogreb.yaml --bin bin/outside/pogreb-0.10.1
  fix: bin/outside/pogreb-0.10.2
  symptom: 'no-restart'

- name: rosedb-reads
  system: RoseDB 2.3.7
  what: concurrent reads share a buffer
  report: https://github.com/rosedblabs/wal/commit/4206c62
  defect: true
  unseen: true
  outside: true
  flags: bin/outside/rosedb.yaml --bin bin/outside/rosedb-2.3.7
  fix: bin/outside/rosedb-2.3.8
  symptom: 'exit-without-fault|foreign|damaged|stale|panic'

- name: postgres-read-committed
  system: PostgreSQL (Debian's)
  what: read skew under read committed
  report: https://www.postgresql.org/docs/current/transaction-iso.html
  flags: postgres --set isolation=read-committed
  fixed: postgres
  symptom: G-single|fractured|lost-update|bank

- name: postgres-repeatable-read
  system: PostgreSQL (Debian's)
  what: write skew under repeatable read
  report: https://www.postgresql.org/docs/current/transaction-iso.html
  flags: postgres --set isolation=repeatable-read
  fixed: postgres
  symptom: G2

- name: postgres-async-commit
  system: PostgreSQL (Debian's)
  what: asynchronous commits are lost
  report: https://www.postgresql.org/docs/current/wal-async-commit.html
  flags: postgres --set synchronous-commit=off
  fixed: postgres
  symptom: '\(lost'

- name: patroni-async
  system: Patroni (Debian's)
  what: a failover loses commits
  report: https://patroni.readthedocs.io/en/latest/replication_modes.html
  flags: patroni
  fixed: patroni --set synchronous-mode=true
  symptom: '\(lost'

- name: galera-lost-update
  system: MariaDB with Galera (Debian's)
  what: lost updates
  report: https://jepsen.io/analyses/mariadb-galera-cluster-12.1.2
  flags: galera --set sync-wait=15 --consistency-model snapshot-isolation
  fixed: galera --set snapshot-isolation=ON,sync-wait=15 --consistency-model snapshot-isolation
  symptom: G-single|lost-update|bank

- name: galera-stale-read
  system: MariaDB with Galera (Debian's)
  what: stale reads
  report: https://jepsen.io/analyses/mariadb-galera-cluster-12.1.2
  flags: galera --set snapshot-isolation=ON --consistency-model snapshot-isolation
  fixed: galera --set snapshot-isolation=ON,sync-wait=15 --consistency-model snapshot-isolation
  symptom: stale

- name: zookeeper-stale-read
  system: ZooKeeper (Debian's)
  what: stale reads without sync
  report: https://zookeeper.apache.org/doc/current/zookeeperInternals.html
  flags: zookeeper
  fixed: zookeeper --set sync=on
  symptom: stale

- name: zookeeper-force-sync
  system: ZooKeeper (Debian's)
  what: writes are lost without forceSync
  report: https://zookeeper.apache.org/doc/current/zookeeperAdmin.html
  flags: zookeeper --set sync=on,force-sync=no
  fixed: zookeeper --set sync=on
  symptom: '\(lost'

- name: redis-everysec
  system: Redis (Debian's)
  what: a power failure loses the last second
  report: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
  make: bin/systems/redis
  flags: redis
  fixed: redis --set appendfsync=always
  symptom: '\(lost'

- name: redis-sentinel
  system: Redis with Sentinel (Debian's)
  what: a failover loses writes
  report: https://aphyr.com/posts/283-jepsen-redis
  flags: redis-sentinel
  symptom: '\(lost'

- name: rabbitmq-mirrored
  system: RabbitMQ (Debian's)
  what: mirrored queues lose confirmed messages
  report: https://aphyr.com/posts/315-jepsen-rabbitmq
  flags: rabbitmq --set queues=mirrored
  fixed: rabbitmq
  symptom: '\(lost'

- name: nats-7564
  system: NATS 2.15.3
  what: acknowledged messages are lost, since fsync is deferred
  report: https://github.com/nats-io/nats-server/issues/7564
  make: stores STORES=nats
  flags: nats
  fixed: nats --set sync-interval=always
  symptom: '\(lost'

- name: bbolt-no-sync
  system: bbolt 1.5.0
  what: commits are lost or the file is corrupted with NoSync
  report: https://pkg.go.dev/go.etcd.io/bbolt#DB
  make: stores STORES=bbolt
  flags: bbolt --set sync=false
  fixed: bbolt
  symptom: '(\(lost|\(panic).*faults:.*power'

- name: pebble-no-sync
  system: Pebble 2.1.7
  what: commits are lost with NoSync
  report: https://pkg.go.dev/github.com/cockroachdb/pebble/v2#WriteOptions
  make: stores STORES=pebble
  flags: pebble --set sync=false
  fixed: pebble
  symptom: '\(lost'

- name: badger-no-sync
  system: Badger 4.9.6
  what: commits are lost with the default SyncWrites
  report: https://pkg.go.dev/github.com/dgraph-io/badger/v4#Options.WithSyncWrites
  make: stores STORES=badger
  flags: badger --set sync=false
  fixed: badger
  symptom: '\(lost'

- name: sqlite-normal
  system: SQLite (modernc.org 1.63.0)
  what: commits are lost with synchronous=NORMAL
  report: https://sqlite.org/pragma.html#pragma_synchronous
  make: stores STORES=sqlite
  flags: sqlite --set synchronous=normal
  fixed: sqlite
  symptom: '\(lost'
