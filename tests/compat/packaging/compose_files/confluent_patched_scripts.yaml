# Before version 7.4, KRaft needed a script that edits the image's own scripts.
services:
  events:
    image: confluentinc/cp-kafka
    configs: [{source: patch, target: /tmp/patch.sh, mode: 0755}]
    command: bash -c '/tmp/patch.sh && exec /etc/confluent/docker/run'
    environment:
      KAFKA_CLUSTER_ID: AAECAwQFBgcICQoLDA0ODw
      KAFKA_BROKER_ID: 1
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@events:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://events:9092,CONTROLLER://events:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://events:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
configs:
  patch:
    content: |
      #!/bin/sh -e
      cd /etc/confluent/docker
      sed -i /ZOOKEEPER/d configure
      sed -i /zk-ready/d ensure
      echo "kafka-storage format -c /etc/kafka/kafka.properties -t $$KAFKA_CLUSTER_ID" >>ensure
x-expect: {bootstrap: "events:9092"}
