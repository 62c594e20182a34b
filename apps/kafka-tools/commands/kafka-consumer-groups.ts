// `kafka-consumer-groups`: lists, describes, resets and deletes consumer groups.

import type { Admin, ClusterDescription, GroupDescription, GroupMember, GroupOffset } from "@blumfeld/client";
import { groupBy, pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { LinearRegex, RegexProblem } from "@blumfeld/core/java";
import { throwRefused } from "@blumfeld/operations/base/refused-items";
import { offsetCopyWarnings } from "@blumfeld/operations/groups/offset-copies";
import { byPartition, lookUpEnds, offsetsOfGroups, type Place } from "@blumfeld/operations/groups/offsets";
import { type LogBounds, planOffsets } from "@blumfeld/operations/groups/plan-offsets";
import { undoGroupPrefix } from "@blumfeld/operations/groups/undo";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, padded, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import {
  aimOf,
  type NewPlace,
  offsetLines,
  placesInFile,
  positionOf,
  type ResetFlags,
  requireOneReset,
  scopeOf,
  withOffsets,
  withScope,
} from "./group-places.ts";
import { capitalized } from "./kafka-groups.ts";

interface GroupsFlags extends KafkaToolFlags, ResetFlags {
  readonly group: readonly string[];
  readonly allGroups?: boolean;
  readonly members?: boolean;
  readonly offsets?: boolean;
  readonly state?: string | true;
  readonly type?: string | true;
  readonly validateRegex?: string;
  readonly verbose?: boolean;
}

export function createKafkaConsumerGroupsCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-consumer-groups", "List, describe, delete consumer groups, or reset their offsets.")
    .option("--list", "all groups")
    .option("--describe", "show offsets, lag and members")
    .option("--delete", "delete groups that have no members")
    .option("--reset-offsets", "change the committed offsets of a group that has no members")
    .option("--delete-offsets", "delete the committed offsets of topics")
    .option("--group <id>", "a feature and its level; may be repeated", collect, [])
    .option("--all-groups", "every group")
    .option("--members", "with --describe: show the members")
    .option("--offsets", "with --describe: show offsets and lag (default)")
    .option("--state [states]", "with --describe or --list: show the state, or only groups in these states")
    .option("--type [types]", "with --list: show the type, or only groups of these types")
    .option("--validate-regex <pattern>", "check a regular expression (RE2) for subscriptions")
    .option("--verbose", "more columns")
    .option("--timeout <ms>", "accepted; has no effect");
  return withOffsets(withScope(tool)).action((flags: GroupsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: GroupsFlags): Promise<void> {
  if (flags.validateRegex !== undefined) return validate(io, flags.validateRegex);
  const action = actionOf({ ...flags }, ["list", "describe", "delete", "reset-offsets", "delete-offsets"]);
  await withAdmin(io, flags, async (admin) => {
    if (action === "list") return list(io, admin, flags);
    const groupIds = await groupsOf(admin, flags);
    if (action === "describe") return describe(io, admin, groupIds, flags);
    if (action === "delete") return remove(io, admin, groupIds);
    if (action === "delete-offsets") return deleteOffsets(io, admin, groupIds[0]!, flags);
    return reset(io, admin, groupIds, flags);
  });
}

function validate(io: CliIo, pattern: string): void {
  try {
    new LinearRegex(pattern);
    io.out(`The regular expression \`${pattern}\` is valid.\n`);
  } catch (error) {
    if (!(error instanceof RegexProblem)) throw error;
    io.out(`The regular expression \`${pattern}\` is invalid: ${error.message}.\n`);
  }
}

async function consumerGroups(admin: Admin): ReturnType<Admin["listGroups"]> {
  const groups = await admin.listGroups({ types: ["classic", "consumer"] });
  return groups.filter(
    ({ groupId, protocolType }) => ["", "consumer"].includes(protocolType) && !groupId.startsWith(undoGroupPrefix),
  );
}

async function groupsOf(admin: Admin, flags: GroupsFlags): Promise<string[]> {
  if (flags.allGroups === true) return (await consumerGroups(admin)).map(({ groupId }) => groupId);
  if (flags.group.length > 0) return [...flags.group];
  throw usageFailure("One of the following options is required: --group, --all-groups");
}

async function list(io: CliIo, admin: Admin, flags: GroupsFlags): Promise<void> {
  const named = (given: string | true | undefined): string[] | null =>
    typeof given === "string" ? given.split(",").map((one) => one.trim().toLowerCase()) : null;
  const states = named(flags.state);
  const types = named(flags.type);
  const groups = (await consumerGroups(admin)).filter(
    ({ state, type }) =>
      (states === null || states.includes(state.toLowerCase())) && (types === null || types.includes(type)),
  );
  if (flags.state === undefined && flags.type === undefined)
    return io.out(groups.map(({ groupId }) => `${groupId}\n`).join(""));
  const columns = [
    { title: "GROUP", width: 25, cell: (at: number) => groups[at]!.groupId },
    ...(flags.type === undefined
      ? []
      : [{ title: "TYPE", width: 20, cell: (at: number) => capitalized(groups[at]!.type) }]),
    ...(flags.state === undefined ? [] : [{ title: "STATE", width: 20, cell: (at: number) => groups[at]!.state }]),
  ];
  const widths = columns.map(({ width }) => width);
  io.out(
    `${padded(
      columns.map(({ title }) => title),
      widths,
    )}\n`,
  );
  for (const at of groups.keys())
    io.out(
      `${padded(
        columns.map(({ cell }) => cell(at)),
        widths,
      )}\n`,
    );
}

async function describe(io: CliIo, admin: Admin, groupIds: readonly string[], flags: GroupsFlags): Promise<void> {
  const isVerbose = flags.verbose === true;
  const shown = flags.members === true ? "members" : flags.state === undefined ? "offsets" : "state";
  const [groups, committed, cluster] = await Promise.all([
    admin.describeGroups(groupIds),
    shown === "offsets" ? offsetsOfGroups(admin, groupIds) : [],
    shown === "state" ? admin.describeCluster() : null,
  ]);
  const places = committed.map(({ offsets }, at) => placesRead(groups[at]!, offsets));
  const endsOf = await lookUpEnds(admin, places.flat());
  for (const [at, group] of groups.entries()) {
    const { error, groupId, state } = group;
    if (error !== null) throw error;
    if (state === "Empty" || state === "Dead")
      io.error(`\nConsumer group '${groupId}' ${state === "Dead" ? "does not exist" : "has no active members"}.\n`);
    else if (state !== "Stable") io.error(`\nWarning: Consumer group '${groupId}' is rebalancing.\n`);
    if (shown === "members") describeMembers(io, group, isVerbose);
    else if (shown === "state") describeState(io, cluster!, group, isVerbose);
    else if (committed[at]!.error !== null) throw committed[at]!.error;
    else describeOffsets(io, group, committed[at]!.offsets, await endsOf(places[at]!), isVerbose);
  }
}

/** The partitions in which the group has an offset or a member, sorted. */
function placesRead({ members }: GroupDescription, offsets: readonly GroupOffset[]): Place[] {
  const all = [...offsets, ...members.flatMap(({ assignment }) => assignment)];
  return [...new Map(all.map((one) => [`${one.topic}-${one.partition}`, one])).values()].sort(byPartition);
}

/** `ends` is in the order of `placesRead`. */
function describeOffsets(
  io: CliIo,
  group: GroupDescription,
  offsets: readonly GroupOffset[],
  ends: readonly number[],
  isVerbose: boolean,
): void {
  const { groupId, members } = group;
  const committed = new Map(offsets.map((one) => [`${one.topic}-${one.partition}`, one]));
  const owners = new Map<string, GroupMember>();
  for (const member of members)
    for (const { partition, topic } of member.assignment) owners.set(`${topic}-${partition}`, member);
  const rows = placesRead(group, offsets).map(({ partition, topic }, at) => {
    const one: GroupOffset | undefined = committed.get(`${topic}-${partition}`);
    const offset = one === undefined || one.offset < 0 ? null : one.offset;
    const end = ends[at]! < 0 ? null : ends[at]!;
    const owner = owners.get(`${topic}-${partition}`);
    return [
      ...[
        groupId,
        topic,
        partition,
        ...(isVerbose ? [one === undefined || one.leaderEpoch < 0 ? "-" : one.leaderEpoch] : []),
      ],
      ...[offset ?? "-", end ?? "-", offset === null || end === null ? "-" : Math.max(0, end - offset)],
      ...[owner?.memberId ?? "-", owner?.clientHost ?? "-", owner?.clientId ?? "-"],
    ];
  });
  const titles = ["GROUP", "TOPIC", "PARTITION", ...(isVerbose ? ["LEADER-EPOCH"] : [])];
  titles.push("CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID");
  const growing = new Set(["GROUP", "TOPIC", "CONSUMER-ID", "HOST"]);
  table(io, titles, rows, (title) => (title === "PARTITION" ? 10 : title === "CLIENT-ID" ? 0 : 15), growing);
}

/** Prints an empty line and then a table. `widthOf` returns the width of a column. A column in `growing` becomes wider if one of its cells does not fit. */
export function table(
  io: CliIo,
  titles: readonly string[],
  rows: readonly (readonly (string | number)[])[],
  widthOf: (title: string) => number,
  growing: ReadonlySet<string>,
): void {
  const widths = titles.map((title, at) =>
    growing.has(title) ? Math.max(widthOf(title), ...rows.map((row) => String(row[at]).length)) : widthOf(title),
  );
  io.out(`\n${[titles, ...rows].map((row) => `${padded(row, widths)}\n`).join("")}`);
}

function describeMembers(io: CliIo, { groupId, members }: GroupDescription, isVerbose: boolean): void {
  const titles = ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS", ...(isVerbose ? ["ASSIGNMENT"] : [])];
  const rows = members.map(({ assignment, clientHost, clientId, memberId }) => [
    ...[groupId, memberId, clientHost, clientId, assignment.length],
    ...(isVerbose ? [assignmentText(assignment)] : []),
  ]);
  const last = titles.at(-1)!;
  table(
    io,
    titles,
    rows,
    (title) => (title === "ASSIGNMENT" ? 0 : title === last ? 16 : 15),
    new Set(titles.slice(0, 4)),
  );
}

/** Formats the partitions of a group member, for example `orders(0,1), payments(2)`. */
function assignmentText(assignment: readonly Place[]): string {
  const byTopic = new Map<string, number[]>();
  for (const { partition, topic } of [...assignment].sort(byPartition))
    byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  return byTopic.size === 0 ? "-" : Array.from(byTopic, ([topic, ids]) => `${topic}(${ids.join(",")})`).join(", ");
}

function describeState(io: CliIo, { nodes }: ClusterDescription, group: GroupDescription, isVerbose: boolean): void {
  const { assignor, coordinatorId, groupEpoch, groupId, members, state } = group;
  const place = nodes.find(({ nodeId }) => nodeId === coordinatorId);
  const coordinator = `${place?.host}:${place?.port}  (${coordinatorId})`;
  const epoch = groupEpoch < 0 ? "-" : groupEpoch;
  const titles = ["GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE"];
  titles.push(...(isVerbose ? ["GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH"] : []), "#MEMBERS");
  const row = [
    groupId,
    coordinator,
    assignor === "" ? "-" : assignor,
    state,
    ...(isVerbose ? [epoch, epoch] : []),
    members.length,
  ];
  const widths: Readonly<Record<string, number>> = {
    GROUP: 15,
    "COORDINATOR (ID)": 25,
    "ASSIGNMENT-STRATEGY": 20,
    STATE: 20,
    "GROUP-EPOCH": 15,
    "TARGET-ASSIGNMENT-EPOCH": 25,
  };
  table(
    io,
    titles,
    [row],
    (title) => widths[title] ?? 0,
    new Set(["GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY"]),
  );
}

async function remove(io: CliIo, admin: Admin, groupIds: readonly string[]): Promise<void> {
  const results = await admin.deleteGroups(groupIds);
  for (const warning of await offsetCopyWarnings(admin, groupIds)) io.error(warning);
  const failed = results.filter(({ error }) => error !== null);
  const done = results.filter(({ error }) => error === null).map(({ groupId }) => `'${groupId}'`);
  if (failed.length === 0)
    return io.out(`Deletion of requested consumer groups (${done.join(", ")}) was successful.\n`);
  if (done.length > 0) io.out(`\nThese consumer groups were deleted successfully: ${done.join(", ")}\n`);
  throw new CliFailure(
    [
      "Deletion of some consumer groups failed:",
      ...failed.map(({ error, groupId }) => `* Group '${groupId}' could not be deleted due to: ${error!.message}`),
    ].join("\n"),
  );
}

async function deleteOffsets(io: CliIo, admin: Admin, groupId: string, flags: GroupsFlags): Promise<void> {
  const places = await scopeOf(admin, flags, []);
  const results = await admin.deleteGroupOffsets(groupId, places);
  for (const warning of await offsetCopyWarnings(admin, [groupId])) io.error(warning);
  const failed = results.filter(({ error }) => error !== null);
  io.out(
    failed.length === 0
      ? `Request succeeded for deleting offsets from group ${groupId}.\n`
      : "Encountered some partition-level error, see the follow-up details.\n",
  );
  const rows = results.map(({ error, partition, topic }) => [
    topic,
    partition,
    error === null ? "Successful" : `Error: ${error.message}`,
  ]);
  table(io, ["TOPIC", "PARTITION", "STATUS"], rows, (title) => (title === "PARTITION" ? 10 : 15), new Set(["TOPIC"]));
  if (failed.length > 0) throw failed[0]!.error!;
}

async function reset(io: CliIo, admin: Admin, groupIds: readonly string[], flags: GroupsFlags): Promise<void> {
  requireOneReset(flags);
  if (flags.execute !== true && flags.dryRun !== true)
    io.error("WARN: No action will be performed as the --execute option is missing.\n");
  for (const { error, groupId, members, state } of await admin.describeGroups(groupIds))
    if (error === null && members.length > 0)
      throw new CliFailure(
        `Assignments can only be reset if the group '${groupId}' is inactive, but the current state is ${state}.`,
        "stop the group's members first",
      );
  const inFile = flags.fromFile === undefined ? null : await placesInFile(admin, flags.fromFile, groupIds);
  const planned = inFile ?? (await newPlacesOf(admin, groupIds, flags));
  for (const groupId of groupIds)
    if (inFile?.get(groupId)?.length === 0) io.out(`\nError: No reset plan for group ${groupId} found.\n`);
  // The new offsets of all groups are known now. The groups are changed only after that, so that an error while looking up the offsets leaves all groups as
  // they were.
  const commit = async ([groupId, places]: [string, readonly NewPlace[]]): Promise<void> =>
    throwRefused(await admin.alterGroupOffsets(groupId, places));
  if (flags.execute === true) await sideBySide(planned, commit, pipelinedCalls);
  printReset(io, planned, flags);
}

async function newPlacesOf(
  admin: Admin,
  groupIds: readonly string[],
  flags: GroupsFlags,
): Promise<Map<string, NewPlace[]>> {
  if (groupIds.length === 0) return new Map();
  const [groups, named] = await Promise.all([
    offsetsOfGroups(admin, [...new Set(groupIds)]),
    scopeOf(admin, flags, []),
  ]);
  throwRefused(groups);
  const places = groups.flatMap(({ groupId, offsets }) => {
    const committed = offsets.filter(({ offset }) => offset >= 0);
    const aim = aimOf(flags, new Map(committed.map((one) => [`${one.topic}-${one.partition}`, one.offset])));
    return (flags.topic.length > 0 ? named : committed).map(({ partition, topic }) => ({
      topic,
      partition,
      groupId,
      aim,
    }));
  });
  // Without a position for all groups, the aim of each is a function of its own offsets.
  const ownAim = (place: (typeof places)[number], log: LogBounds): number =>
    (place.aim as (place: Place, log: LogBounds) => number)(place, log);
  const planned = await planOffsets(admin, places, positionOf(flags) ?? ownAim);
  const byGroup = groupBy([...planned.keys()], (at) => places[at]!.groupId);
  return new Map(groupIds.map((groupId) => [groupId, (byGroup.get(groupId) ?? []).map((at) => planned[at]!)]));
}

function printReset(io: CliIo, planned: ReadonlyMap<string, readonly NewPlace[]>, flags: GroupsFlags): void {
  const rows = [...planned].flatMap(([groupId, places]) =>
    [...places].sort(byPartition).map(({ offset, partition, topic }) => [groupId, topic, partition, offset]),
  );
  if (flags.export === true) return io.out(offsetLines(rows, planned.size));
  const widthOf = (title: string): number => (title === "PARTITION" ? 10 : title === "NEW-OFFSET" ? 0 : 15);
  table(io, ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"], rows, widthOf, new Set(["GROUP", "TOPIC"]));
}
