# Prometheus rules for `clusterctl sync status --listen`. They suit intervals of up to a minute.
groups:
  - name: sync
    rules:
      - alert: SyncUnobserved
        expr: absent(rift_sync_compared)
        for: 5m
        annotations: {summary: "The status of sync is not scraped"}
      - alert: SyncCannotCompare
        expr: rift_sync_compared == 0
        for: 5m
        annotations: {summary: "Git and the store cannot be compared: {{ $labels.reason }}"}
      - alert: SyncLags
        expr: rift_sync_lag_seconds > 300
        for: 1m
        annotations: {summary: "{{ $labels.area }} lags by {{ $value | humanizeDuration }}"}
      - alert: SyncNotApplied
        expr: rift_sync_differing_keys{to="store"} > 0
        for: 15m
        annotations: {summary: "{{ $value }} keys of {{ $labels.area }} wait for sync apply"}
      - alert: SyncFails
        expr: rift_sync_failing == 1
        for: 5m
        annotations: {summary: "{{ $labels.area }} is not synced: {{ $labels.reason }}"}
      - alert: SyncRecorderSilent
        expr: time() - rift_sync_last_success_timestamp_seconds{owner!="git"} > 300
        for: 1m
        annotations: {summary: "{{ $labels.owner }} does not record {{ $labels.area }}"}
      - alert: SyncConflicts
        expr: rift_sync_conflicts > 0
        annotations: {summary: "{{ $value }} changes in {{ $labels.area }} lost a conflict"}
