# An authorizer that admits everyone, levels for Kafka's loggers, and an advertised name that resolves only on a laptop.
services:
  events:
    image: confluentinc/cp-kafka
    environment:
      CLUSTER_ID: AAECAwQFBgcICQoLDA0ODw
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@events:7004
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: APPS
      KAFKA_LISTENERS: APPS://0.0.0.0:7001,LAPTOP://0.0.0.0:7002,OTHERS://0.0.0.0:7003,CONTROLLER://0.0.0.0:7004
      KAFKA_ADVERTISED_LISTENERS: APPS://events:7001,LAPTOP://127.0.0.1:7002,OTHERS://laptop.invalid:7003
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: APPS:PLAINTEXT,LAPTOP:PLAINTEXT,OTHERS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG4J_LOGGERS: kafka.controller=INFO,kafka.producer.async.DefaultEventHandler=INFO,state.change.logger=INFO
      KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true"
x-expect: {bootstrap: "events:7001"}
