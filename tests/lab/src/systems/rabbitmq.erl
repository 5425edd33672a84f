% The version, how many nodes run, and how many quorum queues have a replica on this node that does not follow, or has not yet got what was committed
% a moment before.
Late = fun(Queue) ->
    {resource, VHost, queue, Name} = amqqueue:get_name(Queue),
    Replicas = fun() -> rabbit_quorum_queue:status(VHost, Name) end,
    Committed = lists:max([Index || Replica <- Replicas(), {<<"Commit Index">>, Index} <- Replica, is_integer(Index)]),
    Own = [Replica || Replica <- Replicas(), lists:member({<<"Node Name">>, node()}, Replica)],
    lists:any(fun(Replica) ->
        State = proplists:get_value(<<"Raft State">>, Replica),
        Last = proplists:get_value(<<"Last Log Index">>, Replica, proplists:get_value(<<"Log Index">>, Replica)),
        not lists:member(State, [leader, follower]) orelse Last < Committed
    end, Own)
end,
Queues = [Queue || Queue <- rabbit_amqqueue:list(), amqqueue:get_type(Queue) =:= rabbit_quorum_queue],
{rabbit_misc:version(), length(rabbit_nodes:all_running()), length(lists:filter(Late, Queues))}.
