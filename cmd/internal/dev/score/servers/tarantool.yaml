doc: one Tarantool server with a vinyl space
program: ../../../../../bin/systems/tarantool/usr/bin/tarantool
files: {/tmp/server.lua: tarantool/server.lua}
run: [/tmp/server.lua, $IP, $DATA, $CACHE_KB, $PAGE_SIZE, $RUNS_PER_LEVEL]
nodes: 1
max-nodes: 1
port: 8080
http:
  read:   {post: "/read?key=$KEY", value: .value}
  write:  {post: "/write?key=$KEY", body: $VALUE}
  delete: {post: "/delete?key=$KEY"}
  add:    {post: "/add?key=$KEY", body: $VALUE}
  list:   {post: "/list?key=$KEY", value: .value}
options:
  cache-kb: {default: "131072", vary: 1..4096, doc: the size of the cache of tuples}
  page-size: {default: "8192", vary: 128..8192, doc: the size of a page on disk}
  runs-per-level: {default: "2", vary: 1..4, doc: how many runs in a level start a compaction}
admin:
  snapshot: {post: /snapshot, unfinished: "*.inprogress", doc: Takes a checkpoint.}
durable: true
recovery: 20s
