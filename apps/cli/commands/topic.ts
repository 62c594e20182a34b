// `blum topic`: creates, lists, describes, alters, truncates and deletes topics.

import type { Admin, KafkaError } from "@blumfeld/client";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { offsetCountOf, offsetRanges } from "@blumfeld/operations/partitions/offset-ranges";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { collect, parsePairs, parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { type Column, textPairs, textTable } from "@blumfeld/terminal/text-table";
import { Command, Option } from "commander";
import { disklessSettings, warnOfDistantReads } from "../bucket/diskless.ts";
import { addHotCommand } from "../diagnosis/diagnosis-commands.ts";
import { addReplayCommand } from "../records/replay-command.ts";
import { addRepartitionCommand } from "./repartition-topic.ts";
import { addTruncateCommand } from "./truncate-topic.ts";

interface TopicFlags extends ConnectionFlags {
  readonly partitions?: string;
  readonly replicationFactor?: string;
  readonly set: readonly string[];
  readonly unset: readonly string[];
  readonly diskless?: boolean;
  readonly ifNotExists?: boolean;
  readonly ifExists?: boolean;
  readonly internal?: boolean;
  readonly key?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const examples = `
Each record has an offset. A topic with compaction or transactions has fewer records than offsets.

Examples:
  blum topic create orders --partitions 6 --set retention.ms=86400000
  blum topic list
  blum topic describe orders
  blum topic describe orders --key 42                        also the partition of this key
  blum topic hot orders
  blum topic alter orders --partitions 12 --set cleanup.policy=compact --unset retention.ms
  blum topic repartition orders orders-v2 --partitions 3
  blum topic truncate orders --before 2026-01-31             shows what would go; --yes deletes it
  blum topic delete orders --dry-run                         what would be lost, and who uses it`;

export function createTopicCommand(io: CliIo): Command {
  const topic = new Command("topic")
    .description("Create, list, describe, alter, truncate and delete topics.")
    .addHelpText("after", examples);
  withConnection(topic.command("create").description("Create topics.").argument("<topic...>", "names"))
    .option("-p, --partitions <count>", "the number of partitions (default: the brokers' num.partitions)")
    .option(
      "-r, --replication-factor <count>",
      "the number of replicas of each partition (default: the brokers' default.replication.factor)",
    )
    .option("-s, --set <name=value>", "a setting of the topic; may be repeated", collect, [])
    .option("--diskless", "replicate through the bucket of tiered storage, and keep only minutes on the disks")
    .option("--if-not-exists", "succeed if the topic already exists")
    .action((names: string[], flags: TopicFlags) => create(io, names, flags));
  withConnection(topic.command("list").description("List topics."))
    .option("--internal", "include internal topics")
    .action((flags: TopicFlags) => list(io, flags));
  withConnection(
    topic
      .command("describe")
      .description("Show partitions, replicas, offsets and settings of topics.")
      .argument("<topic...>", "names"),
  )
    .option("-k, --key <text>", "show the partition that blum produce and Java's clients choose for this key")
    .action((names: string[], flags: TopicFlags) => describe(io, names, flags));
  withConnection(
    topic.command("alter").description("Add partitions, set and unset settings.").argument("<topic>", "its name"),
  )
    .option("-p, --partitions <count>", "the new total number; for fewer, use repartition")
    .option("-s, --set <name=value>", "set a setting; may be repeated", collect, [])
    .option("-u, --unset <name>", "remove a setting, so that the brokers' value applies; may be repeated", collect, [])
    .action((name: string, flags: TopicFlags) => alter(io, name, flags));
  addRepartitionCommand(topic, io);
  addHotCommand(topic, io);
  addTruncateCommand(topic, io);
  addReplayCommand(topic, io);
  withConnection(
    topic.command("delete").description("Delete topics and their records.").argument("<topic...>", "names"),
  )
    .option("--if-exists", "succeed if the topic does not exist")
    .option("--dry-run", "show what would be lost, who uses the topics and what stays")
    .addOption(
      new Option("-y, --yes", "delete without a preview or a question, even a service's topic").conflicts("dryRun"),
    )
    .action((names: string[], flags: TopicFlags) => remove(io, names, flags));
  return topic;
}

interface Result {
  readonly name: string;
  readonly error: KafkaError | null;
}

/** Prints for which topics the operation succeeded. Then throws the first error whose code is not `tolerated`, if there is one. */
function finish(
  io: CliIo,
  flags: TopicFlags,
  results: readonly Result[],
  done: string,
  tolerated: string | null,
): void {
  const failed = results.filter(({ error }) => error !== null && error.code !== tolerated);
  const rows = results.map(({ name, error }) => ({ name, done: error === null, error: error?.message ?? null }));
  report(io, flags, { topics: rows }, () =>
    rows.map(({ name, error }) => (error === null ? `${done} ${name}\n` : "")).join(""),
  );
  if (failed.length === 0) return;
  const [first] = failed;
  throw new CliFailure(failed.map(({ error }) => error!.message).join("\n"), first!.error!.nextStep);
}

async function create(io: CliIo, names: readonly string[], flags: TopicFlags): Promise<void> {
  const given = parsePairs("--set", flags.set);
  const options = {
    ...(flags.partitions === undefined ? {} : { partitions: parseWhole("--partitions", flags.partitions, 1) }),
    ...(flags.replicationFactor === undefined
      ? {}
      : { replicationFactor: parseWhole("--replication-factor", flags.replicationFactor, 1) }),
    configs: flags.diskless ? disklessSettings(given) : given,
  };
  const results = await withAdmin(io, flags, (admin) =>
    admin.createTopics(names.map((name) => ({ name, ...options }))),
  );
  finish(io, flags, results, "created", flags.ifNotExists === true ? "TOPIC_ALREADY_EXISTS" : null);
  if (flags.diskless) await withAdmin(io, flags, (admin) => warnOfDistantReads(io, admin));
}

async function remove(io: CliIo, names: readonly string[], flags: TopicFlags): Promise<void> {
  const results = await withAdmin(io, flags, async (admin) => {
    if (flags.yes === true) return admin.deleteTopics(names);
    const { confirmDeletion } = await import("./delete-topic.ts");
    return (await confirmDeletion(io, flags, admin, names)) ? admin.deleteTopics(names) : null;
  });
  if (results === null) return;
  finish(io, flags, results, "deleted", flags.ifExists === true ? "UNKNOWN_TOPIC_OR_PARTITION" : null);
}

async function list(io: CliIo, flags: TopicFlags): Promise<void> {
  const topics = await withAdmin(io, flags, async (admin) => {
    const listed = (await admin.listTopics())
      .filter(({ isInternal }) => flags.internal === true || !isInternal)
      .sort((left, right) => (left.name < right.name ? -1 : 1));
    const ranges = await offsetRanges(admin, listed);
    return listed.map((topic) => ({ ...topic, offsets: offsetCountOf(ranges.get(topic.name)!) }));
  });
  const columns: Column<(typeof topics)[number]>[] = [
    { title: "TOPIC", cell: ({ name }) => name },
    { title: "PARTITIONS", align: "right", cell: ({ partitions }) => partitions },
    { title: "REPLICAS", align: "right", cell: ({ replicationFactor }) => replicationFactor },
    { title: "ID", cell: ({ id }) => id },
    { title: "OFFSETS", align: "right", cell: ({ offsets }) => offsets ?? "-" },
  ];
  report(io, flags, { topics }, () =>
    topics.length === 0 ? "no topics; `blum topic create NAME` creates one\n" : textTable(columns, topics),
  );
}

async function describedTopics(admin: Admin, names: readonly string[], key: string | undefined) {
  const [descriptions, configs] = await Promise.all([
    admin.describeTopics(names),
    admin.describeConfigs(names.map((name) => ({ type: "topic" as const, name }))),
  ]);
  for (const { error } of descriptions) if (error !== null) throw error;
  const ranges = await offsetRanges(
    admin,
    descriptions.map(({ name, partitions }) => ({ name, partitions: partitions.length })),
  );
  return descriptions.map(({ error: _error, ...topic }) => {
    const entries = configs.find(({ name }) => name === topic.name)?.entries ?? [];
    const own = entries.filter(({ source }) => source === "dynamic-topic");
    const ownRanges = ranges.get(topic.name)!;
    return {
      ...topic,
      partitions: topic.partitions.map((each) => ({ ...each, ...ownRanges[each.partition]! })),
      settings: Object.fromEntries(own.map(({ name, value }) => [name, value])),
      offsets: offsetCountOf(ownRanges),
      ...(key !== undefined && { keyPartition: partitionOfKey(Buffer.from(key), topic.partitions.length) }),
    };
  });
}

async function describe(io: CliIo, names: readonly string[], flags: TopicFlags): Promise<void> {
  const topics = await withAdmin(io, flags, (admin) => describedTopics(admin, names, flags.key));
  report(io, flags, { topics }, () => topics.map((topic) => describedText(topic, flags.key)).join("\n"));
}

function describedText(topic: Awaited<ReturnType<typeof describedTopics>>[number], key: string | undefined): string {
  const settings = Object.entries(topic.settings).map(([name, value]) => `${name}=${value}`);
  const head = textPairs([
    ["topic", topic.name],
    ["id", topic.id],
    ["settings", settings.length === 0 ? "the brokers' defaults" : settings.join(" ")],
    ["offsets", `${topic.offsets ?? "unknown"}`],
    ...(key === undefined ? [] : [["key", `${key} belongs in partition ${topic.keyPartition}`] as const]),
  ]);
  const table = textTable(
    [
      { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
      { title: "LEADER", align: "right", cell: ({ leader }) => (leader < 0 ? "none" : leader) },
      { title: "EPOCH", align: "right", cell: ({ leaderEpoch }) => leaderEpoch },
      { title: "REPLICAS", cell: ({ replicas }) => replicas.join(",") },
      { title: "IN SYNC", cell: ({ isr }) => isr.join(",") },
      { title: "OFFLINE", cell: ({ offlineReplicas }) => offlineReplicas.join(",") || "-" },
      { title: "START", align: "right", cell: ({ startOffset }) => startOffset ?? "-" },
      { title: "END", align: "right", cell: ({ endOffset }) => endOffset ?? "-" },
    ],
    topic.partitions,
  );
  return head + table;
}

async function alter(io: CliIo, name: string, flags: TopicFlags): Promise<void> {
  const count = flags.partitions === undefined ? null : parseWhole("--partitions", flags.partitions, 1);
  const set = Object.entries(parsePairs("--set", flags.set));
  if (count === null && set.length === 0 && flags.unset.length === 0)
    throw new CliFailure("no change given", "give --partitions, --set or --unset", exitCode.usage);
  await withAdmin(io, flags, async (admin) => {
    if (set.length > 0 || flags.unset.length > 0) await alterSettings(admin, name, set, flags.unset);
    if (count === null) return;
    const { addPartitions, growthWarnings } = await import("@blumfeld/operations/partitions/growth");
    const dangers = await growthWarnings(admin, name, count);
    const failures = await addPartitions(admin, name, count);
    for (const warning of [...dangers, ...failures]) io.error(`Warning: ${warning}\n`);
  });
  report(
    io,
    flags,
    { name, partitions: count, set: Object.fromEntries(set), unset: flags.unset },
    () => `altered ${name}\n`,
  );
}

async function alterSettings(
  admin: Admin,
  name: string,
  set: readonly (readonly [name: string, value: string])[],
  unset: readonly string[],
): Promise<void> {
  const changes = [
    ...set.map(([setting, value]) => ({ name: setting, operation: "set" as const, value })),
    ...unset.map((setting) => ({ name: setting, operation: "delete" as const })),
  ];
  const [altered] = await admin.alterConfigs([{ type: "topic", name, changes }]);
  if (altered!.error !== null) throw altered!.error;
}
