# etcd. `rift run --system etcd` runs this file.
doc: etcd, unmodified, through the v3 API
debian: [etcd-server, etcd-client]
ports: {client: 2379, peer: 2380}
address: $NAME=http://$IP:2380
run: [
  etcd, --name, $NAME, --data-dir, $DATA/etcd,
  --listen-client-urls, "http://$IP:2379", --advertise-client-urls, "http://$IP:2379",
  --listen-peer-urls, "http://$IP:2380", --initial-advertise-peer-urls, "http://$IP:2380",
  --initial-cluster, $PEERS, --initial-cluster-token, rift, --logger, zap, --log-outputs, stderr,
  --heartbeat-interval, $HEARTBEAT_INTERVAL, --election-timeout, $ELECTION_TIMEOUT]
env: # etcd ignores those that are empty
  ETCD_SNAPSHOT_COUNT: $SNAPSHOT_COUNT
  ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: $CATCHUP_ENTRIES # from 3.7 on, remove EXPERIMENTAL_ from these three
  ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: $COMPACTION_BATCH
  ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: $PROGRESS_INTERVAL
  ETCD_MAX_WALS: $KEPT_FILES
  ETCD_MAX_SNAPSHOTS: $KEPT_FILES
  ETCD_BCRYPT_COST: "4" # the lowest
  ETCD_BACKEND_BATCH_INTERVAL: $BATCH_INTERVAL
  ETCD_BACKEND_BATCH_LIMIT: $BATCH_LIMIT
  ETCD_PRE_VOTE: $PRE_VOTE
etcd: {users: true}
options:
  consistency: {default: linearizable, allowed: [linearizable, stale], doc: "read consistency; stale reads use the node's local state"}
  requests: {default: plain, vary: [plain, varied], doc: "varied makes most reads and writes inside transactions, some of them nested"}
  heartbeat-interval: {default: "100", vary: 20..100, doc: "the leader's heartbeat interval, in milliseconds"}
  election-timeout: {default: "1000", vary: 500..1500, doc: "the election timeout, in milliseconds"}
  snapshot-count: {vary: 5..1000, doc: "the number of entries between snapshots; default: etcd's"}
  catchup-entries: {vary: 1..500, doc: "how far a follower may lag before it needs a snapshot, in 3.5.14 to 3.6; default: etcd's"}
  batch-interval: {vary: 1ms..1000ms, doc: "the longest time before the backend commits; default: etcd's"}
  batch-limit: {vary: 1..1000, doc: "the most operations before the backend commits; default: etcd's"}
  compaction-batch: {vary: 1..1000, doc: "the most revisions that a compaction removes at once, up to 3.6; default: etcd's"}
  progress-interval: {vary: 100ms..5000ms, doc: "the time between an idle watch's notifications, up to 3.6; default: etcd's"}
  kept-files: {vary: 1..5, doc: "how many log files and snapshots are kept; default: etcd's"}
  pre-vote: {vary: ["true", "false"], doc: "whether a candidate polls the others before it raises its term; default: etcd's"}
vary: {nodes: [1, 3, 3, 5], disk: [ext4, xfs]}
admin:
  snapshot: {post: /v3/maintenance/snapshot, body: "{}", doc: Streams a backup from a member.}
  defragment: {post: /v3/maintenance/defragment, body: "{}", doc: Rewrites a member's database without its free pages.}
  compact:
    doc: Discards all old revisions.
    except: [revisions, watch] # they need old revisions
    steps:
      - {post: /v3/maintenance/status, body: "{}", save: {REVISION: .header.revision}}
      - {post: /v3/kv/compaction, body: '{"revision": "$REVISION", "physical": true}'}
  compact-future:
    doc: Asks to compact revisions that do not exist yet.
    post: /v3/kv/compaction
    body: '{"revision": "1000000000000"}'
    refused: future revision
backup:
  save:
    steps:
      - {post: /v3/kv/range, body: '{"key": "AA=="}'} # a linearizable read, so that the member is current
      - {post: /v3/maintenance/snapshot, body: "{}"}
  chunks: .result.blob
  restore: >-
    $(command -v etcdutl || echo etcdctl) snapshot restore $BACKUP --name $NAME --data-dir $DATA/etcd
    --initial-cluster $PEERS --initial-cluster-token restored --initial-advertise-peer-urls http://$IP:2380
members:
  list:
    steps:
      - {post: /v3/kv/range, body: '{"key": "AA=="}'} # a linearizable read, so that the list is current
      - {post: /v3/cluster/member/list, body: "{}"}
    each: .members
    node: .peerURLs[0]
    id: .ID
    learner: .isLearner
  add: {post: /v3/cluster/member/add, body: '{"peerURLs": ["http://$MEMBER_IP:2380"], "isLearner": true}'}
  promote: {post: /v3/cluster/member/promote, body: '{"ID": "$MEMBER_ID"}', fail: [in sync with leader]}
  remove: {post: /v3/cluster/member/remove, body: '{"ID": "$MEMBER_ID"}', fail: [unhealthy cluster, not enough started members]}
  refused: unhealthy cluster
  transfer: {post: /v3/maintenance/transfer-leadership, body: '{"targetID": "$MEMBER_ID"}', fail: [not leader, bad leader transferee]}
  env: {ETCD_INITIAL_CLUSTER_STATE: existing}
stops: ["^panic: failed to (save|write|sync|create|rename|release|purge|remove|open|close) "] # when its disk fails
recovery: 20s
majority-serves: true
durable: true
