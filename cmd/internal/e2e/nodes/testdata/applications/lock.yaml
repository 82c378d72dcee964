# The mistake: a seller relies on a lock that may have expired.
options: {fixed: "no"}
roles:
  redis:
    debian: [redis-server]
    nodes: 1
    run: |
      echo y | redis-check-aof --fix $DATA/appendonlydir/appendonly.aof.manifest # after a torn write
      exec redis-server --dir $DATA --protected-mode no --appendonly yes --appendfsync always
    redis: {}
  app:
    debian: [nodejs]
    nodes: 2
    files: {/services.js: services.js}
    run: [node, /services.js]
    port: 8080
operations:
  sell: {post: /sell/$SHOW/$BUYER, args: {show: 1..8, buyer: unique}, fail: [409]}
checks:
  one-buyer-per-seat: {run: python3 seats.py, when: end}
