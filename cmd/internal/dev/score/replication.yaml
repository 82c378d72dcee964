# Faults that need more than one node. real.yaml describes the fields, and replication/ has the
# system files and the plans. Each entry must have shows, proof and control.

- name: patroni-lost-writes
  system: Patroni 3.0.2 (Debian's)
  what: a failover loses commits
  report: https://patroni.readthedocs.io/en/latest/replication_modes.html
  flags: patroni
  control: patroni --set synchronous-mode=true
  proof: --plan cmd/internal/dev/score/replication/plans/patroni-cut.plan -w set-full --time 39s --rate 20
  shows: lost write
  log: promoted self to leader

- name: patroni-stale-read
  system: Patroni 3.0.2 (Debian's)
  what: a deposed primary serves stale reads
  report: https://access.crunchydata.com/documentation/patroni/latest/watchdog
  flags: patroni
  control: cmd/internal/dev/score/replication/patroni-fenced.yaml
  proof: --plan cmd/internal/dev/score/replication/plans/patroni-pause.plan -w set-full --time 36s --rate 10 -c 18
  shows: stale read
  log: promoted self to leader

- name: galera-lost-commits
  system: MariaDB 10.11 with Galera (Debian's)
  what: commits are lost when all servers crash (MDEV-38974)
  report: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  flags: galera --set flush-log=0,snapshot-isolation=ON
  control: galera --set flush-log=1,snapshot-isolation=ON
  proof: --plan cmd/internal/dev/score/replication/plans/kill-all.plan --keep-quorum=false -w set --time 5s --rate 50
  shows: lost write
  log: Bootstrapped primary

- name: galera-stale-read
  system: MariaDB 10.11 with Galera (Debian's)
  what: a read misses another server's commit (MDEV-38999)
  report: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  flags: galera --set flush-log=0,snapshot-isolation=ON
  control: galera --set flush-log=0,snapshot-isolation=ON,sync-wait=15
  proof: -w set-full --time 2s --rate 200 -c 9
  shows: stale read

- name: redis-cluster-lost-writes
  system: Redis Cluster 7.0.15 (Debian's)
  what: a failover loses writes
  report: https://redis.io/topics/cluster-spec/
  flags: cmd/internal/dev/score/replication/redis-cluster.yaml
  control: cmd/internal/dev/score/replication/redis-cluster-wait.yaml
  proof: --plan cmd/internal/dev/score/replication/plans/redis-cluster-cut.plan -w durability --time 30s --rate 20
  shows: lost write
  log: Failover election won

- name: sentinel-lost-writes
  system: Redis 7.0.15 with Sentinel (Debian's)
  what: a failover loses writes
  report: https://aphyr.com/posts/283-jepsen-redis
  flags: redis-sentinel
  control: redis-sentinel --set wait=2
  proof: --plan cmd/internal/dev/score/replication/plans/sentinel-cut.plan -w set-full --time 26s --rate 20
  shows: lost write
  log: '\+switch-master'

- name: sentinel-stale-read
  system: Redis 7.0.15 with Sentinel (Debian's)
  what: a deposed primary serves stale reads
  report: https://aphyr.com/posts/283-jepsen-redis
  flags: redis-sentinel
  control: cmd/internal/dev/score/replication/sentinel.yaml --set priority=0
  proof: --plan cmd/internal/dev/score/replication/plans/sentinel-cut.plan -w set-full --time 26s --rate 50 -c 9
  shows: stale read
  log: '\+switch-master'

- name: redis-cluster-stale-read
  system: Redis Cluster 7.0.15 (Debian's)
  what: a deposed primary serves stale reads with cluster-allow-reads-when-down
  report: https://github.com/redis/redis/pull/6144
  flags: cmd/internal/dev/score/replication/redis-cluster.yaml --set reads-when-down=yes
  control: cmd/internal/dev/score/replication/redis-cluster.yaml
  proof: --plan cmd/internal/dev/score/replication/plans/redis-cluster-split.plan -w register --time 31s --rate 60 -c 18
  shows: stale read
  log: Failover election won

- name: sentinel-empty-primary
  system: Redis 7.0.15 with Sentinel (Debian's)
  what: a primary without persistence restarts, and wipes its replicas
  report: https://github.com/redis/redis/issues/1297
  flags: cmd/internal/dev/score/replication/sentinel.yaml --set appendonly=no,down-after=30000
  control: cmd/internal/dev/score/replication/sentinel.yaml --set down-after=30000
  proof: --plan cmd/internal/dev/score/replication/plans/sentinel-restart.plan -w set --time 5s --rate 20
  shows: lost write
  log: 'Connection with master lost\.\n(\d+:S .*\n)*\d+:S .*Full resync from master' # in a replica that kept running

- name: etcd-15247
  system: etcd 3.4.23 (Debian's)
  what: a deposed leader revokes leases that were renewed
  report: https://github.com/etcd-io/etcd/issues/15247
  deep: true
  make: bin/systems/etcd bin/etcd-3.5.36
  flags: etcd --bin bin/systems/etcd/usr/bin/etcd
  control: etcd --bin bin/etcd-3.5.36
  proof: --plan cmd/internal/dev/score/replication/plans/etcd-stall.plan -w leases -n 3 --time 18s --rate 150 -c 15 --op-timeout 300ms
  shows: expired-early
  unless: 'faults:[^;]*clock'

- name: nats-7567
  system: NATS 2.15.3
  what: a power failure on one node loses acknowledged messages
  report: https://github.com/nats-io/nats-server/issues/7567
  deep: true
  make: stores STORES=nats
  flags: nats --set sync-interval=2m
  control: nats --set sync-interval=always
  proof: --plan cmd/internal/dev/score/replication/plans/nats-power.plan -w set --time 30s --rate 10
  shows: 'lost write|lost-on-node'
  minority: true

# Applications, whose bugs are planted. See planted/README.md.

- name: tags-own-claim
  system: planted application
  what: a repeated command finds its own claim, and the tag is taken for a duplicate
  planted: true
  make: bin/score/planted-tags
  flags: cmd/internal/dev/score/planted/tags/app.yaml --set bug=own-claim
  control: cmd/internal/dev/score/planted/tags/app.yaml
  proof: --plan cmd/internal/dev/score/planted/tags/plans/own-claim.plan -w set --time 4s --rate 50
  shows: lost write

- name: tags-early-removal
  system: planted application
  what: a batch leaves Redis before PostgreSQL has committed it
  planted: true
  make: bin/score/planted-tags
  flags: cmd/internal/dev/score/planted/tags/app.yaml --set bug=early-removal
  control: cmd/internal/dev/score/planted/tags/app.yaml
  proof: --plan cmd/internal/dev/score/planted/tags/plans/early-removal.plan -w set --time 4s --rate 50
  shows: lost write

# Set aside
#
# README.md has the rule that picked these.

- name: postgres-standby-read
  system: PostgreSQL 15 (Debian's)
  what: a read on a synchronous standby misses a commit
  report: https://postgresql.org/message-id/attachment/113235/sync.diff
  aside: true
  flags: cmd/internal/dev/score/replication/postgres-standby.yaml
  control: cmd/internal/dev/score/replication/postgres-standby.yaml --set synchronous-commit=remote_apply
  proof: -w register --time 3s --rate 300 -c 8
  shows: stale read

- name: tarantool-dirty-read
  system: Tarantool 2.6.0 (Debian's)
  what: a read returns a synchronous write that misses its quorum and is rolled back
  report: https://github.com/tarantool/tarantool/issues/5196
  aside: true
  make: bin/systems/tarantool
  flags: cmd/internal/dev/score/replication/tarantool.yaml
  control: cmd/internal/dev/score/replication/tarantool.yaml --set timeout=1000000
  proof: --plan cmd/internal/dev/score/replication/plans/tarantool-cut.plan -w register --time 12s --rate 30 -c 15 --op-timeout 500ms
  shows: 'dirty-read'
  log: 'Quorum collection for a synchronous transaction is timed out'

- name: raft-lease-read
  system: hashicorp/raft 1.7.3
  what: a deposed leader serves stale reads without VerifyLeader
  report: https://github.com/hashicorp/consul/issues/54
  aside: true
  make: bin/score/raft-1.7.3
  flags: cmd/internal/dev/score/replication/raft.yaml --set reads=lease
  control: cmd/internal/dev/score/replication/raft.yaml
  proof: --plan cmd/internal/dev/score/replication/plans/raft-pauses.plan -w register --time 19s --rate 50 -c 15
  shows: 'stale read|\((stale-read|nonlinearizable)\)'

- name: zookeeper-stale-read
  system: ZooKeeper 3.8.0 (Debian's)
  what: a follower serves stale reads without sync
  report: https://zookeeper.apache.org/doc/r3.10.0/developer/programmers-guide/consistency-guarantees/
  aside: true
  flags: zookeeper
  control: zookeeper --set sync=on
  proof: --plan cmd/internal/dev/score/replication/plans/slow-network.plan -w register --time 3s --rate 100 -c 9
  shows: stale read

- name: raft-no-barrier
  system: hashicorp/raft 1.7.3
  what: a new leader serves stale reads without Barrier
  report: https://github.com/hashicorp/raft/issues/508
  aside: true
  make: bin/score/raft-1.7.3
  flags: cmd/internal/dev/score/replication/raft.yaml --set reads=verify
  control: cmd/internal/dev/score/replication/raft.yaml
  proof: --plan cmd/internal/dev/score/replication/plans/raft-restart.plan -w register --time 12s --rate 50 -c 15
  shows: 'stale read|\((stale-read|nonlinearizable)\)'
