# Galera: MariaDB, MySQL or Percona XtraDB Cluster with synchronous replication.
# Guide: https://mariadb.com/kb/en/upgrading-galera-cluster/ (one node at a time, each after the previous one is synced)
#
# galera_client  the client with its options; by default, root logs in through the socket, or with the file /root/.my.cnf
# galera_port    the port for replication; by default 4567
quorate_guards:
  galera:
    # Percona's first node runs as mysql@bootstrap until it is restarted.
    unit: [[mariadb.service, mysql.service, mysqld.service, mysql@bootstrap.service]]
    prelude: |
      sql() { {{ galera_client | default('$(command -v mariadb || echo mysql)') }} -NBe "$1"; }
    ask: sql "SHOW GLOBAL STATUS LIKE 'wsrep_%'"
    healthy:
      - that: answer.rc == 0
        fail_msg: >-
          {{ answer.stderr.splitlines() | last }}{{ '; put a login into /root/.my.cnf, or set `galera_client`' if 'denied' in answer.stderr else '' }}
      - that: "'wsrep_cluster_status\tPrimary' in answer.stdout_lines"
        fail_msg: it is not in a primary component (wsrep_cluster_status)
      - that: "'wsrep_local_state_comment\tSynced' in answer.stdout_lines"
        fail_msg: >-
          it is {{ (answer.stdout_lines | select('match', 'wsrep_local_state_comment') | first).split(none, 1) | last }}, and must be Synced{{
          '; wait for the transfer or the backup, or set wsrep_desync=OFF' if 'Desynced' in answer.stdout else '' }}
      - "'wsrep_ready\tON' in answer.stdout_lines"
    broken: "'wsrep_local_state_comment\tInconsistent' in answer.stdout_lines"
    size: (answer.stdout_lines | select('match', 'wsrep_cluster_size') | first).split() | last
    peer_port: "{{ galera_port | default(4567) }}"
    # MariaDB has the nodes' names from 10.4 on; others have their addresses. An arbitrator has no address for clients, and does not count.
    members: |
      sql "SELECT node_name FROM mysql.wsrep_cluster_members WHERE node_incoming_address != ''" 2>/dev/null | grep . ||
        sql "SHOW GLOBAL STATUS LIKE 'wsrep_incoming_addresses'" | cut -f2 | tr , '\n'
