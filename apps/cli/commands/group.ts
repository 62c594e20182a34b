// `blum group`: lists consumer groups and their lag, resets their offsets, undoes a reset, deletes groups.

import type { Admin, ListedGroup } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { offsetCopyWarnings } from "@blumfeld/operations/groups/offset-copies";
import { byPartition, offsetsOfGroups } from "@blumfeld/operations/groups/offsets";
import { refuseShareGroup } from "@blumfeld/operations/groups/share-group-name";
import { undoGroupPrefix } from "@blumfeld/operations/groups/undo";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { withPlace, withYes } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textPairs, textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { addWhyCommand } from "../diagnosis/diagnosis-commands.ts";
import { lagOf, lagsOf, type PartitionLag, secondsText } from "../groups/lag.ts";
import { type ResetFlags, reset } from "../groups/reset.ts";

const examples = `
Examples:
  blum group list
  blum group describe orders
  blum group why orders
  blum group reset orders --topic payments --to earliest             shows what would be read again
  blum group reset orders --topic payments --to earliest --yes
  blum group reset orders --to 2026-01-31T08:00:00Z --yes            the first records from then on
  blum group reset orders --duration 2h --execute                    the records of the last two hours again
  blum group reset orders --shift -100 --yes
  blum group reset orders --undo --yes                               as it was before the last reset
  blum group delete orders`;

export function createGroupCommand(io: CliIo): Command {
  const group = new Command("group")
    .description("Consumer groups: lag, offsets, members.")
    .addHelpText("after", examples);
  withConnection(group.command("list").description("all groups and their lag"))
    .option("--state <state,…>", "only groups in these states")
    .option("--no-lag", "omit the lag, which needs each group's offsets")
    .option("--all", "include the hidden groups that remember offsets for --undo")
    .action((flags: ListFlags) => list(io, flags));
  withConnection(group.command("describe <group>").description("members, offsets and lag")).action(
    (name: string, flags: ConnectionFlags) => describe(io, name, flags),
  );
  addWhyCommand(group, io);
  const resetting = group
    .command("reset <group>")
    .description("change the committed offsets of a group without members");
  withYes(withPlace(withConnection(resetting)))
    .option("-t, --topic <topic,…>", "only these topics (default: all with committed offsets)")
    .option("-p, --partition <number>", "only this partition of the topics")
    .option("--shift <records>", "move by this many records: forwards, or backwards if negative")
    .option("--duration <time>", "the first record of the last 30s, 15m, 2h, 3d or PT1H30M")
    .option("--undo", "the offsets from before the last reset")
    .option("--no-undo", "do not save the old offsets for --undo")
    .action((name: string, flags: ResetFlags) => reset(io, name, flags));
  withConnection(
    group.command("delete <group...>").description("delete groups that have no members, and their offsets"),
  ).action((names: string[], flags: ConnectionFlags) => remove(io, names, flags));
  withConnection(
    group
      .command("remove-members <group> [instances...]")
      .description("remove all members, or static members by their instance ids; one that still runs joins again"),
  ).action((name: string, instances: string[], flags: ConnectionFlags) => removeMembers(io, name, instances, flags));
  return group;
}

async function removeMembers(
  io: CliIo,
  name: string,
  instances: readonly string[],
  flags: ConnectionFlags,
): Promise<void> {
  const removed = await withAdmin(io, flags, (admin) =>
    admin.removeMembers(name, instances.length === 0 ? null : instances),
  );
  const members = removed.map(({ error, instanceId, memberId }) => ({
    member: instanceId ?? memberId,
    error: error?.message ?? null,
  }));
  report(io, flags, { group: name, members }, () =>
    members.length === 0
      ? `group ${name} has no members\n`
      : members.map(({ error, member }) => `${member}: ${error ?? "removed"}\n`).join(""),
  );
  const failed = removed.find(({ error }) => error !== null);
  if (failed !== undefined) throw new CliFailure("some members were not removed", failed.error!.nextStep);
}

interface ListFlags extends ConnectionFlags {
  readonly state?: string;
  readonly lag?: boolean;
  readonly all?: boolean;
}

interface GroupRow extends ListedGroup {
  /** The number of records that the group still has to read, in all partitions together. Null if unknown or not requested. */
  readonly lag: number | null;
  /** The age in seconds of the oldest record that the group still has to read. 0 if it has read everything, null if unknown or not requested. */
  readonly lagSeconds: number | null;
}

async function list(io: CliIo, flags: ListFlags): Promise<void> {
  const states = flags.state?.split(",");
  const groups = await withAdmin(io, flags, async (admin) => {
    const listed = await admin.listGroups(states === undefined ? {} : { states });
    const shown = listed.filter(({ groupId }) => flags.all === true || !groupId.startsWith(undoGroupPrefix));
    return flags.lag === false ? shown.map(withoutLag) : withLags(admin, io, flags, shown);
  });
  groups.sort((one, other) => (one.groupId < other.groupId ? -1 : 1));
  report(io, flags, { groups }, () =>
    textTable(
      [
        { title: "GROUP", cell: ({ groupId }) => groupId },
        { title: "TYPE", cell: ({ type }) => type || "-" },
        { title: "PROTOCOL", cell: ({ protocolType }) => protocolType || "-" },
        { title: "STATE", cell: ({ state }) => state || "-" },
        { title: "LAG", align: "right", cell: ({ lag }) => lag ?? "-" },
        { title: "BEHIND", align: "right", cell: ({ lagSeconds }) => secondsText(lagSeconds) },
      ],
      groups,
    ),
  );
}

function withoutLag(group: ListedGroup): GroupRow {
  return { ...group, lag: null, lagSeconds: null };
}

async function withLags(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  groups: readonly ListedGroup[],
): Promise<GroupRow[]> {
  // Leave out share groups, because they have no committed offsets.
  const asked = groups.filter(({ type }) => type !== "share");
  const found = await offsetsOfGroups(
    admin,
    asked.map(({ groupId }) => groupId),
  );
  // The user may lack the permission to describe a group, or it was deleted meanwhile. It is shown without its lag.
  const committed = new Map(
    found.filter(({ error }) => error === null).map(({ groupId, offsets }) => [groupId, offsets]),
  );
  const lags = await lagsOf(admin, io, flags, [...committed.values()], Date.now());
  const lagByGroup = new Map([...committed.keys()].map((groupId, at) => [groupId, lags[at]!]));
  return groups.map((group) => {
    const partitions = lagByGroup.get(group.groupId);
    return partitions === undefined ? withoutLag(group) : { ...group, ...totalOf(partitions) };
  });
}

function totalOf(partitions: readonly PartitionLag[]): { readonly lag: number; readonly lagSeconds: number | null } {
  const seconds = partitions.flatMap(({ lagSeconds }) => (lagSeconds === null ? [] : [lagSeconds]));
  const isKnown = seconds.length > 0 || partitions.every(({ lag }) => lag === null || lag === 0);
  return {
    lag: sum(partitions, ({ lag }) => lag ?? 0),
    lagSeconds: isKnown ? seconds.reduce((most, one) => Math.max(most, one), 0) : null,
  };
}

async function describe(io: CliIo, name: string, flags: ConnectionFlags): Promise<void> {
  const facts = await withAdmin(io, flags, async (admin) => {
    const [group] = await admin.describeGroups([name]);
    if (group?.error?.code === "GROUP_ID_NOT_FOUND") await refuseShareGroup(admin, name, "describe");
    if (group?.error != null) throw group.error;
    const ownerOf = new Map<string, string>();
    for (const { assignment, memberId } of group!.members)
      for (const { topic, partition } of assignment) ownerOf.set(`${topic}-${partition}`, memberId);
    const lags = await lagOf(admin, io, flags, await admin.listGroupOffsets(name), Date.now());
    const partitions = lags.map((lag) => ({ ...lag, memberId: ownerOf.get(`${lag.topic}-${lag.partition}`) ?? null }));
    return { ...group!, error: undefined, ...totalOf(lags), partitions: partitions.sort(byPartition) };
  });
  report(io, flags, facts, () => {
    const head = textPairs([
      ["group", facts.groupId],
      ["type", facts.type],
      ["state", facts.state],
      ["assignor", facts.assignor || "-"],
      ["members", facts.members.length],
      ["lag", facts.lag],
      ["behind", secondsText(facts.lagSeconds)],
    ]);
    const table = textTable(
      [
        { title: "TOPIC", cell: ({ topic }) => topic },
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "OFFSET", align: "right", cell: ({ offset }) => (offset < 0 ? "-" : offset) },
        { title: "END", align: "right", cell: ({ endOffset }) => endOffset },
        { title: "LAG", align: "right", cell: (row) => row.lag ?? "-" },
        { title: "BEHIND", align: "right", cell: ({ lagSeconds }) => secondsText(lagSeconds) },
        { title: "MEMBER", cell: ({ memberId }) => memberId ?? "-" },
      ],
      facts.partitions,
    );
    return `${head}\n${table}`;
  });
}

async function remove(io: CliIo, names: readonly string[], flags: ConnectionFlags): Promise<void> {
  const results = await withAdmin(io, flags, async (admin) => {
    const deleted = await admin.deleteGroups(names);
    for (const warning of await offsetCopyWarnings(admin, names)) io.error(warning);
    return deleted;
  });
  const groups = results.map(({ groupId, error }) => ({ groupId, error: error?.message ?? null }));
  report(io, flags, { groups }, () =>
    groups.map(({ groupId, error }) => `${groupId}: ${error ?? "deleted"}\n`).join(""),
  );
  const failed = results.find(({ error }) => error !== null);
  if (failed !== undefined) throw new CliFailure("some groups were not deleted", failed.error!.nextStep);
}
