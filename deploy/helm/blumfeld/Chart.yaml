apiVersion: v2
name: blumfeld
description: A cluster for Kafka clients, with Schema Registry, Connect, REST proxy, MQTT, SQL, ksqlDB, an Iceberg catalog and a web console
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0"
keywords: [kafka, streaming]
