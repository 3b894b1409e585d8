# The file replaces the image's own, and the command formats and starts the node with Kafka's scripts.
services:
  events:
    image: apache/kafka
    working_dir: /opt/kafka
    configs: [{source: node, target: /opt/kafka/config/kraft/server.properties}]
    command:
      - sh
      - -c
      - >-
        bin/kafka-storage.sh format -t $$(bin/kafka-storage.sh random-uuid) -c config/kraft/server.properties &&
        exec bin/kafka-server-start.sh config/kraft/server.properties --override offsets.topic.replication.factor=1
    healthcheck:
      test: /opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server :7001 || exit 1
configs:
  node:
    content: |
      process.roles=broker,controller
      node.id=4
      controller.quorum.voters=4@events:7002
      controller.listener.names=CONTROLLER
      listeners=PLAINTEXT://:7001,CONTROLLER://:7002
      advertised.listeners=PLAINTEXT://events:7001
      log.dirs=records
x-expect: {bootstrap: "events:7001"}
