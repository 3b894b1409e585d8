# Kafka ignores a variable that is no key, and takes a cluster id that is no UUID.
services:
  events:
    image: confluentinc/cp-kafka
    volumes: ["data:/var/lib/kafka/data"]
    environment:
      CLUSTER_ID: the-cluster-of-the-shop==
      KAFKA_KRAFT_MODE: "true"
      ALLOW_PLAINTEXT_LISTENER: "yes"
      KAFKA_BROKER_ID: 1
      KAFKA_PROCESS_ROLES: controller,broker
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
x-expect: {bootstrap: "localhost:9092"}
