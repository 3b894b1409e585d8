# The job's entry point is the tool itself, and its topic needs all three brokers.
x-shared: &shared
  CLUSTER_ID: AAECAwQFBgcICQoLDA0ODw
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@one:9093,2@two:9093,3@three:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: APPS
  KAFKA_LISTENERS: APPS://:9092,CONTROLLER://:9093,LAPTOP://:8000
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: APPS:PLAINTEXT,CONTROLLER:PLAINTEXT,LAPTOP:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_HEAP_OPTS: -Xmx300m
x-node: &node
  image: apache/kafka
  healthcheck:
    test: [CMD-SHELL, "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092 >/dev/null 2>&1"]
services:
  one:
    <<: *node
    environment: {<<: *shared, KAFKA_NODE_ID: 1, KAFKA_ADVERTISED_LISTENERS: "APPS://one:9092,LAPTOP://127.0.0.1:8001"}
  two:
    <<: *node
    environment: {<<: *shared, KAFKA_NODE_ID: 2, KAFKA_ADVERTISED_LISTENERS: "APPS://two:9092,LAPTOP://127.0.0.1:8002"}
  three:
    <<: *node
    environment: {<<: *shared, KAFKA_NODE_ID: 3, KAFKA_ADVERTISED_LISTENERS: "APPS://three:9092,LAPTOP://127.0.0.1:8003"}
  topics:
    image: apache/kafka
    depends_on: {one: &healthy {condition: service_healthy}, two: *healthy, three: *healthy}
    entrypoint: [/opt/kafka/bin/kafka-topics.sh]
    command: [--bootstrap-server, "one:9092", --create, --topic, orders, --partitions, "12", --replication-factor, "3", --config, min.insync.replicas=2]
x-expect: {bootstrap: "one:9092", jobs: [topics], topics: [orders]}
