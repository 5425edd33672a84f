# ZooKeeper: an ensemble that elects a leader.
# Guide: https://zookeeper.apache.org/doc/current/zookeeperAdmin.html (one server at a time, the leader last)
quorate_guards:
  zookeeper:
    unit: zookeeper.service
    # `srvr` is the only question that every server answers without further settings.
    ask: bash -c 'exec 3<>/dev/tcp/127.0.0.1/{{ zookeeper_port | default(2181) }} && printf srvr >&3 && cat <&3'
    healthy: "'Mode: leader' in answer.stdout_lines or 'Mode: follower' in answer.stdout_lines"
    leader: "'Mode: leader' in answer.stdout_lines"
    # The last argument of the running server is its configuration file. Observers have no vote.
    members: |
      file={{ zookeeper_config | default('$(ps -ww -C java -o args= | sed -n "s/.*QuorumPeerMain //p" | head -n 1)') }}
      cat "$file" $(sed -n 's/^dynamicConfigFile *= *//p' "$file") | sed -n '/:observer/d; s/^server\.[0-9]* *= *\(\[[^]]*]\|[^:]*\).*/\1/p'
