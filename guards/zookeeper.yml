# ZooKeeper: an ensemble that elects a leader.
# Guide: https://zookeeper.apache.org/doc/current/zookeeperAdmin.html (one server at a time, the leader last)
#
# The address, the port and the stores for TLS are read from the settings of the running server. These variables take precedence:
#
# zookeeper_config          the configuration file
# zookeeper_address         the address for clients
# zookeeper_port            the port for clients without TLS
# zookeeper_client_options  Java's options for a client with TLS, such as `-Dzookeeper.ssl.keyStore.location=…`
quorate_guards:
  zookeeper:
    unit: [[zookeeper.service, zookeeper-server.service, confluent-zookeeper.service, kafka-zookeeper.service]]
    # The last argument of the running server is its configuration file. An init script may have moved the server out of its unit.
    prelude: |
      for pid in $(ps -ww -C java -o pid=,args= | awk '/QuorumPeerMain/ { print $1 }'); do
        ! grep -qF /{{ quorate_unit | quote }} /proc/$pid/cgroup || break
      done
      words() { tr '\0' '\n' <"/proc/$pid/$1"; } 2>/dev/null
      cd "/proc/$pid/cwd" 2>/dev/null
      file={{ zookeeper_config | default('$(words cmdline | tail -n 1)') }}
      plain() { tr -d '\r' <"$1" | sed 's/^[[:space:]]*//; s/[[:space:]]*$//; s/[[:space:]]*=[[:space:]]*/=/; s/\\:/:/g'; } 2>/dev/null
      all() { printf '%s\n' "$settings" | sed -n "s/^$1=//p"; }
      get() { all "$1" | tail -n 1; }
      settings=$(plain "$file")
      settings=$(printf '%s\n' "$settings"; plain "$(get dynamicConfigFile)")
    # `srvr` is the only question that every server answers without further settings. The file may have changed since the server read it.
    ask: |
      own=$(get "server\.$(tr -dc 0-9 2>/dev/null <"$(get dataDir)/myid")" | cut -s -d';' -f2)
      address=$(get clientPortAddress) port=$(get clientPort)
      case $own in *:*) address=${own%:*} port=${own##*:} ;; ?*) port=$own ;; esac
      address=$(echo {{ zookeeper_address | default('"$address"') }} | tr -d '[]') port={{ zookeeper_port | default('$port') }}
      say() { bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && cat <&3' "${1:-127.0.0.1}" "${2:-2181}" 2>/dev/null | grep -aE '^(Mode|This Z|srvr)'; }
      with_tls() {
        secure=$(get secureClientPort) at={{ zookeeper_address | default('$(get secureClientPortAddress)') }}
        [ -n "$secure" ] || return
        stores=$({ words cmdline | sed -n 's/^-Dzookeeper\.//p'; printf '%s\n' "$settings"; } | sed -n "s/^ssl\.[^=]*=.*/'-Dzookeeper.&'/p")
        JAVA_TOOL_OPTIONS="$stores -Dzookeeper.ssl.hostnameVerification=false "{{ zookeeper_client_options | default('') | quote }} \
          CLASSPATH=$({ words environ | sed -n 's/^CLASSPATH=//p'; words cmdline | sed -nE '/^-(cp|classpath)$/ { n; p; }'; } | tail -n 1) \
          runuser -u "$(stat -c %U /proc/$pid)" -- "$(readlink /proc/$pid/exe | sed 's/ (deleted)$//')" -Xmx64m \
          org.apache.zookeeper.client.FourLetterWordMain "${at:-127.0.0.1}" "$secure" srvr true 2>/dev/null | grep -aE '^(Mode|This Z|srvr)'
      }
      say "$address" "$port" || with_tls || say '' "$port" || say || {
        [ -z "$secure" ] || echo "nothing answers with TLS at port $secure; if the server does not accept its own certificate from a client, set \`zookeeper_client_options\`"
        [ -n "$secure" ] || echo "nothing answers at ${address:-127.0.0.1}:${port:-2181}; if it listens elsewhere, set \`zookeeper_address\` and \`zookeeper_port\`"
        exit 1
      }
      [ ! -f "$file" ] || [ $(($(date +%s) - $(stat -L -c %Y "$file"))) -lt "$(ps -o etimes= -p "$pid")" ] || echo "Servers: $(all 'server\.[0-9]*' | grep -c .)"
    healthy:
      - that: answer.rc == 0
        fail_msg: "{{ answer.stdout }}"
      - that: "answer.stdout is match('Mode: (leader|follower|observer|standalone)')"
        fail_msg: "it is not in sync with a leader ({{ answer.stdout_lines[0] }})"
    broken: "'not currently serving' in answer.stdout"
    leader: "'Mode: leader' in answer.stdout_lines"
    votes: "answer.stdout_lines | select('match', 'Mode: ') | first != 'Mode: observer'"
    size: >-
      1 if 'Mode: standalone' in answer.stdout_lines else answer.stdout | regex_search('(?<=Servers: )[1-9][0-9]*')
    members: |
      all 'server\.[0-9]*' | sed '/:observer/d; s/^\(\[[^]]*]\|[^:]*\).*/\1/'
