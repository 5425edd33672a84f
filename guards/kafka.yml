# Kafka: brokers that replicate their partitions, and the controllers of KRaft.
# Guide: https://kafka.apache.org/documentation/#basic_ops_restarting (the next broker once no partition lacks a replica)
#
# Kafka's commands run with the Java, the account, the listener and the login of the running server. These variables take precedence:
#
# kafka_home              the folder that has bin/kafka-topics.sh
# kafka_bootstrap_server  the broker's address and port; for a controller before 3.7, those of any broker
# kafka_command_config    a file on the host with a client's settings; the login must be allowed to describe the cluster, all topics and their settings
quorate_guards:
  kafka:
    unit:
      - [kafka.service, kafka-server.service, kafka-broker.service, confluent-server.service, confluent-kafka.service]
      - [kafka-controller.service, confluent-kcontroller.service]
    prelude: |
      for pid in $(ps -ww -C java -o pid=,args= | awk '/kafka\.Kafka|SupportedKafka/ { print $1 }') ''; do
        ! grep -qsF /{{ quorate_unit | quote }} "/proc/$pid/cgroup" || break
      done
      words() { tr '\0' '\n' <"/proc/${pid:-0}/$1"; } 2>/dev/null
      cd "/proc/$pid/cwd" 2>/dev/null
      plain() { tr -d '\r' <"$1" | sed -e :a -e '/\\$/ { N; s/\\\n[[:space:]]*//; ba; }' | sed 's/^[[:space:]]*//; s/[[:space:]]*$//; s/[[:space:]]*=[[:space:]]*/=/'; echo; } 2>/dev/null
      settings=$(plain "$(words cmdline | sed -nE '/(^kafka\.|Supported)Kafka$/ { n; p; }')"; words cmdline | sed -n '/^--override$/ { n; p; }')
      lines() { printf '%s\n' "$settings"; }
      get() { lines | sed -n "s/^$1=//p" | tail -n 1 | grep .; }
      list() { get "$1" | tr -d '\\' | tr , '\n' | sed 's/^ *//; s/ *$//' | grep .; }
      protocol() { list listener.security.protocol.map | sed -n "s/^$1: *//Ip" | grep . || echo "$1" | grep -xE 'SSL|SASL_.*' || echo PLAINTEXT; }
      roles=$(get process.roles) folders=$(list log.dirs || get log.dir)
      id=$(plain "$(echo "$folders" | head -n 1)/meta.properties" | sed -nE 's/^(node|broker)\.id=//p' | grep . || get node.id || get broker.id)

      # The listener that the other servers use, or an open one if nothing is hidden there.
      if [ "$roles" = controller ]; then
        name=$(list controller.listener.names | head -n 1) mechanism=$(get sasl.mechanism.controller.protocol) way=--bootstrap-controller
      else
        name=$(get inter.broker.listener.name || get security.inter.broker.protocol || echo PLAINTEXT) mechanism=$(get sasl.mechanism.inter.broker.protocol) way=--bootstrap-server
        for other in $(list listeners | cut -d: -f1); do
          [ "$(protocol "$name")" = PLAINTEXT ] || [ "$(protocol "$other")" != PLAINTEXT ] || [ -n "$(get authorizer.class.name)" ] ||
            list controller.listener.names | grep -qx "$other" || name=$other
        done
      fi
      address=$({
        list advertised.listeners
        [ "$roles" != controller ] || list controller.quorum.voters | sed -n "s|^$id@|$name://|p"
        list listeners
      } | sed -n "s|^$name://||Ip" | sed -E "s/^(0\.0\.0\.0)?:/$(hostname -f 2>/dev/null || echo localhost):/" | head -n 1)
      server="$way ${address:-localhost:9092}"
      login() {
        prefix=$(echo "listener.name.$name." | tr A-Z a-z)
        echo "security.protocol=$(protocol "$name")"
        echo "sasl.mechanism=${mechanism:=GSSAPI}"
        jaas=$(words cmdline | sed -n 's/^-Djava.security.auth.login.config==*//p' | tail -n 1)
        [ -z "$jaas" ] || { sed '/^[[:space:]]*\/\//d' "$jaas" | tr '\r\n' '  '; echo; } | sed -nE 's/\\/&&/g; s/.*KafkaServer *[{] *(("[^"]*"|[^";])*;).*/sasl.jaas.config=\1/p'
        { lines; lines | sed -n "s/^$prefix\($mechanism\.\)\?//Ip"; } | sed -nE '/^(ssl\.|sasl\.(jaas|kerberos|login|client|oauthbearer)|config\.providers)/p'
      }
      as=${pid:+runuser -u $(stat -c %U /proc/$pid) --}
      {% if kafka_bootstrap_server is defined %}
      server="--bootstrap-server {{ kafka_bootstrap_server }}" as=
      [ "${server##*:}" = "${address##*:}" ] || login() { :; }
      {% endif %}
      {% if kafka_command_config is defined %}
      login() { cat {{ kafka_command_config | quote }}; } && as=
      {% endif %}

      # Root runs nothing that the server's process names, unless the file is root's.
      java=$(readlink "/proc/$pid/exe" | sed 's/ (deleted)$//')
      [ ! -x "$java" ] || { [ -z "$as" ] && [ ! -O "$java" ]; } || export JAVA_HOME="${java%/bin/java}"
      started=$(systemctl show --property=ExecStart -- {{ quorate_unit | quote }} | grep -o '/[^ ]*/bin/kafka-server-start' | head -n 1)
      loaded=${as:+$(words cmdline | tr : '\n' | sed -n 's|/libs/.*|/bin|p' | tail -n 1)}
      for bin in {{ kafka_home ~ '/bin' if kafka_home is defined else '' }} "${started%/*}" "$loaded" /opt/kafka/bin /usr/bin; do
        for ending in .sh ''; do [ ! -x "$bin/kafka-topics$ending" ] || break 2; done
      done
      work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT && trap 'exit 1' HUP TERM || exit
      tool() {
        file=$work/$1 program=$bin/kafka-$1$ending && shift
        [ -x "$program" ] || { echo "${program##*/} was not found; set \`kafka_home\`" >"$file.err"; return 127; }
        (umask 077 && { printf '%s\n' request.timeout.ms=10000 default.api.timeout.ms=20000; login; } >"$file.login") 2>"$file.err" || return
        [ -z "$as" ] || { chmod 711 "$work" && chown --reference=/proc/$pid "$file.login"; }
        case $server in *--command-config*) ;; *) set -- --command-config "$file.login" "$@" ;; esac
        (umask 077 && $as "$program" $server "$@" >"$file" 2>"$file.err")
      }
    # Prints `sick`, `needed` or `hidden` with a reason. A listing leaves out what the login may not see, so it is compared with the broker's folders.
    ask: |
      fails() {
        [ $2 != 127 ] || { cat "$work/$1.err" >&2; exit 127; }
        said=$(cat "$work/$1" "$work/$1.err" 2>/dev/null | grep -m 1 -E 'Exception|Error' || tail -n 1 "$work/$1.err")
        echo "sick kafka-$1 $server: $(echo "${said:-exit code $2}" | sed 's/.*Exception: //' | cut -c -160)" \
          '(`kafka_bootstrap_server` and `kafka_command_config` set another address and login)'
        exit
      }
      case $roles in *controller*) echo votes ;; esac
      [ -z "$roles" ] || { tool metadata-quorum describe --replication & }
      if [ "$roles" != controller ]; then
        [ -z "$roles$(get authorizer.class.name)" ] || echo "$folders" | while read -r folder; do ls "$folder"; done >"$work/own"
        # The file may have changed since the server read it.
        tool topics --describe || {
          code=$? first=$(fails topics $code) || exit
          case $server:$(protocol "$name") in *' localhost:9092:PLAINTEXT') false ;; *) (server='--bootstrap-server localhost:9092' && login() { :; } && tool topics --describe) ;; esac ||
            { echo "$first"; exit; }
        }
        touch "$work/own"
        awk -v id="$id" '
          function has(list, one) { return index("," list ",", "," one ",") }
          FILENAME ~ /own$/ { if (/-[0-9]+$/ && !/^__cluster_metadata-/) own[$0]; next }
          /Partition:/ {
            split("", of)
            for (n = split($0, fields, "\t"); n; n--) if (split(fields[n], pair, ": *") == 2) of[pair[1]] = pair[2]
            partition = of["Topic"] "-" of["Partition"]
            delete own[partition]
            for (n = split(of["Replicas"], all, ","); n; n--) {
              if (has(of["Isr"], all[n]) || has(of["Adding Replicas"], all[n]) || has(of["Observers"], all[n])) continue
              if (all[n] == id && !sick++) print "sick its replica of " partition " is not in sync"
              if ((id == "" || has(of["Isr"], id)) && !needed++) print "needed the replica of " partition " on broker " all[n] " must be in sync first"
            }
          }
          END { for (partition in own) if (!hidden++) print "hidden " partition }' "$work/own" "$work/topics" || exit
      fi
      [ -n "$roles" ] || exit 0
      # A broker that answers has a controller. Releases before 3.3 lack the command, and a login may lack the right.
      wait $! || case $?:$roles:$(cat "$work/metadata-quorum.err") in
        *:broker:* | 127:*broker* | *broker*Authorization*) exit 0 ;;
        *) fails metadata-quorum 1 ;;
      esac
      awk -v id="$id" '
        $1 ~ /^[0-9]+$/ { if (!($1 in caught)) size++; else if ($NF == "Observer") next; role[$1] = $NF; caught[$1] = $(NF - 1); if ($NF == "Leader") now = $(NF - 1) }
        END {
          print "size " size
          if (role[id] == "Leader") print "leads"
          for (node in caught) {
            if (role[node] == "Observer") continue
            print "voter " node
            if (now - caught[node] < 5000) continue
            if (node == id) print "sick it has not caught up with the active controller"
            else if (role[id] ~ /Leader|Follower/) print "needed controller " node " must catch up first"
          }
        }' "$work/metadata-quorum"
    ask_timeout: 60
    healthy:
      - answer.rc == 0
      - that: answer.stdout is not search('(?m)^sick ')
        fail_msg: "{{ answer.stdout | regex_findall('(?m)^sick (.*)') | first }}"
    may_stop:
      - that: answer.stdout is not search('(?m)^hidden ')
        fail_msg: >-
          it has partitions that the guard's login may not see, such as {{ answer.stdout | regex_findall('(?m)^hidden (.*)') | first }};
          set `kafka_command_config` to a file with a login that may describe all topics
        wait: false
      - that: answer.stdout is not search('(?m)^needed ')
        fail_msg: "{{ answer.stdout | regex_findall('(?m)^needed (.*)') | first }}"
    leader: "'leads' in answer.stdout_lines"
    votes: "'votes' in answer.stdout_lines"
    size: answer.stdout | regex_search('(?m)(?<=^size )[0-9]+')
    members: |
      [ "$roles" = controller ] || tool broker-api-versions
      for voter in {{ answer.stdout | regex_findall('(?m)^voter ([0-9]+)') | join(' ') }}; do
        list controller.quorum.voters | sed -n "s/^$voter@//p" | grep . || echo "controller $voter"
        sed -i "/ (id: $voter /d" "$work/broker-api-versions" 2>/dev/null
      done
      [ "$roles" = controller ] || sed -n 's/ (id: .*/{{ "" if "votes" in answer.stdout_lines and "size" not in answer.stdout else " observer" }}/p' "$work/broker-api-versions"
