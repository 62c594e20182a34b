// `kafka-streams-groups`: lists, describes, resets and deletes groups of Kafka Streams applications.

import type { Admin, StreamsGroupDescription } from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { offsetCopiesTopic } from "@blumfeld/core/model";
import { throwRefused } from "@blumfeld/operations/base/refused-items";
import { offsetCopyWarnings } from "@blumfeld/operations/groups/offset-copies";
import { byPartition, type Place } from "@blumfeld/operations/groups/offsets";
import { planOffsets } from "@blumfeld/operations/groups/plan-offsets";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, padded, usageFailure } from "../base/kafka-tool.ts";
import { printInOrder } from "../base/ordered-output.ts";
import { withAdmin } from "./client-properties.ts";
import {
  aimOf,
  type NewPlace,
  offsetLines,
  placesInFile,
  type ResetFlags,
  requireOneReset,
  scopeOf,
  withOffsets,
} from "./group-places.ts";
import { table } from "./kafka-consumer-groups.ts";
import { describeMembers, describeOffsets, describeState } from "./streams-group-text.ts";
import { topologyText } from "./topology-text.ts";

interface StreamsFlags extends KafkaToolFlags, ResetFlags {
  readonly group: readonly string[];
  readonly allGroups?: boolean;
  readonly members?: boolean;
  readonly offsets?: boolean;
  readonly state?: string | true;
  readonly topology?: boolean;
  readonly verbose?: boolean;
  readonly inputTopic: readonly string[];
  readonly allInputTopics?: boolean;
  readonly deleteAllInternalTopics?: boolean;
  readonly deleteInternalTopic: readonly string[];
}

export function createKafkaStreamsGroupsCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-streams-groups", "List, describe, reset and delete streams groups.")
    .option("--list", "all streams groups")
    .option("--describe", "show offsets, lag and members")
    .option("--delete", "delete groups that have no members")
    .option("--reset-offsets", "change the offsets of input topics, for a group that has no members")
    .option("--delete-offsets", "delete the committed offsets of input topics")
    .option("--group <id>", "a feature and its level; may be repeated", collect, [])
    .option("--all-groups", "all streams groups")
    .option("--members", "with --describe: show the members and their tasks")
    .option("--offsets", "with --describe: show offsets and lag (default)")
    .option("--state [states]", "with --describe or --list: show the state, or only groups in these states")
    .option("--topology", "with --describe: show the processors and stores, if the brokers keep descriptions")
    .option("--verbose", "more columns")
    .option("--input-topic <topic[:0,1]>", "an input topic, or some of its partitions; may be repeated", collect, [])
    .option("--all-input-topics", "all input topics of the group")
    .option(
      "--delete-all-internal-topics",
      "with --delete or --reset-offsets: also delete changelog and repartition topics",
    )
    .option(
      "--delete-internal-topic <topic>",
      "with --reset-offsets: delete only this internal topic; may be repeated",
      collect,
      [],
    )
    .option("--timeout <ms>", "accepted; has no effect");
  return withOffsets(tool).action((flags: StreamsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: StreamsFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["list", "describe", "delete", "reset-offsets", "delete-offsets"]);
  await withAdmin(io, flags, async (admin) => {
    if (action === "list") return list(io, admin, flags);
    const groupIds = flags.allGroups === true ? await streamsGroups(admin) : flags.group;
    if (groupIds.length === 0) throw usageFailure("One of the following options is required: --group, --all-groups");
    const groups = await admin.describeStreamsGroups(groupIds);
    for (const { error } of groups) if (error !== null) throw error;
    if (action === "delete") return remove(io, admin, groups, flags);
    if (action === "delete-offsets") return deleteOffsets(io, admin, groups[0]!, flags);
    if (action === "reset-offsets") return reset(io, admin, groups, flags);
    await printInOrder(io, groups, async (own, group) => {
      const isVerbose = flags.verbose === true;
      if (flags.topology === true) own.out(await topologyText(admin, group));
      else if (flags.members === true) describeMembers(own, group, isVerbose);
      else if (flags.state !== undefined) await describeState(own, admin, group, isVerbose);
      else await describeOffsets(own, admin, group, isVerbose);
    });
  });
}

async function streamsGroups(admin: Admin): Promise<string[]> {
  return (await admin.listGroups({ types: ["streams"] })).map(({ groupId }) => groupId);
}

async function list(io: CliIo, admin: Admin, { state }: StreamsFlags): Promise<void> {
  const states = typeof state === "string" ? state.split(",").map((one) => one.trim().toLowerCase()) : null;
  const groups = (await admin.listGroups({ types: ["streams"] })).filter(
    (group) => states === null || states.includes(group.state.toLowerCase()),
  );
  if (state === undefined) return io.out(groups.map(({ groupId }) => `${groupId}\n`).join(""));
  const width = Math.max(15, ...groups.map(({ groupId }) => groupId.length));
  const rows = [["GROUP", "STATE"], ...groups.map((group) => [group.groupId, group.state])];
  io.out(rows.map((row) => `${padded(row, [width])}\n`).join(""));
}

/** The partitions of input topics for which the group has committed offsets. Excludes the group's internal topics. */
async function committedInputs(
  admin: Admin,
  group: StreamsGroupDescription,
): Promise<Map<string, Place & { offset: number }>> {
  const inputs = new Set(group.subtopologies?.flatMap(({ sourceTopics }) => sourceTopics));
  const committed = (await admin.listGroupOffsets(group.groupId)).filter(
    ({ offset, topic }) => offset >= 0 && inputs.has(topic),
  );
  return new Map(committed.map((one) => [`${one.topic}-${one.partition}`, one]));
}

async function placesOf(admin: Admin, flags: StreamsFlags, committed: readonly Place[]): Promise<Place[]> {
  if (flags.inputTopic.length === 0 && flags.allInputTopics !== true && flags.fromFile === undefined)
    throw usageFailure("One of the reset scopes should be defined: --all-input-topics, --input-topic.");
  return scopeOf(admin, { ...flags, topic: flags.inputTopic, allTopics: true }, committed);
}

function requireNobody({ groupId, members, state }: StreamsGroupDescription, what: string): void {
  if (members.length === 0) return;
  throw new CliFailure(
    `${what} if the group '${groupId}' is inactive, but the current state is ${state}.`,
    "stop the application's instances first",
  );
}

async function reset(
  io: CliIo,
  admin: Admin,
  groups: readonly StreamsGroupDescription[],
  flags: StreamsFlags,
): Promise<void> {
  requireOneReset(flags);
  for (const group of groups) requireNobody(group, "Assignments can only be reset");
  const groupIds = groups.map(({ groupId }) => groupId);
  const inFile = flags.fromFile === undefined ? null : await placesInFile(admin, flags.fromFile, groupIds);
  const plan = async (group: StreamsGroupDescription) =>
    [group, inFile?.get(group.groupId) ?? (await newPlaces(admin, group, flags))] as const;
  const planned = await sideBySide(groups, plan, pipelinedCalls);
  if (flags.execute === true) {
    const internal = flags.deleteAllInternalTopics === true ? new Set(await allInternalTopics(admin, groups)) : null;
    const carryOut = async ([group, places]: (typeof planned)[number]): Promise<void> => {
      throwRefused(await admin.alterGroupOffsets(group.groupId, places));
      // A group that was reset loses its state even if the reset of another one fails.
      const own = [...internalTopics(group), offsetCopiesTopic(group.groupId)];
      const topics = internal === null ? flags.deleteInternalTopic : own.filter((name) => internal.has(name));
      if (topics.length > 0) throwRefused(await admin.deleteTopics(topics));
    };
    await sideBySide(planned, carryOut, pipelinedCalls);
  }
  const rows = planned.flatMap(([{ groupId }, places]) =>
    [...places].sort(byPartition).map(({ offset, partition, topic }) => [groupId, topic, partition, offset]),
  );
  if (flags.export === true) return io.out(offsetLines(rows, groups.length));
  const widths: Readonly<Record<string, number>> = { GROUP: 30, TOPIC: 30, PARTITION: 10, "NEW-OFFSET": 15 };
  table(io, Object.keys(widths), rows, (title) => widths[title]!, new Set());
}

async function newPlaces(admin: Admin, group: StreamsGroupDescription, flags: StreamsFlags): Promise<NewPlace[]> {
  const committed = await committedInputs(admin, group);
  const places = await placesOf(admin, flags, [...committed.values()]);
  if (places.some((one) => !committed.has(`${one.topic}-${one.partition}`)))
    throw new CliFailure(
      `One or more topics are not part of the group '${group.groupId}'.`,
      "--describe shows its topics",
    );
  const offsets = new Map(Array.from(committed, ([key, { offset }]) => [key, offset]));
  return planOffsets(admin, places, aimOf(flags, offsets));
}

async function deleteOffsets(
  io: CliIo,
  admin: Admin,
  group: StreamsGroupDescription,
  flags: StreamsFlags,
): Promise<void> {
  const places = await placesOf(admin, flags, [...(await committedInputs(admin, group)).values()]);
  const results = await admin.deleteGroupOffsets(group.groupId, places);
  const failed = results.find(({ error }) => error !== null);
  io.out(
    failed === undefined
      ? `Request succeeded for deleting offsets from group ${group.groupId}.\n`
      : "\nError: Encountered some partition-level error, see the follow-up details.\n",
  );
  const rows = [...results].sort(byPartition).map(({ error, partition, topic }) => {
    return [topic, partition, error === null ? "Successful" : `Error: ${error.message}`];
  });
  const widthOf = (title: string): number => (title === "PARTITION" ? 10 : 15);
  table(io, ["TOPIC", "PARTITION", "STATUS"], rows, widthOf, new Set(["TOPIC"]));
  if (failed !== undefined) throw failed.error!;
  for (const warning of await offsetCopyWarnings(admin, [group.groupId])) io.error(warning);
}

async function remove(
  io: CliIo,
  admin: Admin,
  groups: readonly StreamsGroupDescription[],
  flags: StreamsFlags,
): Promise<void> {
  for (const group of groups) requireNobody(group, "A group can only be deleted");
  for (const { error } of await admin.deleteGroups(groups.map(({ groupId }) => groupId)))
    if (error !== null) throw error;
  const names = `('${groups.map(({ groupId }) => groupId).join("', '")}')`;
  io.out(`Deletion of requested streams groups ${names} was successful.\n`);
  if (flags.deleteAllInternalTopics !== true) {
    const groupIds = groups.map(({ groupId }) => groupId);
    for (const warning of await offsetCopyWarnings(admin, groupIds)) io.error(warning);
    return;
  }
  const topics = await allInternalTopics(admin, groups);
  if (topics.length === 0) return;
  for (const { error } of await admin.deleteTopics(topics)) if (error !== null) throw error;
  io.out(`Deletion of associated internal topics of the streams groups ${names} was successful.\n`);
}

/** Includes the copies of the offsets, which no topology names. An application would otherwise continue at them. */
async function allInternalTopics(admin: Admin, groups: readonly StreamsGroupDescription[]): Promise<string[]> {
  const existing = new Set((await admin.listTopics()).map(({ name }) => name));
  const copies = groups.map(({ groupId }) => offsetCopiesTopic(groupId)).filter((name) => existing.has(name));
  return [...groups.flatMap(internalTopics), ...copies];
}

/**
 * Returns the names of the group's internal topics. Leaves out topics whose names do not have the form that brokers give to internal topics of this group,
 * because they may belong to another application.
 */
function internalTopics({ groupId, subtopologies }: StreamsGroupDescription): string[] {
  const inputs = new Set(subtopologies?.flatMap(({ sourceTopics }) => sourceTopics));
  const topics = (subtopologies ?? []).flatMap(({ changelogTopics = [], repartitionSources = [] }) =>
    [...repartitionSources, ...changelogTopics].map(({ name }) => name),
  );
  const isOwn = (name: string): boolean =>
    name.startsWith(`${groupId}-`) && /-(changelog|repartition|topic)$/.test(name);
  return [...new Set(topics)].filter((name) => !inputs.has(name) && isOwn(name));
}
