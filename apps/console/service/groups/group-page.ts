// `api/group`: one group of any type with all details: where it stands in each partition, who reads it, and why it is behind.

import type { Admin, GroupOffset, ListedGroup } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { positionsAmong } from "@blumfeld/core/model";
import { type OpenTransaction, openTransactionAt } from "@blumfeld/operations/diagnosis/open-transaction";
import type {
  GroupHistory,
  GroupPage,
  GroupPartition,
  GroupType,
  MemberRow,
  Part,
  Place,
  WaitingRecord,
} from "../../contract/index.ts";
import { partOf, wholePart } from "../base/cached.ts";
import { ConsoleError, failureOf } from "../base/console-error.ts";
import { ratesAt } from "../base/count-history.ts";
import { permissionsOf } from "../base/permissions.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { watchedCause } from "../watch/group-cause.ts";
import { groupTypeOf } from "../watch/group-list.ts";
import { groupRow } from "../watch/group-watch.ts";
import { partitionEnds } from "../watch/partition-ends.ts";
import { inputsOf, streamsProgram } from "./streams-program.ts";
import { keptOffsets } from "./undo.ts";

interface Members {
  readonly coordinator: number | null;
  readonly operations: number | null;
  readonly members: readonly MemberRow[];
}

export async function groupPage(view: ClusterView, id: string): Promise<GroupPage> {
  const { admin, principal } = view.parts;
  const listed = await view.groups.find(id);
  if (listed === undefined)
    throw new ConsoleError("NOT_FOUND", `there is no group ${id}`, "it may have been deleted, or you may not see it");
  const type = groupTypeOf(listed.type);
  const [members, partitions, undo] = await Promise.all([
    partOf(view.parts, () => membersOf(admin, type, id)),
    partOf(view.parts, () => partitionsOf(view, listed), 3_000),
    partOf(view.parts, () => keptOffsets(admin, id)),
  ]);
  const owners = new Map(
    (members.value?.members ?? []).flatMap((member) => member.partitions.map((place) => [keyOf(place), member])),
  );
  const owned = (partitions.value ?? []).map((one) => {
    const member = owners.get(keyOf(one));
    return member === undefined ? one : { ...one, member: member.id, host: member.host };
  });
  const now = { ...listed, state: listed.state };
  const held = owned.find(({ state }) => state === "transaction");
  const open = held === undefined ? null : await openTransactionAt(admin, held, held.committed!);
  const transaction = open === null ? null : { ...open, topic: held!.topic, partition: held!.partition };
  const row = rowOf(view, now, owned, members.value?.members ?? null, transaction);
  // The partitions of a slow group wait for their turn.
  const isSlow = row.cause?.kind === "slow" || row.cause?.kind === "member" || row.cause?.kind === "uneven";
  const shown = owned.map(
    (one): GroupPartition =>
      isSlow && one.state === "standsStill" ? { ...one, state: "behind", stillSinceMs: null } : one,
  );
  const { value: kept } = undo;
  return {
    row,
    can: permissionsOf(
      members.value?.operations ?? null,
      principal,
      { resourceType: "group", resourceName: id },
      {
        moveOffsets: "read",
        removeMembers: "read",
        delete: "delete",
      },
    ),
    coordinator: members.value?.coordinator ?? null,
    members: { ...members, value: members.value?.members ?? null },
    partitions: { ...partitions, value: partitions.value === null ? null : shown },
    waiting:
      row.cause?.kind === "stuck"
        ? await partOf(view.parts, () => waitingRecord(view, row.cause as WaitingPlace))
        : noWaiting,
    transaction,
    history: historyOf(view, id),
    undo: { ...undo, value: kept === null ? null : { movedMs: kept.atMs, partitions: kept.before.length } },
    streams: type === "streams" ? await partOf(view.parts, () => streamsProgram(view, id)) : null,
  };
}

type WaitingPlace = Place & { readonly offset: number };
const noWaiting: Part<WaitingRecord> = wholePart(null as unknown as WaitingRecord, 0);

const keyOf = ({ partition, topic }: Place): string => `${topic}-${partition}`;

export async function membersOf(admin: Admin, type: GroupType, id: string): Promise<Members> {
  const options = { timeoutMs: 5_000 };
  if (type === "share") {
    const [group] = await admin.describeShareGroups([id], options);
    if (group!.error !== null) throw group!.error;
    const members = group!.members.map((member) => memberRow({ ...member, instanceId: null }));
    return { coordinator: group!.coordinatorId, operations: null, members };
  }
  if (type === "streams") {
    const [group] = await admin.describeStreamsGroups([id], options);
    if (group!.error !== null) throw group!.error;
    const members = group!.members.map((member) =>
      memberRow({ ...member, instanceId: null, assignment: inputsOf(member.active, group!.subtopologies ?? []) }),
    );
    return { coordinator: group!.coordinatorId, operations: null, members };
  }
  const [group] = await admin.describeGroups([id], { ...options, includeAuthorizedOperations: true });
  // For a group that has committed offsets but no members, Kafka answers that there is no such group. The page shows it all the same.
  if (group!.error !== null && group!.error.code !== "GROUP_ID_NOT_FOUND") throw group!.error;
  return {
    coordinator: group!.coordinatorId,
    operations: group!.authorizedOperations,
    members: group!.members.map(memberRow),
  };
}

const memberRow = (member: {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly assignment: readonly Place[];
}): MemberRow => ({
  id: member.memberId,
  instanceId: member.instanceId,
  clientId: member.clientId,
  host: member.clientHost.replace(/^\//, ""),
  partitions: member.assignment,
});

export async function committedOffsets(admin: Admin, type: GroupType, id: string): Promise<readonly GroupOffset[]> {
  if (type !== "share") return positionsAmong(await admin.listGroupOffsets(id, null, { timeoutMs: 5_000 }));
  const found = await admin.describeShareGroupOffsets(id, null, { timeoutMs: 5_000 });
  return found.map(({ error, partition, startOffset, topic }) => {
    return { topic, partition, offset: startOffset, leaderEpoch: -1, metadata: null, error };
  });
}

async function partitionsOf(view: ClusterView, listed: ListedGroup): Promise<GroupPartition[]> {
  const type = groupTypeOf(listed.type);
  const id = listed.groupId;
  const { admin, clock } = view.parts;
  const committed = [...(await committedOffsets(admin, type, id))].sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  );
  const { ends, firsts, stable } = await partitionEnds(admin, committed, 3_000);
  const places = committed.map(({ offset, partition, topic }, at) => {
    const first = Math.max(0, firsts[at]!.offset);
    const end = ends[at]!.offset;
    return { topic, partition, offset: Math.max(offset, first), end };
  });
  const behind = places.filter(({ end, offset }, at) => committed[at]!.offset >= 0 && end > offset);
  await view.groups.waiting.read(behind);
  const nowMs = clock.wallMs();
  return committed.map(({ metadata, offset, partition, topic }, at): GroupPartition => {
    const { error } = ends[at]!;
    const place = places[at]!;
    const base = { topic, partition, committed: offset < 0 ? null : offset, metadata, member: null, host: null };
    const nothing = { end: null, behind: null, behindMs: null, lost: 0, stillSinceMs: null };
    if (error !== null)
      return {
        ...base,
        ...nothing,
        state: error.code === "UNKNOWN_TOPIC_OR_PARTITION" ? "gone" : "behind",
        error: failureOf(error),
      };
    if (offset < 0) return { ...base, ...nothing, end: place.end, state: "unread", error: null };
    const next = place.end > place.offset ? view.groups.waiting.next(place) : null;
    const left = next === null ? 0 : Math.max(0, place.end - place.offset);
    const stillSinceMs = left === 0 ? null : view.groups.stillSince(id, topic, partition, offset);
    const isStill = stillSinceMs !== null && nowMs - stillSinceMs >= view.groups.patienceMsOf(listed);
    const isHeld = left > 0 && stable[at]!.error === null && stable[at]!.offset <= place.offset;
    return {
      ...base,
      end: place.end,
      behind: left,
      behindMs: next === undefined ? null : next === null ? 0 : Math.max(0, nowMs - next.timeMs),
      lost: Math.max(0, place.offset - offset),
      stillSinceMs: isStill ? stillSinceMs : null,
      state: left === 0 ? "keepsUp" : isHeld ? "transaction" : isStill ? "standsStill" : "behind",
      error: null,
    };
  });
}

/** Makes the group's row from current figures. If an open transaction holds the group's consumers back, the row names this transaction. */
function rowOf(
  view: ClusterView,
  listed: ListedGroup,
  partitions: readonly GroupPartition[],
  members: readonly MemberRow[] | null,
  transaction: (OpenTransaction & Place) | null,
) {
  const { groupId: id } = listed;
  const { groups, parts } = view;
  const row = groupRow(listed, groups.stateOf(id), groups.behind.counts(id).slice(-12));
  const nowMs = parts.clock.wallMs();
  const late = partitions.filter(({ behind }) => (behind ?? 0) > 0);
  const behindMs = late.reduce<number | null>(
    (most, one) => (one.behindMs === null ? most : Math.max(most ?? 0, one.behindMs)),
    null,
  );
  const facts = {
    nowMs,
    state: listed.state,
    emptySinceMs: groups.emptySinceMs(id),
    rebalances: groups.rebalancesOf(id),
    behind: late.map(({ behind, committed, partition, state, stillSinceMs, topic }) => ({
      topic,
      partition,
      behind: behind!,
      committed: committed ?? 0,
      stillSinceMs: stillSinceMs ?? nowMs,
      transaction:
        state === "transaction" && transaction?.topic === topic && transaction.partition === partition
          ? transaction
          : null,
    })),
    members: members?.map((one) => ({ name: `${one.clientId} on ${one.host}`, partitions: one.partitions })),
    partitionCount: partitions.length,
    written: groups.written.rate(id),
    done: groups.done.rate(id),
  };
  return {
    ...row,
    members: members?.length ?? null,
    topics: new Set(partitions.map(({ topic }) => topic)).size,
    behind: sum(partitions, (one) => one.behind ?? 0),
    behindMs: late.length === 0 ? 0 : behindMs,
    lost: sum(partitions, (one) => one.lost),
    cause: watchedCause(facts, behindMs, groups.patienceMsOf(listed)),
  };
}

async function waitingRecord(
  { groups, parts }: ClusterView,
  { offset, partition, topic }: WaitingPlace,
): Promise<WaitingRecord> {
  const [end] = await parts.admin.findOffsets([{ topic, partition, spec: "latest" }]);
  await groups.waiting.read([{ topic, partition, offset, end: end!.offset }]);
  const next = groups.waiting.next({ topic, partition, offset, end: end!.offset });
  if (next == null) throw new ConsoleError("NOT_FOUND", `${topic}-${partition} has no record at offset ${offset}`);
  const [around] = await parts.admin.readLogs(
    [{ topic, partition, offset: Math.max(0, offset - 50), bytesMax: 65_536 }],
    { timeoutMs: 5_000 },
  );
  const sizes = around!.batches
    .filter(({ mark }) => mark === null)
    .map(({ view }) => view.sizeBytes / Math.max(1, view.recordCount));
  const usualBytes =
    sizes.length === 0 ? null : Math.round(sizes.sort((one, other) => one - other)[Math.floor(sizes.length / 2)]!);
  return { topic, partition, offset: next.offset, bytes: next.bytes, usualBytes, timeMs: next.timeMs };
}

function historyOf({ groups }: ClusterView, id: string): GroupHistory {
  const behind = groups.behind.upToNow();
  const atMs = behind.timesMs;
  return {
    atMs,
    behind: behind.counts(id),
    written: ratesAt(atMs, groups.written.upToNow().rates(id)),
    done: ratesAt(atMs, groups.done.upToNow().rates(id)),
  };
}
