// `kafka-topics`: creates, deletes, describes, alters and lists topics.

import type { Admin, ConfigEntry, OngoingReassignment, PartitionDescription, TopicDescription } from "@blumfeld/client";
import { noteGrowths } from "@blumfeld/operations/partitions/growth";
import { collect, parsePlainPairs, parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, required, topicPattern, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface TopicsFlags extends KafkaToolFlags {
  readonly topic?: string;
  readonly topicId?: string;
  readonly partitions?: string;
  readonly replicationFactor?: string;
  readonly replicaAssignment?: string;
  readonly config: readonly string[];
  readonly deleteConfig?: string;
  readonly ifExists?: boolean;
  readonly ifNotExists?: boolean;
  readonly excludeInternal?: boolean;
  readonly topicsWithOverrides?: boolean;
  readonly underReplicatedPartitions?: boolean;
  readonly unavailablePartitions?: boolean;
  readonly underMinIsrPartitions?: boolean;
  readonly atMinIsrPartitions?: boolean;
}

const actions = ["list", "describe", "create", "alter", "delete"] as const;

export function createKafkaTopicsCommand(io: CliIo): Command {
  return kafkaTool("kafka-topics", "Create, delete, describe, or change a topic.")
    .option("--list", "list all topics")
    .option("--describe", "show partitions, replicas and settings")
    .option("--create", "create a topic")
    .option("--alter", "add partitions")
    .option("--delete", "delete topics")
    .option("--topic <topic>", "the topic's name; a regular expression except with --create")
    .option("--topic-id <id>", "the id of a topic to describe")
    .option("--partitions <count>", "the number of partitions")
    .option("--replication-factor <count>", "the number of replicas of each partition")
    .option("--replica-assignment <brokers>", "broker ids: separate replicas by a colon and partitions by a comma")
    .option("--config <name=value>", "a setting of the new topic; may be repeated", collect, [])
    .option("--delete-config <name>", "accepted; has no effect: kafka-configs deletes settings")
    .option("--if-exists", "succeed if the topic does not exist")
    .option("--if-not-exists", "succeed if the topic already exists")
    .option("--exclude-internal", "exclude internal topics")
    .option("--topics-with-overrides", "only topics with settings that differ from the defaults")
    .option("--under-replicated-partitions", "only partitions with replicas that are not in sync")
    .option("--unavailable-partitions", "only partitions without a leader")
    .option("--under-min-isr-partitions", "only partitions with fewer in-sync replicas than min.insync.replicas")
    .option("--at-min-isr-partitions", "only partitions with exactly min.insync.replicas in-sync replicas")
    .option("--partition-size-limit-per-response <count>", "accepted; has no effect")
    .action((flags: TopicsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: TopicsFlags): Promise<void> {
  const action = actionOf({ ...flags }, actions);
  if (flags.deleteConfig !== undefined)
    io.error(
      "--delete-config changes nothing: kafka-configs --alter --delete-config does what it did before Kafka 4.0\n",
    );
  await withAdmin(io, flags, async (admin) => {
    if (action === "create") return create(io, admin, flags);
    const names = await topicNames(admin, flags);
    if (action === "list") return io.out(names.map((name) => `${name}\n`).join(""));
    if (names.length === 0 && flags.topic !== undefined && flags.ifExists !== true)
      throw new CliFailure(`Topic '${flags.topic}' does not exist as expected`);
    if (action === "describe") return describe(io, admin, names, flags);
    if (action === "delete") {
      // Refuse the command without `--topic`: it would delete every topic.
      required(flags.topic, "topic");
      return remove(admin, names);
    }
    return alter(io, admin, names, flags);
  });
}

async function topicNames(admin: Admin, { excludeInternal, topic, topicId }: TopicsFlags): Promise<string[]> {
  const pattern = topic === undefined ? null : topicPattern(topic);
  const topics = await admin.listTopics();
  const named = topics.filter(
    ({ id, isInternal, name }) =>
      (topicId === undefined || String(id) === topicId) &&
      (pattern === null || pattern.test(name)) &&
      !(excludeInternal === true && isInternal),
  );
  if (topicId !== undefined && named.length === 0)
    throw new CliFailure(`TopicId '${topicId}' does not exist as expected`);
  return named.map(({ name }) => name).sort();
}

async function create(io: CliIo, admin: Admin, flags: TopicsFlags): Promise<void> {
  const name = required(flags.topic, "topic");
  if (/[._]/.test(name))
    io.out(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.\n",
    );
  const [created] = await admin.createTopics([
    {
      name,
      configs: parsePlainPairs("--config", flags.config),
      ...(flags.replicaAssignment === undefined ? {} : { assignments: assignmentsOf(flags.replicaAssignment) }),
      ...(flags.partitions === undefined ? {} : { partitions: parseWhole("--partitions", flags.partitions, 1) }),
      ...(flags.replicationFactor === undefined
        ? {}
        : { replicationFactor: parseWhole("--replication-factor", flags.replicationFactor, 1) }),
    },
  ]);
  if (created!.error === null) return io.out(`Created topic ${name}.\n`);
  if (flags.ifNotExists !== true || created!.error.code !== "TOPIC_ALREADY_EXISTS") throw created!.error;
}

function assignmentsOf(text: string): number[][] {
  return text
    .split(",")
    .map((replicas) => replicas.split(":").map((id) => parseWhole("--replica-assignment", id.trim(), 0)));
}

async function alter(io: CliIo, admin: Admin, names: readonly string[], flags: TopicsFlags): Promise<void> {
  if (flags.partitions === undefined) throw usageFailure('Missing required argument "[partitions]"');
  const count = parseWhole("--partitions", flags.partitions, 1);
  const topics = await admin.describeTopics(names);
  const assignments = flags.replicaAssignment === undefined ? null : assignmentsOf(flags.replicaAssignment);
  const wanted = topics.map(({ name, partitions }) => ({
    name,
    count,
    // `--replica-assignment` also lists the existing partitions, but the request takes only the new ones.
    ...(assignments === null ? {} : { assignments: assignments.slice(partitions.length) }),
  }));
  for (const { warnings } of await noteGrowths(admin, wanted, Date.now()))
    for (const warning of warnings) io.error(`WARNING: ${warning}\n`);
  const results = await admin.createPartitions(wanted);
  for (const { error } of results) if (error !== null) throw error;
}

async function remove(admin: Admin, names: readonly string[]): Promise<void> {
  for (const { error } of await admin.deleteTopics(names)) if (error !== null) throw error;
}

async function describe(io: CliIo, admin: Admin, names: readonly string[], flags: TopicsFlags): Promise<void> {
  if (names.length === 0) return;
  const [topics, configs, moves] = await Promise.all([
    admin.describeTopics(names),
    admin.describeConfigs(names.map((name) => ({ type: "topic" as const, name }))),
    // A user who may not list reassignments still sees the topics, so ignore this error.
    admin.listReassignments().catch((): OngoingReassignment[] => []),
  ]);
  const wanted = partitionFilter(flags);
  for (const topic of topics) {
    // Skip a topic that was deleted after its name was listed.
    if (topic.error !== null) continue;
    const entries = configs.find(({ name }) => name === topic.name)?.entries ?? [];
    const own = entries.filter(({ source }) => source !== "default");
    if (wanted === null) {
      if (flags.topicsWithOverrides === true && own.length === 0) continue;
      io.out(topicLine(topic, own, moves));
      if (flags.topicsWithOverrides === true) continue;
    }
    const minIsr = Number(entries.find(({ name }) => name === "min.insync.replicas")?.value ?? 1);
    for (const partition of topic.partitions)
      if (wanted === null || wanted(partition, minIsr))
        io.out(partitionLine(topic.name, partition, moveOf(moves, topic.name, partition.partition)));
  }
}

function partitionFilter(flags: TopicsFlags): ((partition: PartitionDescription, minIsr: number) => boolean) | null {
  if (flags.underReplicatedPartitions === true) return ({ isr, replicas }) => isr.length < replicas.length;
  if (flags.unavailablePartitions === true) return ({ leader }) => leader < 0;
  if (flags.underMinIsrPartitions === true) return ({ isr }, minIsr) => isr.length < minIsr;
  if (flags.atMinIsrPartitions === true) return ({ isr }, minIsr) => isr.length === minIsr;
  return null;
}

function moveOf(moves: readonly OngoingReassignment[], name: string, index: number): OngoingReassignment | undefined {
  return moves.find(({ partition, topic }) => topic === name && partition === index);
}

function topicLine(
  { id, name, partitions }: TopicDescription,
  own: readonly ConfigEntry[],
  moves: readonly OngoingReassignment[],
): string {
  const first = partitions[0];
  const adding = first === undefined ? 0 : (moveOf(moves, name, first.partition)?.addingReplicas.length ?? 0);
  const settings = own.map((entry) => `${entry.name}=${entry.value}`).join(",");
  return `Topic: ${name}\tTopicId: ${id}\tPartitionCount: ${partitions.length}\tReplicationFactor: ${(first?.replicas.length ?? 0) - adding}\tConfigs: ${settings}\n`;
}

function partitionLine(topic: string, partition: PartitionDescription, move: OngoingReassignment | undefined): string {
  const { eligibleLeaderReplicas, isr, lastKnownEligibleLeaderReplicas, leader, replicas } = partition;
  const listOf = (ids: readonly number[] | null): string => (ids === null ? "N/A" : ids.join(","));
  const cells = [
    `\tTopic: ${topic}`,
    `Partition: ${partition.partition}`,
    `Leader: ${leader < 0 ? "none" : leader}`,
    `Replicas: ${replicas.join(",")}`,
    `Isr: ${isr.join(",")}`,
    ...(move === undefined
      ? []
      : [`Adding Replicas: ${move.addingReplicas.join(",")}`, `Removing Replicas: ${move.removingReplicas.join(",")}`]),
    `Elr: ${listOf(eligibleLeaderReplicas)}`,
    `LastKnownElr: ${listOf(lastKnownEligibleLeaderReplicas)}`,
  ];
  return `${cells.join("\t")}\n`;
}
