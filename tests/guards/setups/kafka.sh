# Kafka laid out like Confluent's packages: the units of all roles on each host, and commands in /usr/bin. The first three hosts are controllers. Listeners
# are bound to one address and want TLS and a password, there is an authorizer, and only the unit knows where Java is.
number=$(hostname | tr -dc 0-9)
home=$(readlink -f /usr/bin/java | sed 's|/bin/java||')
mkdir -p /etc/kafka
for command in /opt/kafka/bin/*.sh; do
    case $command in *run-class*) ;; *) mv "$command" "/usr/bin/$(basename "$command" .sh)" ;; esac
done
for unit in server kafka kcontroller; do
    sed "s|^ExecStart=.*|Environment=JAVA_HOME=$home\nExecStart=/usr/bin/kafka-server-start /etc/kafka/server.properties|" \
        /etc/systemd/system/kafka.service >/usr/lib/systemd/system/confluent-$unit.service
done
tls='ssl.truststore.type=PEM
ssl.truststore.location=/etc/lab.pem'
plain=org.apache.kafka.common.security.plain.PlainLoginModule
if [ "$number" -le 3 ]; then role=controller unit=kcontroller listener=CONTROL; else role=broker unit=server listener=INNER; fi
cat >/etc/kafka/server.properties <<END
process.roles = $role
node.id=$number
controller.quorum.voters=1@10.78.0.11:9091,2@10.78.0.12:9091,3@10.78.0.13:9091
controller.listener.names=CONTROL
inter.broker.listener.name=INNER
listeners=$listener://10.78.0.1$number:9091
listener.security.protocol.map=CONTROL:SASL_SSL, INNER:SASL_SSL
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.control.plain.sasl.jaas.config=$plain required username="admin" password="of-admin" user_admin="of-admin";
listener.name.inner.plain.sasl.jaas.config=$plain required \\
    username="admin" password="of-admin" \\
    user_admin="of-admin" user_watch="of-watch";
ssl.keystore.type=PEM
ssl.keystore.location=/etc/lab.pem
$tls
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin
log.dirs=/var/lib/kafka/data
END
for user in admin watch; do
    printf '%s\n' security.protocol=SASL_SSL sasl.mechanism=PLAIN "$tls" \
        "sasl.jaas.config=$plain required username=\"$user\" password=\"of-$user\";" >/root/$user.properties
done
runuser -u kafka -- kafka-storage format --cluster-id=AAAAAAAAAAAAAAAAAAAAAg --config /etc/kafka/server.properties >/dev/null
rm /usr/bin/java /etc/systemd/system/kafka.service
echo "$home" >/root/java-home
systemctl daemon-reload
systemctl enable --quiet --now confluent-$unit
