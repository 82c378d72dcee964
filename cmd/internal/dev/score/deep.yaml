# Bugs that need three or more ordered steps. real.yaml describes the fields. Each entry must have a
# proof, and a planted one a control. Entries of other lists belong here if they have deep: true.

- name: deep-raft-install-leaves-log
  system: planted Raft
  what: after a crash while a snapshot is installed, the old log stays, and the next start finds a gap in it
  planted: true
  aside: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=install-leaves-log
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/install-leaves-log.plan -w durability --time 5s --rate 30 --set snapshot-every=80

- name: deep-raft-install-race
  system: planted Raft
  what: a slow installation of a snapshot overwrites the state that a new leader has sent meanwhile
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=install-race
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/install-race.plan -w durability --time 6s --rate 30 --set snapshot-every=20

- name: deep-raft-late-vote
  system: planted Raft
  what: a candidate counts a vote from an earlier term
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=late-vote
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/late-vote.plan -w durability --time 5s --rate 30 -c 2n

- name: deep-raft-old-term-commit
  system: planted Raft
  what: a leader commits an earlier term's entries by counting replicas
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=old-term-commit
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/old-term-commit.plan -w durability --time 10s --rate 30

- name: deep-raft-paused-follower
  system: planted Raft
  what: a leader that is deposed while it sends a snapshot, and elected again, sends that follower only heartbeats
  planted: true
  make: bin/score/planted-raft
  flags: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft --set bug=paused-follower
  control: cmd/internal/dev/score/planted/raft/store.yaml --bin bin/score/planted-raft
  proof: --plan cmd/internal/dev/score/planted/raft/plans/paused-follower.plan -w durability --time 7s --rate 30 --set snapshot-every=20

- name: deep-vr-late-prepare
  system: planted VR
  what: a backup acknowledges the old primary's entries after it has reported its log to the new one
  planted: true
  aside: true
  make: bin/score/planted-vr
  flags: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr --set bug=late-prepare
  control: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr
  proof: --plan cmd/internal/dev/score/planted/vr/plans/late-prepare.plan -w durability --time 4s --rate 30

- name: deep-vr-partial-start
  system: planted VR
  what: a backup joins a view with only the first batch of its log, which then outranks complete logs
  planted: true
  aside: true
  make: bin/score/planted-vr
  flags: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr --set bug=partial-start
  control: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr
  proof: --plan cmd/internal/dev/score/planted/vr/plans/partial-start.plan -w durability --time 6s --rate 30 --set batch=16

- name: deep-vr-stale-source
  system: planted VR
  what: a backup that has asked one primary for the log never asks a later one
  planted: true
  make: bin/score/planted-vr
  flags: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr --set bug=stale-source
  control: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr
  proof: --plan cmd/internal/dev/score/planted/vr/plans/stale-source.plan -w durability --time 4s --rate 20

- name: deep-vr-view-before-log
  system: planted VR
  what: a backup saves that it has joined a view before it saves the log of that view
  planted: true
  make: bin/score/planted-vr
  flags: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr --set bug=view-before-log
  control: cmd/internal/dev/score/planted/vr/store.yaml --bin bin/score/planted-vr
  proof: --plan cmd/internal/dev/score/planted/vr/plans/view-before-log.plan -w durability --time 4s --rate 30

- name: raft-695
  system: hashicorp/raft 1.8.0
  what: a heartbeat raises the term while the main thread acts on the old one, and replicas diverge
  report: https://github.com/hashicorp/raft/issues/695
  make: bin/score/raft-1.3.10 bin/score/raft-1.8.0
  flags: cmd/internal/dev/score/servers/raft.yaml --bin bin/score/raft-1.8.0
  symptom: diverged
  unless: 'faults:[^;]*(wipe|unsafe-remove)'
  proof: --plan cmd/internal/dev/score/servers/plans/raft-695.plan -w register --holds none --time 12s --rate 20 -c 12

- name: raft-696
  system: hashicorp/raft 1.8.0
  what: a transfer of leadership gets stuck, and the node refuses all requests when it leads again
  report: https://github.com/hashicorp/raft/issues/696
  make: bin/score/raft-1.3.10 bin/score/raft-1.8.0
  flags: cmd/internal/dev/score/servers/raft.yaml --bin bin/score/raft-1.8.0
  symptom: 'no-recovery.*leadership transfer in progress'
  proof: --plan cmd/internal/dev/score/servers/plans/raft-696.plan -w register --holds none --time 21s --rate 15 -c 12

- name: raft-697
  system: hashicorp/raft 1.8.0
  what: a follower with a conflicting log installs the same snapshot without end
  report: https://github.com/hashicorp/raft/issues/697
  make: bin/score/raft-1.3.10 bin/score/raft-1.8.0
  flags: cmd/internal/dev/score/servers/raft.yaml --bin bin/score/raft-1.8.0
  symptom: 'left-behind|slow-recovery|no-recovery'
  log: 'skipping application of old log|failed to get previous log'
  unless: 'leadership transfer in progress|faults:[^;]*(disk-(error|full)|membership)'
  proof: --plan cmd/internal/dev/score/servers/plans/raft-697.plan -w register --holds none --time 25s --rate 10 -c 56 --clump 4s --set snapshot-threshold=60 --set trailing-logs=10
