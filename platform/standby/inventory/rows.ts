// The inventory: every kind of stored state, and what becomes of it in a backup or a standby. Backup, restore, standby
// and drill walk the rows' `kinds` in this order, and docs/reference/stored-state.md gets its tables from here.
import { aclKind } from "./acl-kind.ts";
import { balancerKind } from "./balancer-kind.ts";
import type { ItemKind } from "./kind.ts";
import { offsetsKind } from "./offsets-kind.ts";
import { quotaKind } from "./quota-kind.ts";
import { clientMetricsKind, clusterSettingsKind, groupSettingsKind, tieringKind } from "./setting-kinds.ts";
import { userKind } from "./user-kind.ts";

/** The texts are Markdown. In `topics` and `files`, `*` stands for any text, and `DATA` for the data directory. */
export interface InventoryRow {
  readonly data: string;
  readonly where: string;
  readonly format: string;
  /** "local": it belongs to one cluster or machine. */
  readonly fate: "copied" | "rebuilt" | "local";
  /** How it is copied or rebuilt, or why it is local. */
  readonly how: string;
  readonly kinds?: readonly ItemKind[];
  readonly topics?: readonly string[];
  readonly files?: readonly string[];
  /** Types of metadata records. */
  readonly records?: readonly string[];
}

const kafka = "Apache Kafka 4.4's";
const own = "Blumfeld's";
const store = "Blumfeld's state store";
const asTopics = "like any topic";

const recordTypes = (names: string): string[] => names.split(" ").map((name) => `${name}Record`);

export const inventory: readonly InventoryRow[] = [
  {
    data: "ACLs, roles and teams",
    where: "the metadata log",
    format: kafka,
    fate: "copied",
    how: "unless `--no-acls` is given",
    kinds: [aclKind],
    records: recordTypes("AccessControlEntry RemoveAccessControlEntry"),
  },
  {
    data: "users' password hashes",
    where: "the metadata log",
    format: kafka,
    fate: "copied",
    how: "as [keys](#hashes-and-keys)",
    kinds: [userKind],
    records: recordTypes("UserScramCredential RemoveUserScramCredential"),
  },
  {
    data: "quotas, also those of teams",
    where: "the metadata log",
    format: kafka,
    fate: "copied",
    how: "one by one",
    kinds: [quotaKind],
    records: recordTypes("ClientQuota"),
  },
  {
    data: "the dynamic settings of groups, client metrics and the cluster",
    where: "the metadata log",
    format: kafka,
    fate: "copied",
    how: "one by one, except those of single brokers, listeners, threads, plug-ins and throttles, and the cluster's role",
    kinds: [groupSettingsKind, clientMetricsKind, clusterSettingsKind],
    records: recordTypes("Config"),
  },
  {
    data: "topics, their records and settings, and which topics they are copies of",
    where: "the broker's data directories",
    format: kafka,
    fate: "copied",
    how: "with their offsets; with their tiering if the other cluster has tiered storage",
    kinds: [tieringKind],
    files: ["DATA/*/*.log"],
    records: recordTypes("Topic RemoveTopic Partition"),
  },
  {
    data: "the columns, keys and formats of [live tables](../sql/live-tables.md)",
    where: "the topic settings `blumfeld.table` and `blumfeld.table.read.as`",
    format: own,
    fate: "copied",
    how: "with their topics",
  },
  {
    data: "when [partitions were added](../run/partitions.md) to a topic, and the [project](../apps/projects.md) that has made it",
    where: "the topic settings `blumfeld.growth` and `blumfeld.project`",
    format: own,
    fate: "copied",
    how: "with their topics",
  },
  {
    data: "groups' offsets and queues' acknowledgements",
    where: "`__consumer_offsets`, `__share_group_state`",
    format: kafka,
    fate: "copied",
    how: "with the records that they belong to",
    kinds: [offsetsKind],
    topics: ["__consumer_offsets", "__share_group_state"],
  },
  {
    data: "the balancer's settings",
    where: "`_balancer`",
    format: own,
    fate: "copied",
    how: "one by one; its drains and moves belong to one cluster",
    kinds: [balancerKind],
    topics: ["_balancer"],
  },
  {
    data: "[secrets](../run/secrets.md)",
    where: "`_secrets`",
    format: own,
    fate: "copied",
    how: asTopics,
    topics: ["_secrets"],
  },
  {
    data: "the secrets' keys",
    where: "the file in `blumfeld.secrets.key.file`",
    format: "base64",
    fate: "copied",
    how: "as [keys](#hashes-and-keys)",
    files: ["DATA-services/*/secrets.key", "DATA-secure/secrets.key"],
  },
  {
    data: "the certificate authority and the login files of `--secure`",
    where: "`DATA-secure`",
    format: "PEM, properties",
    fate: "copied",
    how: "as [keys](#hashes-and-keys)",
    files: ["DATA-secure/ca*.pem", "DATA-secure/admin.*", "DATA-secure/app.*", "DATA-secure/serve-lake-files"],
  },
  {
    data: "schemas, their settings and modes, and data keys",
    where: "`_schemas`, `_dek_registry_keys`",
    format: "Confluent Schema Registry's",
    fate: "copied",
    how: asTopics,
    topics: ["_schemas", "_dek_registry_keys"],
  },
  {
    data: "connectors, their owners, offsets, statuses and [notices](notices.md)",
    where: "`connect-configs`, `connect-offsets`, `connect-status`, `NAME-blumfeld-offsets`",
    format: "Kafka Connect's; its workers skip the keys that begin with `blumfeld-`",
    fate: "copied",
    how: asTopics,
    topics: ["connect-configs", "connect-offsets", "connect-status", "*-blumfeld-offsets"],
  },
  {
    data: "the positions of `blum mirror`",
    where: "`mm2-offsets.SOURCE.internal` and other topics at the target",
    format: "MirrorMaker 2's",
    fate: "copied",
    how: asTopics,
    topics: ["mm2-*.internal", "*.checkpoints.internal", "heartbeats"],
  },
  {
    data: "the progress of [`blum topic repartition`](../run/partitions.md#repartition)",
    where: "`TARGET.repartitioning`",
    format: own,
    fate: "copied",
    how: asTopics,
    topics: ["*.repartitioning"],
  },
  {
    data: "the catalog's namespaces, its views, its names of tables, and the key with which it signs readers' keys",
    where: "`_catalog`",
    format: own,
    fate: "copied",
    how: asTopics,
    topics: ["_catalog"],
  },
  {
    data: "lake tables, with their writers' offsets and marks",
    where: "the catalog's `warehouse`",
    format: "Apache Iceberg's, version 2",
    fate: "copied",
    how: "if the warehouse is a local folder; a bucket stays where it is ([lake](../data/lake.md))",
    topics: ["__lake_files"],
    files: ["DATA-services/*/lake/*"],
  },
  {
    data: "MQTT sessions, messages and retained messages",
    where: "`_mqtt_sessions`, `mqtt-messages`, `_mqtt_retained`",
    format: own,
    fate: "copied",
    how: asTopics,
    topics: ["_mqtt_sessions", "mqtt-messages", "_mqtt_retained"],
  },
  {
    data: "ksqlDB's statements and notices",
    where: "`_confluent-ksql-ID_blumfeld_commands` and `\u2026_notices`",
    format: "Blumfeld's; [`blum ksql import`](../sql/ksql/moving.md) reads ksqlDB's",
    fate: "copied",
    how: asTopics,
    topics: ["_confluent-ksql-*_blumfeld_commands", "_confluent-ksql-*_blumfeld_notices"],
  },
  {
    data: "the state and offsets of Streams applications, ksqlDB's queries and workers with retries",
    where: "changelog and repartition topics, `APPLICATION-blumfeld-offsets-changelog`, `GROUP-blumfeld-redelivery`",
    format: own,
    fate: "copied",
    how: asTopics,
    topics: ["*-changelog", "*-repartition", "*-blumfeld-redelivery"],
  },
  {
    data: "SQL jobs: their statements, checkpoints and notices",
    where: "topics that begin with `_sql_`",
    format: own,
    fate: "copied",
    how: "like any topic; checkpoints in a bucket or a shared folder stay where they are",
    topics: ["_sql_*"],
  },
  {
    data: "the audit log, and ksqlDB's processing log",
    where: "`audit-log`, `default_ksql_processing_log`",
    format: "JSON",
    fate: "copied",
    how: asTopics,
    topics: ["audit-log", "*ksql_processing_log"],
  },
  {
    data: "indexes, producer state and checkpoints of logs",
    where: "the broker's data directories",
    format: kafka,
    fate: "rebuilt",
    how: "from the records",
    files: ["DATA/*/*index", "DATA/*/*.snapshot", "DATA/*checkpoint", "DATA/*/partition.metadata"],
  },
  {
    data: "tiered segments",
    where: "the bucket, `__remote_log_metadata`",
    format: kafka,
    fate: "rebuilt",
    how: "from the copied records, in the other cluster's bucket",
    topics: ["__remote_log_metadata"],
    files: ["DATA/remote-log-index-cache/*"],
  },
  {
    data: "the stores of Streams, ksqlDB and SQL jobs",
    where: "`stateDirectory`, `ksql.streams.state.dir`, the gateway's `state.dir`",
    format: store,
    fate: "rebuilt",
    how: "from changelog topics and checkpoints",
    files: ["DATA-services/*/ksql/*", "DATA-services/*/sql/*"],
  },
  {
    data: "the key indexes of upsert tables",
    where: "the sink's `iceberg.tables.index-dir`",
    format: store,
    fate: "rebuilt",
    how: "from the table",
  },
  {
    data: "the broker's certificate of `--secure`",
    where: "`DATA-secure/broker.pem`",
    format: "PEM",
    fate: "rebuilt",
    how: "at each start",
    files: ["DATA-secure/broker.pem"],
  },
  {
    data: "[reserved space](../limits/durability.md#full-disks), locks, the directory's last path, and the services' last ports and paths",
    where: "`disk-reserve` and others in a data directory, `DATA-services`",
    format: "Blumfeld's; Apache Kafka ignores them",
    fate: "rebuilt",
    how: "at each start",
    files: [
      "DATA/disk-reserve",
      "DATA/cluster-path",
      "DATA*.lock",
      "DATA*/.gitignore",
      "DATA-services/*/*.port",
      "DATA-services/*/paths",
    ],
  },
  {
    data: "delegation tokens and their key",
    where: "the metadata log, `DATA-secure/token.key`",
    format: kafka,
    fate: "local",
    how: "the services request new ones for the owners of connectors and jobs; backup and drill name those of users",
    files: ["DATA-secure/token.key"],
    records: recordTypes("DelegationToken RemoveDelegationToken"),
  },
  {
    data: "open transactions and producer ids",
    where: "`__transaction_state`, the metadata log",
    format: kafka,
    fate: "local",
    how: "a copy aborts open transactions, and hands out higher ids",
    topics: ["__transaction_state"],
    records: recordTypes("ProducerIds"),
  },
  {
    data: "brokers, also those of [`--cores`](../run/growing.md#a-broker-for-each-core), and the places of replicas",
    where: "the metadata log, `meta.properties`, `DIR-core-N`",
    format: kafka,
    fate: "local",
    how: "another cluster has other machines",
    files: [
      "DATA/meta.properties",
      "DATA/.kafka_cleanshutdown",
      "DATA/log-inventory",
      "DATA/*-checkpoint.sealed",
      "DATA/node-*/server.properties",
      "DATA/node-*/last-path",
      "DATA/node-1/balanced",
    ],
    records: recordTypes(
      "RegisterBroker UnregisterBroker FenceBroker UnfenceBroker BrokerRegistrationChange PartitionChange ClearElr",
    ),
  },
  {
    data: "controllers, their quorum and feature levels",
    where: "the metadata log",
    format: kafka,
    fate: "local",
    how: "they depend on a cluster's machines and release",
    topics: ["__cluster_metadata"],
    files: ["DATA/__cluster_metadata-0/quorum-state", "DATA/__cluster_metadata-0/quorum-committed"],
    records: recordTypes(
      "RegisterController UnregisterController FeatureLevel NoOp ZkMigrationState BeginTransaction EndTransaction AbortTransaction",
    ),
  },
  {
    data: "what a node knows about [damage](../run/damage.md), and the old bytes of repaired metadata",
    where:
      "`log-inventory`, `scrub-checkpoint` and `*.sealed` in a data directory; `*.damage.deleted`, `*.removals.deleted`, `quorum-committed` and `*.damaged` in its folders",
    format: "Blumfeld's; Apache Kafka ignores or removes them",
    fate: "local",
    how: "they describe one disk",
    files: [
      "DATA/log-inventory",
      "DATA/scrub-checkpoint",
      "DATA/*.sealed",
      "DATA/*/*.damage.deleted",
      "DATA/*/*.removals.deleted",
      "DATA/*/*.damaged",
    ],
  },
  {
    data: "[who owns the bucket](../run/tiered-storage.md#a-bucket-has-one-owner)",
    where: "`owners/` in the bucket, and `bucket-owner.json` in the data directories",
    format: "Blumfeld's; Apache Kafka ignores both",
    fate: "local",
    how: "a copy must not change its original's bucket",
    files: ["DATA/bucket-owner.json"],
  },
  {
    data: "the status, notices, promotions and journals of standbys and backups",
    where: "`_standby`, `__standby_cut_ID`",
    format: own,
    fate: "local",
    how: "they describe the cluster's own copies",
    topics: ["_standby", "__standby_cut_*"],
  },
  {
    data: "SQL savepoints",
    where: "`execution.checkpointing.savepoint-dir`",
    format: store,
    fate: "local",
    how: "they are in a place that you have chosen, and no running job needs them",
  },
  {
    data: "the offsets and notices of a standalone Connect worker",
    where: "`OFFSETS_FILE`, `OFFSETS_FILE.notices`",
    format: own,
    fate: "local",
    how: "the cluster does not know these files, so back them up with the worker's machine",
  },
];

export const itemKinds: readonly ItemKind[] = inventory.flatMap(({ kinds = [] }) => kinds);
