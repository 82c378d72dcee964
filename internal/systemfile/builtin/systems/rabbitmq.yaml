# RabbitMQ with publisher confirms and manual acknowledgements.
doc: three RabbitMQ servers with replicated queues
debian: [rabbitmq-server]
user: rabbitmq
ports: {client: 5672, peer: 25672}
address: cluster_formation.classic_config.nodes.$INDEX=rabbit@$IP
env:
  HOME: /tmp
  LANG: C.UTF-8
  RABBITMQ_NODENAME: rabbit@$IP
  RABBITMQ_USE_LONGNAME: "true"
  RABBITMQ_MNESIA_BASE: $DATA/mnesia
  RABBITMQ_LOGS: "-"
  RABBITMQ_LOG_BASE: /tmp
  RABBITMQ_CONFIG_FILE: /tmp/rabbitmq.conf
  RABBITMQ_ENABLED_PLUGINS_FILE: /tmp/plugins
  RABBITMQ_ERLANG_COOKIE: rift
  RABBITMQ_MAX_NUMBER_OF_PROCESSES: "8192" # after a failed start, it scans the whole table in a loop
  RABBITMQ_PLUGINS_DIR: /tmp/index:/tmp/needed
  RABBITMQ_SERVER_CODE_PATH: /tmp/index/modules/ebin
  # Without busy waiting, three servers fit on a small machine. With +IOs false, an idle scheduler makes fewer system calls.
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none +IOs false -kernel net_ticktime 8
run: |
  # A start would scan all plugins many times, and search 90 directories for each of a thousand modules.
  # So it sees no optional plugins, and the first directory has links to all modules.
  [ -e /tmp/linked ] || {
    all=$(echo /usr/lib/rabbitmq/lib/*/plugins)
    mkdir -p /tmp/needed $RABBITMQ_SERVER_CODE_PATH
    ln -sft /tmp/needed $(ls -d $all/*-* | grep -v '/rabbitmq_[^/]*$') $all/rabbitmq_prelaunch-*
    ln -sft $RABBITMQ_SERVER_CODE_PATH /usr/lib/erlang/lib/*/ebin/*.beam /tmp/needed/*/ebin/*.beam && touch /tmp/linked
  }
  { echo $PEERS | tr , '\n'; printf '%s\n' loopback_users=none cluster_formation.peer_discovery_backend=classic_config \
      cluster_partition_handling=$PARTITIONS raft.wal_max_size_bytes=$WAL_BYTES; } > /tmp/rabbitmq.conf
  exec /usr/lib/rabbitmq/bin/rabbitmq-server
setup: |
  [ $QUEUES = quorum ] || /usr/lib/rabbitmq/bin/rabbitmqctl set_policy all . '{"ha-mode":"all","ha-sync-mode":"automatic"}'
client: python3 rabbitmq.py
functions: [setup, enqueue, dequeue, drain]
options:
  queues: {default: quorum, allowed: [quorum, mirrored], doc: "the type of queue; mirrored ones, which 4.0 has removed, may lose messages"}
  partitions: {default: pause_minority, vary: [autoheal], doc: "what servers do in a partition; with ignore, it lasts until they are restarted"}
  wal-bytes: {default: "67108864", vary: 65536..4194304, doc: the size at which the write-ahead log of quorum queues is flushed}
admin:
  rebalance:
    doc: Spreads the queues' leaders over the servers.
    # It does what `rabbitmq-queues rebalance all` does, without starting a second Erlang runtime.
    run: |
      echo '{ok, _} = rabbit_amqqueue:rebalance(all, <<".*">>, <<".*">>), rebalanced.' |
        erl_call -name rabbit@$IP -c rift -R -e | tee /dev/stderr | grep -q '^{ok, rebalanced}'
model: {at-least-once: true, fifo: false}
durable: queues=quorum
op-timeout: 5s
setup-time: 5m
recovery: 90s
version-line: 'Starting RabbitMQ (\S+)'
