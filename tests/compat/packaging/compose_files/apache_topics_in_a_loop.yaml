# kafka-broker-api-versions.sh is the health check. The job filters the tool's output in a pipeline that must not fail.
services:
  events:
    image: apache/kafka
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@events:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: APPS
      KAFKA_LISTENERS: LAPTOP://:9092,APPS://:9094,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: LAPTOP://localhost:9092,APPS://events:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: LAPTOP:PLAINTEXT,APPS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
    healthcheck:
      test: [CMD, /opt/kafka/bin/kafka-broker-api-versions.sh, --bootstrap-server, "localhost:9092"]
  topics:
    image: apache/kafka
    depends_on: {events: {condition: service_healthy}}
    environment: {NAMES: orders refunds orders}
    entrypoint: [/bin/bash, -ec]
    command:
      - |
        set -o pipefail
        for name in $$NAMES; do
          /opt/kafka/bin/kafka-topics.sh --bootstrap-server events:9094 --create --if-not-exists --topic test.$$name --partitions 2 | sed /WARNING/d
        done
x-expect: {bootstrap: "events:9094", jobs: [topics], topics: [test.orders, test.refunds]}
