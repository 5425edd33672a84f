# RabbitMQ: a cluster with quorum queues.
# Guide: https://www.rabbitmq.com/docs/rolling-upgrade (no node stops while a quorum depends on it)
quorate_guards:
  rabbitmq:
    unit: rabbitmq-server.service
    # Fails if the node does not run, and while a queue would lose its quorum without the node.
    ask: rabbitmq-diagnostics -q check_if_node_is_quorum_critical 2>&1
    healthy: answer.rc == 0 or 'would lose quorum' in answer.stdout
    may_stop: answer.rc == 0
    ask_timeout: 60
    peer_port: "{{ rabbitmq_distribution_port | default(25672) }}"
    members: rabbitmqctl -q cluster_status --formatter json | grep -oE '"(disk|ram)_nodes":\[[^]]*' | grep -oE '[^"]+@[^"]+'
