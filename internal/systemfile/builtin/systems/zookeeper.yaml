# ZooKeeper: three servers. Each serves reads from its local state, unless a client catches up first.
doc: three ZooKeeper servers
debian: [libzookeeper-java, libslf4j-java, default-jre-headless]
ports: {client: 2181, peer: 3888}
address: server.$INDEX=$IP:2888:3888
run: |
  echo $INDEX > $DATA/myid
  echo $PEERS | tr , '\n' > /tmp/servers
  cat /tmp/settings /tmp/servers > /tmp/zoo.cfg
  # A server does not live long enough to gain from the optimizing compiler.
  exec java -Xmx256m -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
    org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
files:
  /tmp/settings: |
    tickTime=1000
    initLimit=10
    syncLimit=5
    dataDir=$DATA
    clientPort=2181
    clientPortAddress=$IP
    admin.enableServer=false
    forceSync=$FORCE_SYNC
    snapCount=$SNAP_COUNT
    preAllocSize=$PREALLOCATE_KB
    maxBatchSize=$BATCH_SIZE
    snapshotSizeFactor=$LOG_SYNC_SHARE
client: python3 zookeeper.py
functions: [read, write, cas]
options:
  sync: {default: "off", allowed: ["on", "off"], doc: "whether clients catch up before they read, by writing to the root"}
  force-sync: {default: "yes", allowed: ["yes", "no"], doc: whether a write waits for the disks}
  snap-count: {default: "100000", vary: 20..2000, doc: the number of writes between snapshots}
  preallocate-kb: {default: "1024", vary: 8..1024, doc: by how much the log file grows at a time}
  batch-size: {default: "1000", vary: 1..1000, doc: the most writes in one sync of the log}
  log-sync-share: {default: "0.33", vary: "-1", doc: "a follower gets the log if that is smaller than this share of a snapshot; -1 means never"}
durable: force-sync=yes
op-timeout: 5s
setup-time: 3m
recovery: 1m
version-line: 'zookeeper\.version=([\d.]+)'
