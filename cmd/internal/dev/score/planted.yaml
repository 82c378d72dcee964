# The mistakes in the planted stores. See planted/README.md.

- name: raft-commit-past-match
  system: planted Raft
  what: a follower commits entries that it has not matched against the leader's
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=commit-past-match
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/commit-past-match.plan -w durability --time 5s --rate 30

- name: raft-follower-no-sync
  system: planted Raft
  what: followers acknowledge entries without syncing them
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=follower-no-sync
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/follower-no-sync.plan -w durability --time 4s --rate 30

- name: raft-lease-wall-clock
  system: planted Raft
  what: the leader serves reads under a lease that it times with the wall clock
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=lease-wall-clock
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/lease-wall-clock.plan -w register --time 6s --rate 50 -c 2n

- name: raft-read-old-ack
  system: planted Raft
  what: a response to a request from before a read confirms the leader for that read
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=read-old-ack
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/read-old-ack.plan -w register --time 4s --rate 100 -c 10n

- name: raft-sync-error-ignored
  system: planted Raft
  what: a failed sync of the log is ignored
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=sync-error-ignored
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/sync-error-ignored.plan -w durability --time 4s --rate 60

- name: raft-truncate-in-memory
  system: planted Raft
  what: conflicting entries stay in the log file, and return after a restart
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=truncate-in-memory
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/truncate-in-memory.plan -w durability --time 5s --rate 30

- name: raft-vote-ignores-index
  system: planted Raft
  what: a voter compares only the last terms of the logs, not their lengths
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=vote-ignores-index
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/vote-ignores-index.plan -w durability --time 4s --rate 40

- name: raft-vote-not-saved
  system: planted Raft
  what: a vote is not written to disk, so a node that restarts can vote twice in a term
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=vote-not-saved
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/vote-not-saved.plan -w durability --time 5s --rate 50

- name: quorum-accept-below-promise
  system: planted quorum
  what: an acceptor compares a proposal with what it accepted, not with what it promised
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=accept-below-promise
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/accept-below-promise.plan -w register --time 6s --rate 100

- name: quorum-call-leak
  system: planted quorum
  what: a failed call keeps its place in the limit on calls to a peer
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=call-leak
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/call-leak.plan -w durability --time 7s --rate 50 -c 5n

- name: quorum-compaction-loses-tail
  system: planted quorum
  what: changes made during a compaction are missing from the new file
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=compaction-loses-tail
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/compaction-loses-tail.plan -w durability --time 4s --rate 50 --set compact-after=30

- name: quorum-compaction-no-sync
  system: planted quorum
  what: the compacted file replaces the old one without being synced
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=compaction-no-sync
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/compaction-no-sync.plan -w durability --time 4s --rate 40 --set compact-after=20

- name: quorum-retry-applies-twice
  system: planted quorum
  what: a proposer that retries applies its change again
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=retry-applies-twice
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/retry-applies-twice.plan -w register --time 4s --rate 100

- name: quorum-timeout-as-refusal
  system: planted quorum
  what: a write that timed out in its second phase is reported to have had no effect
  planted: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=timeout-as-refusal
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/timeout-as-refusal.plan -w durability --time 5s --rate 30 --op-timeout 2s

# Set aside

- name: raft-forward-retry
  system: planted Raft
  what: a follower forwards a write again after its connection broke
  planted: true
  aside: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=forward-retry
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/forward-retry.plan -w set --time 3s --rate 50

- name: raft-snapshot-merge
  system: planted Raft
  what: a received snapshot is merged into the old state, so deleted keys stay
  planted: true
  aside: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=snapshot-merge
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/snapshot-merge.plan -w values --time 4s --rate 50 --set snapshot-every=20 --set largest-value=100B

- name: raft-snapshot-race
  system: planted Raft
  what: a snapshot gets its data and its index in two critical sections
  planted: true
  aside: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=snapshot-race
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/snapshot-race.plan -w durability --time 5s --rate 100 --set snapshot-every=20 --holds snapshot_loop

- name: raft-torn-tail
  system: planted Raft
  what: recovery appends after a torn record, so the next recovery loses those entries
  planted: true
  aside: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=torn-tail
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/torn-tail.plan -w durability --time 8s --rate 50

- name: quorum-long-record
  system: planted quorum
  what: recovery takes a record of more than 64 KiB for the end of the file
  planted: true
  aside: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=long-record
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/long-record.plan -w values --time 3s --rate 50 --set largest-value=64kB --set value-mix=bulk

- name: quorum-read-no-repair
  system: planted quorum
  what: a read returns a value without making sure that a majority has it
  planted: true
  aside: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=read-no-repair
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/read-no-repair.plan -w register --time 6s --rate 100

- name: quorum-tombstone-dropped
  system: planted quorum
  what: compaction forgets deleted keys, whose old values then return from another node
  planted: true
  aside: true
  make: bin/score/planted-quorum
  flags: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum --set bug=tombstone-dropped
  control: cmd/internal/dev/score/planted/quorum/store.yaml --bin bin/score/planted-quorum
  proof: --plan cmd/internal/dev/score/planted/quorum/plans/tombstone-dropped.plan -w values --time 4s --rate 60 --set compact-after=50 --set largest-value=100B
