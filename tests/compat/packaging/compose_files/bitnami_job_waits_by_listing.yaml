# The job starts with the broker, and relies on the tool's wait. The broker advertises its host name.
services:
  topics:
    image: bitnami/kafka
    entrypoint: [/bin/sh, -ec]
    command: |
      "
      kafka-topics.sh --bootstrap-server events:9092 --list
      kafka-topics.sh --bootstrap-server events:9092 --create --if-not-exists --topic orders --replication-factor 1 --partitions 2
      "
  events:
    image: bitnami/kafka
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@events:9093
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
    healthcheck:
      test: [CMD-SHELL, "kafka-topics.sh --bootstrap-server events:9092 --describe"]
x-expect: {bootstrap: "events:9092", jobs: [topics], topics: [orders]}
