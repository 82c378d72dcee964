# The anchors that the cases in the other files share.
names:
  # Crash points.
  - &sync {crashpoint: &syncAt {when: before, call: sync, path: log, stage: serving}}
  - &write {crashpoint: &writeAt {when: before, call: write, path: log, stage: serving}}
  - &unlink {crashpoint: &unlinkAt {when: before, call: unlink, path: old, stage: serving}}
  - &rename {crashpoint: &renameAt {when: after, call: rename, path: new, stage: serving}}
  - &create {crashpoint: &createAt {when: before, call: create, path: new, stage: serving}}
  - &recoveryCreate {crashpoint: &recoveryCreateAt {when: before, call: create, path: new, stage: recovery}}
  - &recoverySync {crashpoint: &recoverySyncAt {when: before, call: sync, path: log, stage: recovery}}
  - &startSync {crashpoint: &startSyncAt {when: before, call: sync, path: log, stage: start}}
  - &startMkdir {crashpoint: &startMkdirAt {when: before, call: mkdir, path: dir, stage: start}}
  - &shutdownSync {crashpoint: &shutdownSyncAt {when: before, call: sync, path: log, stage: shutdown}}
  # States.
  - &power {fault: {kind: power, target: one, loss: all}, nth: 1}
  - &tear {fault: {kind: power, target: one, loss: first-half}, nth: 1}
  - &kill {fault: {kind: kill, target: one}, nth: 1}
  - &killAll {fault: {kind: kill, target: all}, nth: 1}
  - &eio {fault: {kind: disk-error, target: one, error: eio}, nth: 1}
  - &valid {<<: *power, outcome: valid}
  - &unreached {<<: *power, outcome: unreached, misses: 2}
  - &suspect {<<: *power, outcome: suspect, narrowing: true}
  # Planned faults.
  - &killAtSync {id: 1, kind: kill, target: one, trigger: {"on": before, call: sync, match: log, within: 4s}}
  - &killAtCreate {id: 1, kind: kill, target: one, trigger: {"on": before, call: create, match: new, within: 4s}}
  - &anyKill {id: 1, kind: kill, target: one, trigger: {"on": before, call: any, within: 2s, anyway: true}}
  - &thenKill {id: 2, kind: kill, target: one, trigger: {"on": before, call: sync, stage: recovery, then: true}}
  # Evidence of injected faults.
  - &hit {step: inject, proven: true, fault: 1, kind: kill, time: 1s}
  - &flush {step: inject, proven: true, fault: 9, kind: flush, effects: [admin]}
  - &missed {step: inject, fault: 1, skipped: true, unfired: true}
  - &hitSync {<<: *hit, event: {point: *syncAt}}
  - &hitRename {<<: *hit, event: {point: *renameAt}}
  - &lostBoth {<<: *hitRename, measures: {lost_bytes: 1, lost_names: 2}}
  # System files. The second setup of the first two has three nodes, or the strict disk.
  - &cluster "vary: {nodes: [1, 3]}"
  - &disks "vary: {disk: [ext4, strict]}"
  - &admin "admin: {flush: POST /flush, compact: POST /compact}"
  - &led |
    program: /bin/true
    port: 8080
    http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}, view: {get: /status, value: .leader}}
  - &application |
    roles: {db: {program: /bin/true, nodes: 1}, api: {program: /bin/true, nodes: 1, port: 8080}}
    clients: api
    http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}
    operations: {pay: POST /pay}
