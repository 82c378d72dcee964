doc: InfluxDB 1, with a series of one point for each key
debian: [influxdb]
nodes: 1
max-nodes: 1
port: 8086
run: [influxd, -config, /tmp/influxdb.conf]
files:
  /tmp/influxdb.conf: |
    reporting-enabled = false
    [meta]
    dir = "$DATA/meta"
    [data]
    dir = "$DATA/data"
    wal-dir = "$DATA/wal"
http:
  setup: POST /query?q=create+database+kv
  read:  {get: "/query?db=kv&q=select+v+from+kv+where+k='$KEY'", value: ".results[0].series[0].values[0][1]"}
  write: {post: "/write?db=kv", body: "kv,k=$KEY v=$VALUE 1"}
durable: true
recovery: 20s
