// `kafka-share-groups`: lists, describes, resets and deletes share groups.
import type { Admin, ShareGroupDescription } from "@blumfeld/client";
import { throwRefused } from "@blumfeld/operations/base/refused-items";
import { byPartition } from "@blumfeld/operations/groups/offsets";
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
  withScope,
  withTimes,
} from "./group-places.ts";
import { table } from "./kafka-consumer-groups.ts";

interface ShareFlags extends KafkaToolFlags, ResetFlags {
  readonly group: readonly string[];
  readonly allGroups?: boolean;
  readonly members?: boolean;
  readonly offsets?: boolean;
  readonly state?: string | true;
}

export function createKafkaShareGroupsCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-share-groups", "List, describe, reset and delete share groups.")
    .option("--list", "all share groups")
    .option("--describe", "show offsets, lag and members")
    .option("--delete", "delete groups that have no members")
    .option("--reset-offsets", "change the start offsets of a group that has no members")
    .option("--delete-offsets", "forget topics")
    .option("--group <id>", "a feature and its level; may be repeated", collect, [])
    .option("--all-groups", "all share groups")
    .option("--members", "with --describe: show the members")
    .option("--offsets", "with --describe: show offsets and lag (default)")
    .option("--state [states]", "with --describe or --list: show the state, or only groups in these states")
    .option("--verbose", "accepted; has no effect")
    .option("--timeout <ms>", "accepted; has no effect");
  return withTimes(withScope(tool)).action((flags: ShareFlags) => run(io, flags));
}

async function run(io: CliIo, flags: ShareFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["list", "describe", "delete", "reset-offsets", "delete-offsets"]);
  await withAdmin(io, flags, async (admin) => {
    if (action === "list") return list(io, admin, flags);
    const groupIds =
      flags.allGroups === true ? (await admin.listShareGroups()).map(({ groupId }) => groupId) : flags.group;
    if (groupIds.length === 0) throw usageFailure("One of the following options is required: --group, --all-groups");
    // Brokers delete groups of any type, so check first that all are share groups.
    const groups = await admin.describeShareGroups(groupIds);
    throwRefused(groups);
    if (action === "describe") return printInOrder(io, groups, (own, group) => describe(own, admin, group, flags));
    if (action === "delete-offsets")
      return printInOrder(io, groupIds, (own, id) => deleteOffsets(own, admin, id, flags));
    if (action === "reset-offsets") return resetAll(io, admin, groups, flags);
    throwRefused(await admin.deleteGroups(groupIds));
    const names = groupIds.map((groupId) => `'${groupId}'`).join(", ");
    io.out(`Deletion of requested share groups (${names}) was successful.\n`);
  });
}

async function list(io: CliIo, admin: Admin, { state }: ShareFlags): Promise<void> {
  const states = typeof state === "string" ? state.split(",").map((one) => one.trim().toLowerCase()) : null;
  const groups = (await admin.listShareGroups()).filter(
    (group) => states === null || states.includes(group.state.toLowerCase()),
  );
  if (state === undefined) return io.out(groups.map(({ groupId }) => `${groupId}\n`).join(""));
  const width = Math.max(15, ...groups.map(({ groupId }) => groupId.length));
  io.out(
    [["GROUP", "STATE"], ...groups.map((group) => [group.groupId, group.state])]
      .map((row) => `${padded(row, [width])}\n`)
      .join(""),
  );
}

const growing = new Set(["GROUP", "TOPIC", "CONSUMER-ID", "HOST", "CLIENT-ID", "COORDINATOR (ID)"]);

async function describe(io: CliIo, admin: Admin, group: ShareGroupDescription, flags: ShareFlags): Promise<void> {
  const { coordinatorId, groupId, members, state } = group;
  if (members.length === 0 && (flags.members === true || flags.state !== undefined))
    io.error(`\nShare group '${groupId}' has no active members.\n`);
  if (flags.members === true) {
    if (members.length === 0) return;
    const rows = members.map((member) => {
      const places = [...member.assignment].sort(byPartition).map(({ partition, topic }) => `${topic}:${partition}`);
      return [groupId, member.memberId, member.clientHost, member.clientId, places.length, places.join(",")];
    });
    const titles = ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS", "ASSIGNMENT"];
    return table(io, titles, rows, (title) => (title === "ASSIGNMENT" ? 0 : 15), growing);
  }
  if (flags.state !== undefined) {
    const { nodes } = await admin.describeCluster();
    const place = nodes.find(({ nodeId }) => nodeId === coordinatorId);
    const row = [groupId, `${place?.host}:${place?.port}  (${coordinatorId})`, state, members.length];
    const widths: Readonly<Record<string, number>> = { GROUP: 15, "COORDINATOR (ID)": 25, STATE: 15 };
    return table(io, ["GROUP", "COORDINATOR (ID)", "STATE", "#MEMBERS"], [row], (title) => widths[title] ?? 0, growing);
  }
  const offsets = [...(await admin.describeShareGroupOffsets(groupId))].sort(byPartition);
  const rows = offsets.map(({ lag, partition, startOffset, topic }) => {
    return [groupId, topic, partition, startOffset < 0 ? "-" : startOffset, lag ?? "-"];
  });
  const widths: Readonly<Record<string, number>> = { GROUP: 15, TOPIC: 15, PARTITION: 10, "START-OFFSET": 13 };
  table(io, ["GROUP", "TOPIC", "PARTITION", "START-OFFSET", "LAG"], rows, (title) => widths[title] ?? 0, growing);
}

async function deleteOffsets(io: CliIo, admin: Admin, groupId: string, { topic }: ShareFlags): Promise<void> {
  if (topic.length === 0) throw usageFailure("Option --delete-offsets takes --topic");
  const results = await admin.deleteShareGroupOffsets(groupId, topic);
  const rows = results.map(({ error, topic: name }) => [
    name,
    error === null ? "Successful" : `Error: ${error.message}`,
  ]);
  table(io, ["TOPIC", "STATUS"], rows, () => 15, growing);
  const failed = results.find(({ error }) => error !== null);
  if (failed !== undefined) throw failed.error!;
}

async function resetAll(
  io: CliIo,
  admin: Admin,
  groups: readonly ShareGroupDescription[],
  flags: ShareFlags,
): Promise<void> {
  requireOneReset(flags);
  const active = groups.find(({ members }) => members.length > 0);
  if (active !== undefined)
    throw new CliFailure(
      `Share group '${active.groupId}' is not empty: its state is ${active.state}`,
      "stop the group's members first",
    );
  const groupIds = groups.map(({ groupId }) => groupId);
  const inFile = flags.fromFile === undefined ? null : await placesInFile(admin, flags.fromFile, groupIds);
  await printInOrder(io, groupIds, (own, id) => reset(own, admin, id, flags, groupIds.length, inFile?.get(id)));
}

async function reset(
  io: CliIo,
  admin: Admin,
  groupId: string,
  flags: ShareFlags,
  groupCount: number,
  inFile: readonly NewPlace[] | undefined,
): Promise<void> {
  const current = await admin.describeShareGroupOffsets(groupId);
  const started = current.filter(({ startOffset }) => startOffset >= 0);
  const starts = new Map(started.map(({ partition, startOffset, topic }) => [`${topic}-${partition}`, startOffset]));
  const moved = inFile ?? (await planOffsets(admin, await scopeOf(admin, flags, current), aimOf(flags, starts)));
  if (flags.execute === true) {
    const offsets = moved.map(({ offset, partition, topic }) => ({ topic, partition, startOffset: offset }));
    for (const { error } of await admin.alterShareGroupOffsets(groupId, offsets)) if (error !== null) throw error;
  }
  const rows = [...moved].sort(byPartition).map(({ offset, partition, topic }) => [groupId, topic, partition, offset]);
  if (flags.export === true) return io.out(offsetLines(rows, groupCount));
  const widthOf = (title: string): number => (title === "PARTITION" ? 10 : title === "NEW-OFFSET" ? 0 : 15);
  table(io, ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"], rows, widthOf, growing);
}
