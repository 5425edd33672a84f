#!/bin/sh
# Runs a class of Kafka. The options fit a command that runs for a second; the unit sets others for the broker. Java is not to look for limits of
# memory in control groups: it fails if the command came into the host from outside (`lab exec`).
# shellcheck disable=SC2086
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" -XX:-UseContainerSupport ${KAFKA_HEAP_OPTS:--Xmx128m} ${KAFKA_JVM_PERFORMANCE_OPTS:--XX:+UseSerialGC -XX:TieredStopAtLevel=1} \
    -Dlog4j2.configurationFile=/opt/kafka/config/log4j2.properties -Dlab.level="${KAFKA_LOG_LEVEL:-error}" -cp '/opt/kafka/libs/*' "$@"
