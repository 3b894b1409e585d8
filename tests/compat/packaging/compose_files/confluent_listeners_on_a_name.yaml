# The listeners bind to the service's name, and the health check finds the tool on the PATH.
services:
  events:
    image: confluentinc/cp-kafka
    environment:
      CLUSTER_ID: AAECAwQFBgcICQoLDA0ODw
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@events:7003
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_LISTENERS: PLAINTEXT://events:7001,CONTROLLER://events:7003,PLAINTEXT_HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://events:7001,PLAINTEXT_HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
      KAFKA_JMX_PORT: 7004
      KAFKA_JMX_HOSTNAME: localhost
    healthcheck:
      test: [CMD, kafka-broker-api-versions, --bootstrap-server, "localhost:9092"]
x-expect: {bootstrap: "events:7001"}
