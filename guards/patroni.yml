# Patroni: PostgreSQL with automatic failover.
# Guide: https://patroni.readthedocs.io/en/latest/patronictl.html#patronictl-switchover (the leader hands over while the cluster is healthy)
quorate_guards:
  patroni:
    # Debian has an instance for each cluster of PostgreSQL, such as `patroni@15-main`.
    unit: [patroni.service, patroni@*.service]
    # PostgreSQL itself knows at once whether it is the leader, or a replica that streams. Its superuser logs in through the socket.
    ask: >-
      cd / && runuser -u {{ patroni_user | default('postgres') }} -- {{ patroni_psql | default('psql') }} -XAtc
      "SELECT CASE WHEN pg_is_in_recovery() THEN coalesce((SELECT status FROM pg_stat_wal_receiver), 'not streaming') ELSE 'leader' END"
    healthy: answer.stdout in ['leader', 'streaming']
    leader: answer.stdout == 'leader'
    # Patroni refuses (412) until a replica may take over, which takes some seconds after the last one has restarted if replication is synchronous.
    # `patronictl` succeeds even then, so its words decide. By default, it reads the settings of the running Patroni.
    drain: >-
      {% if answer.stdout == 'leader' %}
      for attempt in $(seq 20); do
      said=$(patronictl -c {{ patroni_config | default('"$(ps -C patroni -o args= | sed -n "1s/.* //p")"') }} switchover --force 2>&1);
      case $said in *Successfully*) exit ;; *'details: 412'*) sleep 3 ;; *) break ;; esac;
      done; echo "$said" | tail -n 1; exit 1
      {% endif %}
    members: >-
      patronictl -c {{ patroni_config | default('"$(ps -C patroni -o args= | sed -n "1s/.* //p")"') }} list -f json | grep -o '"Member": "[^"]*' | cut -d'"' -f4
