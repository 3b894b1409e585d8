# No configuration at all, and a health check that needs no Kafka tool.
services:
  events:
    image: apache/kafka-native
    healthcheck:
      test: [CMD, nc, -z, localhost, "9092"]
x-expect: {bootstrap: "localhost:9092"}
