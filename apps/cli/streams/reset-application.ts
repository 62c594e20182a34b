// `blum streams reset`: resets a streams application. Its group reads the input topics again from a chosen place. The application's internal topics, which
// have its state, are deleted.

import type { Admin } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";
import { offsetCopiesTopic } from "@blumfeld/core/model";
import { partitionsOf } from "@blumfeld/operations/groups/offsets";
import { planOffsets } from "@blumfeld/operations/groups/plan-offsets";
import { hasInternalName } from "@blumfeld/operations/streams/internal-topics";
import { type ConnectionFlags, withAdmin } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { placeOption } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";

export interface ResetFlags extends ConnectionFlags, PlanFlags {
  readonly to: string;
}

interface Plan {
  readonly offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[];
  /** The application's internal topics, which are deleted. */
  readonly topics: readonly string[];
  /** Topics that are not deleted, because their names fit another application too. */
  readonly kept: readonly string[];
}

export async function resetApplication(io: CliIo, id: string, flags: ResetFlags): Promise<void> {
  const place = placeOption("--to", flags.to);
  const executed = isConfirmed(flags);
  const plan = await withAdmin(io, flags, async (admin) => {
    const found = await planOf(admin, id, place);
    if (executed) await execute(admin, id, found);
    return found;
  });
  report(io, flags, { application: id, executed, ...plan }, () => {
    const table = textTable(
      [
        { title: "TOPIC", cell: ({ topic }) => topic },
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "NEW OFFSET", align: "right", cell: ({ offset }) => offset },
      ],
      plan.offsets,
    );
    const deleted = [
      ...plan.topics.map((topic) => `${executed ? "deleted" : "to delete"}: ${topic}\n`),
      ...plan.kept.map((topic) => `kept, because it may belong to another application: ${topic}\n`),
    ].join("");
    if (!executed) return `${table}${deleted}Nothing was changed. Add --yes to reset the application.\n`;
    return `${table}${deleted}Also call cleanUp() in each instance before start(), or delete the folder ${id} in its stateDirectory.\n`;
  });
}

/** The topics that an application reads, and its internal topics. They need not exist. */
interface ApplicationTopics {
  readonly inputs: readonly string[];
  readonly own: readonly string[];
  readonly kept: readonly string[];
}

function checkStopped(id: string, memberCount: number): void {
  if (memberCount > 0)
    throw new CliFailure(`${id} is running: it has ${memberCount} members`, "stop all its instances first");
}

/** With the streams protocol, the group knows the application's topology. */
async function topicsOf(admin: Admin, id: string, existing: readonly string[]): Promise<ApplicationTopics> {
  const groups = await admin.listGroups();
  const groupIds = groups.map(({ groupId }) => groupId);
  const isClassic = groups.some(({ groupId, type }) => groupId === id && (type === "classic" || type === ""));
  if (isClassic) return classicTopicsOf(admin, id, existing, groupIds);
  const [group] = await admin.describeStreamsGroups([id]);
  const { error, members, subtopologies } = group!;
  if (error !== null) throw error;
  checkStopped(id, members.length);
  if (subtopologies === null) throw new CliFailure(`${id} has not told its topology yet`, "start it once");
  const own = subtopologies.flatMap(({ changelogTopics = [], repartitionSources = [] }) =>
    [...changelogTopics, ...repartitionSources].map(({ name }) => name),
  );
  own.push(offsetCopiesTopic(id));
  return { inputs: subtopologies.flatMap(({ sourceTopics }) => sourceTopics), own, kept: [] };
}

/** A classic group knows no topology. So the inputs are the topics for which the group has offsets, and the internal topics are found by their names. */
async function classicTopicsOf(
  admin: Admin,
  id: string,
  existing: readonly string[],
  groupIds: readonly string[],
): Promise<ApplicationTopics> {
  const [group] = await admin.describeGroups([id]);
  if (group!.error !== null) throw group!.error;
  checkStopped(id, group!.members.length);
  const named = existing.filter((name) => hasInternalName(id, name));
  // The topics of the application "words-2" also have names that the application "words" could use.
  const isOthers = (name: string) => groupIds.some((other) => other.length > id.length && hasInternalName(other, name));
  const read = (await admin.listGroupOffsets(id)).map(({ topic }) => topic);
  const own = named.filter((name) => !isOthers(name));
  return { inputs: read.filter((name) => !own.includes(name)), own, kept: named.filter(isOthers) };
}

async function planOf(admin: Admin, id: string, place: LogPlace): Promise<Plan> {
  const existing = new Set((await admin.listTopics()).map(({ name }) => name));
  const { inputs: read, kept, own } = await topicsOf(admin, id, [...existing]);
  const inputs = [...new Set(read)].filter((name) => existing.has(name));
  const planned = await planOffsets(admin, await partitionsOf(admin, inputs), place);
  return {
    offsets: planned.map(({ offset, partition, topic }) => ({ topic, partition, offset })),
    topics: [...new Set(own)].filter((name) => existing.has(name)).sort(),
    kept,
  };
}

async function execute(admin: Admin, id: string, { offsets, topics }: Plan): Promise<void> {
  // The internal topics are deleted here and created again by the brokers. So set the group's offsets in these topics to 0.
  const committed = await admin.listGroupOffsets(id);
  const own = committed.filter(({ topic }) => topics.includes(topic));
  const moved = [...offsets, ...own.map(({ partition, topic }) => ({ topic, partition, offset: 0 }))];
  if (moved.length > 0)
    for (const { error } of await admin.alterGroupOffsets(id, moved)) if (error !== null) throw error;
  if (topics.length > 0) for (const { error } of await admin.deleteTopics([...topics])) if (error !== null) throw error;
}
