# Patroni: PostgreSQL with automatic failover.
# Guide: https://patroni.readthedocs.io/en/latest/rest_api.html#switchover (the leader hands over while the cluster is healthy)
#
# Patroni's REST API is asked with the Python, the account, the certificates and the login of the running Patroni. These variables take precedence:
#
# patroni_url     the member's API, such as `https://db1:8008`
# patroni_config  the configuration file
#
# If the unit has no Patroni process, as with containers, the guard asks PostgreSQL, and patronictl does the switchover:
#
# patroni_user    the account that logs in through the socket; by default postgres
# patroni_psql    the client with its options; by default psql
quorate_guards:
  patroni:
    # Debian has an instance for each cluster of PostgreSQL, such as `patroni@15-main`.
    unit: [[patroni.service, percona-patroni.service], patroni@*.service]
    cluster_per_unit: true
    prelude: |
      for pid in $(ps -eww -o pid=,args= --sort=start_time | awk '$2 ~ /python/ && /patroni/ { print $1 }') ''; do
        ! grep -qsF /{{ quorate_unit | quote }} "/proc/$pid/cgroup" || [ ! /proc/$pid/root/usr -ef /usr ] || break
      done
      ctl() { patronictl -c {{ patroni_config | default('"$(ps -C patroni -o args= | sed -n "1s/.* //p")"') }} "$@"; }
      api() {
        cd /proc/$pid/cwd && runuser -u "$(stat -c %U /proc/$pid)" -- env "$(tr '\0' '\n' </proc/$pid/environ | grep ^PATH=)" \
          "$(tr '\0' '\n' </proc/$pid/cmdline | head -n 1)" -W ignore - $pid "$1" {{ patroni_url | default('') | quote }} {{ patroni_config | default("''") }} <<'END'
      import json, os, sys, time
      pid, order, given, path = sys.argv[1:5]
      words = open('/proc/%s/cmdline' % pid).read().split('\0')[:-1]
      os.environ.update(pair.split('=', 1) for pair in open('/proc/%s/environ' % pid).read().split('\0') if '=' in pair)
      sys.path += os.environ.get('PYTHONPATH', '').split(':') + [os.path.dirname(words[1])]
      import psutil
      from patroni.config import Config
      from patroni.request import PatroniRequest
      try:
          config = Config(path or (words[-1] if len(words) > 2 else ''), None)
      except Exception:
          config = {}
      client = PatroniRequest(config, True)

      def get(url, page):
          try:
              return json.loads(client.request('GET', '/'.join(url.split('/')[:3] + [page]), timeout=5, retries=False).data.decode())
          except Exception:
              return {}

      def position(state):
          return max(state.get('xlog', {}).get(key) or 0 for key in ('location', 'received_location', 'replayed_location'))

      # The file may have changed since Patroni read it, so its sockets say where it listens.
      process = psutil.Process(int(pid))
      sockets = [one.laddr for one in (getattr(process, 'net_connections', None) or process.connections)('tcp') if one.status == 'LISTEN']
      sockets = [one for one in sockets if not config.get('raft', {}).get('self_addr', '').endswith(':%d' % one[1])]
      schemes = ['https', 'http'] if config.get('restapi', {}).get('certfile') else ['http', 'https']
      urls = [given] if given else [('%s://[%s]:%d' if ':' in ip else '%s://%s:%d') % (scheme, ip, port) for scheme in schemes for ip, port in sockets]
      url = next((url.rstrip('/') for url in urls if 'state' in get(url, 'patroni')), None)
      if not url:
          sys.exit("Patroni's API does not answer at %s; check the section `ctl` of its settings, or set `patroni_url`" % (urls + ['any port'])[0])
      own, cluster, rules = get(url, 'patroni'), get(url, 'cluster'), get(url, 'config')
      name = own.get('patroni', {}).get('name') or config.get('name')
      members = dict((one['name'], one) for one in cluster.get('members', []))
      leader = next((one for one in members.values() if one['role'].endswith('leader')), {})
      may_lead = lambda one: not one.get('tags', {}).get('nofailover') and one.get('tags', {}).get('failover_priority') != 0

      # Patroni refuses (412) until a replica may take over, which takes some seconds after the last one has restarted if replication is synchronous.
      for attempt in range(60 if order == 'switchover' else 0):
          said = client.request('POST', url + '/switchover', {'leader': name}, timeout=120, retries=False)
          if said.status == 200 or b'leader name does not match' in said.data:
              sys.exit()
          # Patroni waits only 20 s for the result, and PostgreSQL may need longer to stop.
          for second in range(300 if b'status unknown' in said.data else 0):
              if any(one['role'].endswith('leader') and one['name'] != name for one in get(url, 'cluster').get('members', [])):
                  sys.exit()
              time.sleep(1)
          if said.status != 412 or attempt == 59:
              sys.exit('Patroni refuses the switchover (%d): %s' % (said.status, said.data.decode()))
          time.sleep(3)

      def fault():
          if own['state'] != 'running':
              return 'PostgreSQL is not running (%s)%s' % (own['state'], '; a paused Patroni does not start it: `patronictl resume`' * bool(own.get('pause')))
          if name not in members or not leader:
              return "Patroni's store does not answer, or does not have this member and a leader"
          if leader['name'] == name:
              return 'it has not been promoted yet' if own['role'] == 'replica' else ''
          source = get(members.get(own.get('tags', {}).get('replicatefrom'), leader)['api_url'], 'patroni')
          # Older releases say only on the other side that a replica streams.
          senders = [one['state'] for one in source.get('replication', []) if one['application_name'] == name]
          if 'streaming' not in senders + [own.get('replication_state')]:
              return 'it does not stream from the leader, ' + leader['name']
          for attempt in range(10):
              lag = position(source) - position(get(url, 'patroni'))
              if lag <= int(rules.get('maximum_lag_on_failover', 1048576)) or not may_lead(own):
                  return ''
              time.sleep(0.2)
          return 'it is further behind the leader than `maximum_lag_on_failover`'

      print(json.dumps({
          'fault': fault(), 'state': own['state'], 'leads': leader.get('name') == name, 'paused': bool(cluster.get('pause') or own.get('pause')),
          'members': list(members), 'successor': any(may_lead(one) for one in members.values() if one['name'] != name),
          'citus': bool(config.get('citus')), 'outlives': order in ('KillMode=process', 'KillMode=none')}))
      END
      }
    ask: |
      [ -z "$pid" ] || { api "$(systemctl show --property=KillMode -- {{ quorate_unit | quote }})"; exit; }
      cd / && runuser -u {{ patroni_user | default('postgres') }} -- {{ patroni_psql | default('psql') }} -XAtc "SELECT json_build_object(
        'fault', CASE WHEN pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') THEN 'it does not stream' ELSE '' END,
        'leads', NOT pg_is_in_recovery(), 'paused', pg_read_file('patroni.dynamic.json', 0, 1000000, true) LIKE '%\"pause\": true%',
        'members', '[]'::json, 'outlives', false)"
    healthy:
      - that: answer.rc == 0
        fail_msg: "{{ answer.stderr.splitlines() | last }}"
      - that: not answer.json.fault
        fail_msg: "{{ answer.json.fault }}"
    broken: answer.json.state in ['stopped', 'start failed', 'restart failed', 'crashed']
    leader: answer.json.leads
    # A member of Citus knows only its own group.
    size: answer.json.members | length if answer.json.members and not answer.json.citus else none
    # A paused Patroni leaves PostgreSQL running when it stops, and does not start it.
    may_stop:
      - that: not answer.json.paused or (quorate_host_stays_up and answer.json.outlives)
        fail_msg: >-
          Patroni is paused, and would not start PostgreSQL again; run `patronictl resume`{{
          ', or restart only Patroni, in a play without `rolling`' if answer.json.outlives else '' }}
        wait: false
      - that: answer.json.paused or not answer.json.leads or answer.json.members | length < 2 or answer.json.successor
        fail_msg: no replica may take over; remove the tag `nofailover` from one
        wait: false
    # `patronictl` succeeds even if Patroni refuses, so its output decides.
    drain: |
      {% if answer.json.leads and not answer.json.paused and answer.json.members | length != 1 %}
      [ -z "$pid" ] || { api switchover; exit; }
      for attempt in $(seq 60); do
        said=$(ctl switchover --force 2>&1)
        case $said in *Successfully*) exit ;; *'details: 412'*) sleep 3 ;; *) break ;; esac
      done
      echo "$said" | tail -n 1
      exit 1
      {% endif %}
    members: |
      printf '%s\n' {{ answer.json.members | map('quote') | join(' ') }} | grep . || ctl list -f json | grep -o '"Member": "[^"]*' | cut -d'"' -f4
