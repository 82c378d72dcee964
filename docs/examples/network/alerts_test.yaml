# Each rule is quiet at first, and then fires: promtool test rules alerts_test.yaml
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series: [{series: 'rift_sync_compared', values: 1+0x9 stale}]
    alert_rule_test:
      - {alertname: SyncUnobserved, eval_time: 14m}
      - alertname: SyncUnobserved
        eval_time: 15m
        exp_alerts: [{exp_labels: {}, exp_annotations: {summary: "The status of sync is not scraped"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_compared{reason="store"}', values: 1+0x9 0+0x9}]
    alert_rule_test:
      - {alertname: SyncCannotCompare, eval_time: 14m}
      - alertname: SyncCannotCompare
        eval_time: 15m
        exp_alerts: [{exp_labels: {reason: store}, exp_annotations: {summary: "Git and the store cannot be compared: store"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_lag_seconds{area="users"}', values: 0+60x9}]
    alert_rule_test:
      - {alertname: SyncLags, eval_time: 6m}
      - alertname: SyncLags
        eval_time: 7m
        exp_alerts: [{exp_labels: {area: users}, exp_annotations: {summary: "users lags by 7m 0s"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_differing_keys{area="routes",to="store"}', values: 0 2+0x19}]
    alert_rule_test:
      - {alertname: SyncNotApplied, eval_time: 15m}
      - alertname: SyncNotApplied
        eval_time: 16m
        exp_alerts: [{exp_labels: {area: routes, to: store}, exp_annotations: {summary: "2 keys of routes wait for sync apply"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_failing{area="users",reason="rewritten"}', values: 0 1+0x9}]
    alert_rule_test:
      - {alertname: SyncFails, eval_time: 5m}
      - alertname: SyncFails
        eval_time: 6m
        exp_alerts: [{exp_labels: {area: users, reason: rewritten}, exp_annotations: {summary: "users is not synced: rewritten"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_last_success_timestamp_seconds{area="users",owner="core"}', values: 0+60x9 600+0x9}]
    alert_rule_test:
      - {alertname: SyncRecorderSilent, eval_time: 16m}
      - alertname: SyncRecorderSilent
        eval_time: 17m
        exp_alerts: [{exp_labels: {area: users, owner: core}, exp_annotations: {summary: "core does not record users"}}]
  - interval: 1m
    input_series: [{series: 'rift_sync_conflicts{area="users"}', values: 0 3}]
    alert_rule_test:
      - {alertname: SyncConflicts, eval_time: 0m}
      - alertname: SyncConflicts
        eval_time: 1m
        exp_alerts: [{exp_labels: {area: users}, exp_annotations: {summary: "3 changes in users lost a conflict"}}]
