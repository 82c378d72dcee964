# The mistake: the worker takes a job off the queue before it has done it.
options: {fixed: "no"}
x-python: &python
  debian: [python3, python3-redis]
  nodes: 1
  files: {/jobs.py: jobs.py}
  run: [python3, /jobs.py]
roles:
  redis:
    debian: [redis-server]
    nodes: 1
    run: |
      echo y | redis-check-aof --fix $DATA/appendonlydir/appendonly.aof.manifest # after a torn write
      exec redis-server --dir $DATA --protected-mode no --appendonly yes --appendfsync always
    redis: {}
  worker: *python
  app: {<<: *python, port: 8080}
operations:
  email: {post: /emails/$ID, args: {id: unique}}
checks:
  sent: {at-least-once: email, query: LRANGE sent 0 -1}
