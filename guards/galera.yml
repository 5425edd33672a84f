# Galera: MariaDB or MySQL with synchronous replication.
# Guide: https://mariadb.com/kb/en/upgrading-galera-cluster/ (one node at a time, the next once the last one is synced)
quorate_guards:
  galera:
    unit: [mariadb.service, mysql.service, mysqld.service]
    # Root logs in through the socket, or with the file /root/.my.cnf.
    ask: $(command -v mariadb || echo mysql) -NBe "SHOW GLOBAL STATUS LIKE 'wsrep_%'"
    healthy:
      - "'wsrep_local_state_comment\tSynced' in answer.stdout_lines"
      - "'wsrep_cluster_status\tPrimary' in answer.stdout_lines"
      - "'wsrep_ready\tON' in answer.stdout_lines"
    peer_port: "{{ galera_port | default(4567) }}"
    # MariaDB has the nodes' names from 10.4 on; others have their addresses. An arbitrator has no address for clients, and does not count.
    members: |
      ask() { $(command -v mariadb || echo mysql) -NBe "$1"; }
      ask "SELECT node_name FROM mysql.wsrep_cluster_members WHERE node_incoming_address != ''" 2>/dev/null | grep . ||
        ask "SHOW GLOBAL STATUS LIKE 'wsrep_incoming_addresses'" | cut -f2 | tr , '\n'
