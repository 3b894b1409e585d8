# Three nodes, each broker and controller. Build the image first (docker build -t moldau -f packaging/Containerfile .), then:
#   docker compose -f packaging/compose.yaml up --wait
# Clients on this machine use localhost:19092, :29092 and :39092; other containers use moldau-1:9092 and so on.
# For a schema registry on localhost:18081, :28081 and :38081, first export KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER=HOST://:8081.
name: moldau

x-node: &node
  image: moldau
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 3m
  healthcheck:
    test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9404/ready"]
    interval: 2s
    start_period: 1m

# There is no CLUSTER_ID: the nodes agree on one, and a node that has lost its volume cannot begin a second cluster.
x-environment: &environment
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,HOST://:9094
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@moldau-1:9093,2@moldau-2:9093,3@moldau-3:9093
  KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER:  # from your shell; off if it is not set there

services:
  moldau-1:
    <<: *node
    hostname: moldau-1
    ports: ["127.0.0.1:19092:9094", "127.0.0.1:18081:8081"]
    volumes: ["data-1:/var/lib/kafka/data"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "1"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://moldau-1:9092,HOST://localhost:19092
  moldau-2:
    <<: *node
    hostname: moldau-2
    ports: ["127.0.0.1:29092:9094", "127.0.0.1:28081:8081"]
    volumes: ["data-2:/var/lib/kafka/data"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "2"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://moldau-2:9092,HOST://localhost:29092
  moldau-3:
    <<: *node
    hostname: moldau-3
    ports: ["127.0.0.1:39092:9094", "127.0.0.1:38081:8081"]
    volumes: ["data-3:/var/lib/kafka/data"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "3"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://moldau-3:9092,HOST://localhost:39092

volumes:
  data-1:
  data-2:
  data-3:
