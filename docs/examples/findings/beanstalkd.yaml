doc: beanstalkd, with a sync after every write
debian: [beanstalkd]
nodes: 1
max-nodes: 1
port: 11300
run: [beanstalkd, -b, $DATA, -f0]
client: python3 beanstalkd.py
functions: [enqueue, dequeue, drain]
model: {at-least-once: true, fifo: false}
durable: true
recovery: 20s
