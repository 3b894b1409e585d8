apiVersion: v2
name: moldau
description: A cluster of Moldau, a streaming broker that speaks Apache Kafka's protocol
type: application
version: 0.6.0
appVersion: 0.6.0
