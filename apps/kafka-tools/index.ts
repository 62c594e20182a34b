// Kafka's tools that work on a running cluster or on its files. A tool's module is loaded only when the tool is called.
import type { CommandRow } from "@blumfeld/terminal/command-row";
import { schemaKinds } from "./base/schema-kinds.ts";

export const clientTools: readonly CommandRow[] = [
  {
    name: "kafka-topics",
    summary: "create, delete, describe, or change a topic",
    load: async (io) => (await import("./commands/kafka-topics.ts")).createKafkaTopicsCommand(io),
  },
  {
    name: "kafka-configs",
    summary: "change the settings of topics, brokers, users, clients, ips and groups",
    load: async (io) => (await import("./commands/kafka-configs.ts")).createKafkaConfigsCommand(io),
  },
  {
    name: "kafka-acls",
    summary: "manage ACLs",
    load: async (io) => (await import("./commands/kafka-acls.ts")).createKafkaAclsCommand(io),
  },
  {
    name: "kafka-delegation-tokens",
    summary: "create, renew, expire and describe delegation tokens",
    load: async (io) => (await import("./commands/kafka-delegation-tokens.ts")).createKafkaDelegationTokensCommand(io),
  },
  {
    name: "kafka-console-producer",
    summary: "send lines of standard input to a topic",
    load: async (io) => (await import("./commands/kafka-console-producer.ts")).createKafkaConsoleProducerCommand(io),
  },
  {
    name: "kafka-console-consumer",
    summary: "print records of topics",
    load: async (io) => (await import("./commands/kafka-console-consumer.ts")).createKafkaConsoleConsumerCommand(io),
  },
  ...schemaKinds.flatMap((kind): CommandRow[] => [
    {
      name: `kafka-${kind.tool}-console-producer`,
      summary: `send lines of JSON to a topic as ${kind.label}`,
      load: async (io) =>
        (await import("./commands/kafka-console-producer.ts")).createKafkaConsoleProducerCommand(io, kind),
    },
    {
      name: `kafka-${kind.tool}-console-consumer`,
      summary: `print ${kind.label} records as JSON`,
      load: async (io) =>
        (await import("./commands/kafka-console-consumer.ts")).createKafkaConsoleConsumerCommand(io, kind),
    },
  ]),
  {
    name: "kafka-console-share-consumer",
    summary: "print records read through a share group",
    load: async (io) =>
      (await import("./commands/kafka-console-share-consumer.ts")).createKafkaConsoleShareConsumerCommand(io),
  },
  {
    name: "kafka-consumer-groups",
    summary: "list, describe, delete consumer groups, reset their offsets",
    load: async (io) => (await import("./commands/kafka-consumer-groups.ts")).createKafkaConsumerGroupsCommand(io),
  },
  {
    name: "kafka-groups",
    summary: "list groups of all types",
    load: async (io) => (await import("./commands/kafka-groups.ts")).createKafkaGroupsCommand(io),
  },
  {
    name: "kafka-get-offsets",
    summary: "show the first and last offsets of partitions",
    load: async (io) => (await import("./commands/kafka-get-offsets.ts")).createKafkaGetOffsetsCommand(io),
  },
  {
    name: "kafka-delete-records",
    summary: "delete records below given offsets",
    load: async (io) => (await import("./commands/kafka-delete-records.ts")).createKafkaDeleteRecordsCommand(io),
  },
  {
    name: "kafka-log-dirs",
    summary: "show log directories and their contents",
    load: async (io) => (await import("./commands/kafka-log-dirs.ts")).createKafkaLogDirsCommand(io),
  },
  {
    name: "kafka-transactions",
    summary: "show transactions and producers; abort hanging transactions",
    load: async (io) => (await import("./commands/kafka-transactions.ts")).createKafkaTransactionsCommand(io),
  },
  {
    name: "kafka-reassign-partitions",
    summary: "move replicas between brokers",
    load: async (io) =>
      (await import("./commands/kafka-reassign-partitions.ts")).createKafkaReassignPartitionsCommand(io),
  },
  {
    name: "kafka-replica-verification",
    summary: "check whether all replicas of partitions have the same data",
    load: async (io) =>
      (await import("./commands/kafka-replica-verification.ts")).createKafkaReplicaVerificationCommand(io),
  },
  {
    name: "kafka-leader-election",
    summary: "run preferred and unclean leader elections",
    load: async (io) => (await import("./commands/kafka-leader-election.ts")).createKafkaLeaderElectionCommand(io),
  },
  {
    name: "kafka-features",
    summary: "show and change the cluster's feature levels",
    load: async (io) => (await import("./commands/kafka-features.ts")).createKafkaFeaturesCommand(io),
  },
  {
    name: "kafka-metadata-quorum",
    summary: "describe and change the controllers' quorum",
    load: async (io) => (await import("./commands/kafka-metadata-quorum.ts")).createKafkaMetadataQuorumCommand(io),
  },
  {
    name: "kafka-metadata-shell",
    summary: "browse a cluster's metadata",
    load: async (io) => (await import("./commands/kafka-metadata-shell.ts")).createKafkaMetadataShellCommand(io),
  },
  {
    name: "kafka-cluster",
    summary: "show the cluster's id and endpoints",
    load: async (io) => (await import("./commands/kafka-cluster.ts")).createKafkaClusterCommand(io),
  },
  {
    name: "kafka-broker-api-versions",
    summary: "show the API versions that each broker supports",
    load: async (io) =>
      (await import("./commands/kafka-broker-api-versions.ts")).createKafkaBrokerApiVersionsCommand(io),
  },
  {
    name: "kafka-client-metrics",
    summary: "manage the metrics that clients send to brokers",
    load: async (io) => (await import("./commands/kafka-client-metrics.ts")).createKafkaClientMetricsCommand(io),
  },
  {
    name: "kafka-share-groups",
    summary: "list, describe, reset and delete share groups",
    load: async (io) => (await import("./commands/kafka-share-groups.ts")).createKafkaShareGroupsCommand(io),
  },
  {
    name: "kafka-streams-groups",
    summary: "list, describe, reset and delete streams groups",
    load: async (io) => (await import("./commands/kafka-streams-groups.ts")).createKafkaStreamsGroupsCommand(io),
  },
  {
    name: "kafka-streams-application-reset",
    summary: "reset a Kafka Streams application",
    load: async (io) =>
      (await import("./commands/kafka-streams-application-reset.ts")).createKafkaStreamsApplicationResetCommand(io),
  },
  {
    name: "kafka-dump-log",
    summary: "print segments, snapshots and indexes",
    load: async (io) => (await import("./commands/kafka-dump-log.ts")).createKafkaDumpLogCommand(io),
  },
  {
    name: "kafka-producer-perf-test",
    summary: "measure how fast records are produced",
    load: async (io) => (await import("./commands/kafka-producer-perf-test.ts")).createKafkaProducerPerfTestCommand(io),
  },
  {
    name: "kafka-consumer-perf-test",
    summary: "measure how fast records are consumed",
    load: async (io) => (await import("./commands/kafka-consumer-perf-test.ts")).createKafkaConsumerPerfTestCommand(io),
  },
  {
    name: "kafka-share-consumer-perf-test",
    summary: "measure how fast a share group consumes",
    load: async (io) =>
      (await import("./commands/kafka-share-consumer-perf-test.ts")).createKafkaShareConsumerPerfTestCommand(io),
  },
  {
    name: "kafka-e2e-latency",
    summary: "measure the time from producer to consumer",
    load: async (io) => (await import("./commands/kafka-e2e-latency.ts")).createKafkaE2eLatencyCommand(io),
  },
  {
    name: "kafka-verifiable-producer",
    summary: "produce numbers, and print events as JSON",
    load: async (io) =>
      (await import("./commands/kafka-verifiable-producer.ts")).createKafkaVerifiableProducerCommand(io),
  },
  {
    name: "kafka-verifiable-consumer",
    summary: "consume, and print events as JSON",
    load: async (io) =>
      (await import("./commands/kafka-verifiable-consumer.ts")).createKafkaVerifiableConsumerCommand(io),
  },
  {
    name: "kafka-verifiable-share-consumer",
    summary: "consume through a share group, and print events as JSON",
    load: async (io) =>
      (await import("./commands/kafka-verifiable-share-consumer.ts")).createKafkaVerifiableShareConsumerCommand(io),
  },
];
