# kafka-topics.sh is the health check, and a job creates configured topics.
services:
  events:
    image: apache/kafka
    volumes: ["data:/var/lib/kafka/data"]
    environment:
      CLUSTER_ID: AAECAwQFBgcICQoLDA0ODw
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@events:7003
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_LISTENERS: INSIDE://:7001,OUTSIDE://:7002,CONTROLLER://:7003
      KAFKA_ADVERTISED_LISTENERS: INSIDE://events:7001,OUTSIDE://laptop.invalid:7002
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
    healthcheck:
      test: [CMD-SHELL, "/opt/kafka/bin/kafka-topics.sh --bootstrap-server 127.0.0.1:7001 --list >/dev/null 2>&1"]
  topics:
    image: apache/kafka
    depends_on: {events: {condition: service_healthy}}
    command:
      - /bin/bash
      - -ec
      - |
        /opt/kafka/bin/kafka-topics.sh --bootstrap-server events:7001 --create --if-not-exists --topic shop.clicks.v1 \
          --partitions 3 --replication-factor 1 --config cleanup.policy=delete --config retention.ms=2592000000
x-expect: {bootstrap: "events:7001", jobs: [topics], topics: [shop.clicks.v1]}
