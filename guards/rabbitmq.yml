# RabbitMQ: a cluster with quorum queues, streams or mirrored queues.
# Guide: https://www.rabbitmq.com/docs/rolling-upgrade (no node stops while a quorum depends on it)
#
# rabbitmq_accept_unreplicated  let a node stop although queues with one or two replicas are unavailable meanwhile; by default false
# rabbitmq_distribution_port    the port between nodes; by default 25672
quorate_guards:
  rabbitmq:
    unit: rabbitmq-server.service
    # The output of the checks differs between releases, so only their exit codes count. `few` lists the queues that always need this node, and
    # `only_few` says that nothing else depends on it.
    ask: |
      node=$(rabbitmqctl -q eval '
        Try = fun(Ask, Else) -> try Ask() catch _:_ -> Else end end,
        Nodes = fun(Queue) -> Try(fun() -> case maps:get(nodes, amqqueue:get_type_state(Queue)) of N when is_map(N) -> maps:keys(N); N -> N end end, []) end,
        HasFew = fun(Queue) -> length(Nodes(Queue)) < 3 andalso lists:member(node(), Nodes(Queue)) end,
        State = case rabbit:is_running() of
          false -> #{serves => false};
          true ->
            [Running, All] = try [rabbit_nodes:list_running(), rabbit_nodes:list_members()]
              catch error:undef -> [rabbit_mnesia:cluster_nodes(Which) || Which <- [running, all]] end,
            Critical = fun() -> rabbit_quorum_queue:list_with_minimum_quorum() ++ try rabbit_stream_queue:list_with_minimum_quorum() catch error:undef -> [] end end,
            Few = [element(4, amqqueue:get_name(Queue)) || Queue <- rabbit_amqqueue:list(), HasFew(Queue)],
            #{serves => true, running => Running, all => All, few => lists:sublist(Few, 5), mirrors => rabbit_misc:version() < "4",
              only_few => Few =/= [] andalso length(Running) =:= length(All) andalso Try(fun() -> lists:all(HasFew, Critical()) end, false),
              drained => Try(fun() -> rabbit_maintenance:is_being_drained_local_read(node()) end, false)}
        end,
        io:format("~s~n", [rabbit_json:encode(State)]).') || exit
      check() { rabbitmq-diagnostics -q "check_if_node_is_$1_critical" >&2 && echo false || echo true; }
      quorum=false mirror=false
      case $node in *'"serves":true'*) quorum=$(check quorum) ;; esac
      case $node in *'"mirrors":true'*) mirror=$(check mirror_sync) ;; esac
      printf '{"node": %s, "quorum": %s, "mirror": %s}\n' "$(printf '%s\n' "$node" | grep '^{')" "$quorum" "$mirror"
    ask_timeout: 60
    healthy:
      - answer.rc == 0
      - that: answer.json.node.serves
        fail_msg: its application is stopped, paused or still starting (`rabbitmqctl start_app`)
      - that: not answer.json.node.drained
        fail_msg: it is in maintenance mode, and takes no clients until `rabbitmq-upgrade revive`
    broken: not answer.json.node.serves
    size: answer.json.node.running | length
    # With two nodes, every quorum depends on each.
    may_stop:
      - that: not (answer.json.quorum and answer.json.node.few) or answer.json.node.all | length < 3 or rabbitmq_accept_unreplicated | default(false) | bool
        fail_msg: >-
          queues with fewer than three replicas depend on it ({{ answer.json.node.few | join(', ') }}); add replicas with `rabbitmq-queues grow` or
          `rabbitmq-streams add_replica`, or set `rabbitmq_accept_unreplicated: true`
        wait: false
      - that: not answer.json.quorum or answer.json.node.only_few or answer.json.node.all | length < 3
        fail_msg: "{{ answer.stderr.strip().splitlines() | last }}; the replicas on the other nodes must run first"
      - that: not answer.json.mirror
        fail_msg: "{{ answer.stderr.strip().splitlines() | last }}; a mirror on another node must be in sync first (`rabbitmqctl sync_queue`)"
    peer_port: "{{ rabbitmq_distribution_port | default(25672) }}"
    members: printf '%s\n' {{ answer.json.node.all | map('quote') | join(' ') }}
