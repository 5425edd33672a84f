# Four servers, each set up in another way, in the unit of Confluent's packages. The whitelist lacks `srvr`.
number=$(hostname | tr -dc 0-9)
systemctl stop zookeeper
rm /etc/init.d/zookeeper
file=/etc/zookeeper/conf/zoo.cfg
sed -i '/^clientPort/d; s/^4lw.*/4lw.commands.whitelist=stat, ruok, conf, isro/; s/^server.2=.*/&;10.78.0.12:2182/; s/^server.4=.*/&:observer/' $file
case $number in
1) printf 'clientPortAddress = 10.78.0.11\r\nclientPort = 2181\r\n' ;;
3)
    openssl pkcs12 -export -in /etc/lab.pem -passout 'pass:of the store' >/etc/lab.p12
    printf '%s\n' secureClientPort=2281 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory \
        ssl.keyStore.location=/etc/lab.p12 'ssl.keyStore.password=of the store' ssl.trustStore.location=/etc/lab.pem
    ;;
4) printf '%s\n' peerType=observer clientPort=2181 ;;
esac >>$file
cat >/etc/systemd/system/confluent-zookeeper.service <<END
[Service]
User=zookeeper
ExecStart=/usr/bin/java -Xmx128m -cp /usr/share/java/zookeeper.jar$(printf ':%s' /usr/share/java/netty-*[a-z].jar) org.apache.zookeeper.server.quorum.QuorumPeerMain $file
SuccessExitStatus=143
END
systemctl daemon-reload
systemctl start confluent-zookeeper
