# Kafka: brokers that replicate their partitions.
# Guide: https://kafka.apache.org/documentation/#basic_ops_restarting (the next broker once no partition lacks a replica)
quorate_guards:
  kafka:
    unit: kafka.service
    ask: >-
      {{ kafka_home | default('/opt/kafka') }}/bin/kafka-topics.sh
      --bootstrap-server {{ kafka_bootstrap_server | default('localhost:9092') }} --describe --under-replicated-partitions
    ask_timeout: 60
    healthy: answer.rc == 0
    may_stop: answer.stdout == ''
    members: >-
      {{ kafka_home | default('/opt/kafka') }}/bin/kafka-broker-api-versions.sh
      --bootstrap-server {{ kafka_bootstrap_server | default('localhost:9092') }} | sed -n 's/ (id: .*//p'
