// Plans for changes of groups: moving offsets, removing members, deleting groups. The offsets that a move overwrites are saved in the same way as by `blum
// group reset`, so the page and the command can undo each other's work.

import { isDeepStrictEqual } from "node:util";
import { sum } from "@blumfeld/core/base";
import type { LogPlace } from "@blumfeld/core/model";
import { offsetCopyWarnings } from "@blumfeld/operations/groups/offset-copies";
import {
  type OffsetGoal as CliGoal,
  type OffsetMove as CliMove,
  carryOut,
  type OffsetPlan,
  planMoves,
  planUndo,
} from "@blumfeld/operations/groups/offset-moves";
import { offsetsAt } from "@blumfeld/operations/groups/offsets";
import type { OffsetGoal, OffsetMove, Plan } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { cut } from "../decoding/decoder.ts";
import { maskText } from "../decoding/masking.ts";
import { guessed } from "../decoding/plain-forms.ts";
import { rawRecord } from "../decoding/raw-record.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { groupTypeOf } from "../watch/group-list.ts";
import { topicIds } from "./outdated.ts";
import { countText, info, loss, one, outcomes, type Planner, regretMs, type Sheet, sheet, warning } from "./planned.ts";

const previewedMax = 50;
const previewCharsMax = 80;

type Move = Extract<Parameters<typeof planMove>[1], { readonly kind: "group.move" }>;

function goalOf(to: OffsetGoal, nowMs: number): CliGoal {
  const place = (one: LogPlace): CliGoal => ({ kind: "place", place: one });
  if (to === "undo") return { kind: "undo" };
  if (to === "beginning" || to === "end") return place(to);
  if ("timeMs" in to) return place({ timestamp: to.timeMs });
  if ("agoMs" in to) return place({ timestamp: Math.max(0, nowMs - to.agoMs) });
  if ("shift" in to && Number.isSafeInteger(to.shift)) return { kind: "shift", shift: to.shift };
  if ("offset" in to && Number.isSafeInteger(to.offset) && to.offset >= 0) return place(to.offset);
  throw badRequest(
    "the offsets have to be moved somewhere",
    "name a time, an offset of 0 or more, an integer to shift by, the beginning or the end",
  );
}

function flagsOf(to: OffsetGoal): string[] {
  if (to === "undo") return ["--undo"];
  if (to === "beginning" || to === "end") return ["--to", to === "end" ? "latest" : "earliest"];
  if ("timeMs" in to) return ["--to", new Date(to.timeMs).toISOString()];
  if ("agoMs" in to) return ["--duration", `${Math.max(1, Math.round(to.agoMs / 1_000))}s`];
  return "shift" in to ? ["--shift", String(to.shift)] : ["--to", String(to.offset)];
}

async function movesOf(
  { admin, clock }: ClusterView["parts"],
  { group, partitions, to, topics }: Move,
  nowMs = clock.wallMs(),
): Promise<OffsetPlan> {
  const named = topics ?? (partitions === undefined ? null : [...new Set(partitions.map(({ topic }) => topic))]);
  const goal = goalOf(to, nowMs);
  const plan = goal.kind === "undo" ? await planUndo(admin, group, named) : await planMoves(admin, group, named, goal);
  if (partitions === undefined) return plan;
  const wanted = new Set(partitions.map(({ partition, topic }) => `${topic}-${partition}`));
  const moves = plan.moves.filter(({ partition, topic }) => wanted.delete(`${topic}-${partition}`));
  if (wanted.size > 0 || moves.length === 0)
    throw badRequest(
      `${goal.kind === "undo" ? "the last move has not changed" : "there is no partition"} ${[...wanted].join(", ")}`,
      "name a partition from the group's page",
    );
  return { ...plan, moves };
}

/** The members of the group, who have to leave before its offsets can be changed. */
async function membersOf({ admin, groups }: ClusterView, group: string): Promise<Plan["waitsFor"]> {
  const options = { timeoutMs: 5_000 };
  const type = groupTypeOf((await groups.find(group))?.type ?? "");
  const [described] =
    type === "streams"
      ? await admin.describeStreamsGroups([group], options)
      : await admin.describeGroups([group], options);
  if (described!.error !== null) return [];
  return described!.members.map(({ clientHost, clientId, memberId }) => ({
    member: memberId,
    clientId,
    host: clientHost.replace(/^\//, ""),
  }));
}

async function shownMoves({ admin, parts: { rules } }: ClusterView, moves: readonly CliMove[]): Promise<OffsetMove[]> {
  const previewed = moves.filter(({ to }) => to >= 0).slice(0, previewedMax);
  const firsts = new Map<CliMove, OffsetMove["first"]>();
  const readFirst = async (move: CliMove): Promise<void> => {
    // A request for each, because a broker exceeds `bytesMax` only for the first partition of a response.
    const place = { topic: move.topic, partition: move.partition, offset: move.to, bytesMax: 1 };
    const { batches } = (await admin.readLogs([place], { timeoutMs: 5_000 }))[0]!;
    for (const batch of batches) {
      if (batch.mark !== null || firsts.has(move)) continue;
      const cursor = batch.cursor();
      while (cursor.next()) {
        if (cursor.offset < move.to) continue;
        const { key, offset, timeMs, value } = rawRecord(batch, cursor, 4_096);
        const text = (part: typeof key, name: "key" | "value"): string | null =>
          part === null
            ? null
            : rules?.maskOf(move.topic) != null
              ? maskText
              : cut(guessed(part.bytes, name, part.bytes.length === part.length).text, previewCharsMax);
        firsts.set(move, { offset, timeMs, key: text(key, "key"), value: text(value, "value") });
        break;
      }
    }
  };
  await Promise.all(previewed.map(readFirst));
  return moves.map((move) => {
    const { offset, partition, readAgain, skipped, to, topic } = move;
    const position = (at: number): number | null => (at < 0 ? null : at);
    return {
      topic,
      partition,
      from: position(offset),
      to: position(to),
      readAgain,
      skipped,
      first: firsts.get(move) ?? null,
    };
  });
}

async function moveSheet(view: ClusterView, change: Move, { moves }: OffsetPlan): Promise<Sheet> {
  const { group, partitions, to, topics } = change;
  const again = sum(moves, (move) => move.readAgain);
  const skipped = sum(moves, (move) => move.skipped);
  const waitsFor = await membersOf(view, group);
  const named = topics === undefined ? [] : ["--topic", topics.join(",")];
  // `blum group reset` moves whole topics. Kafka's tool takes single partitions.
  const commands =
    partitions === undefined
      ? [blum("group", "reset", group, ...flagsOf(to), ...named, "--yes")]
      : moves.map(({ partition, to: offset, topic }) =>
          blum(
            "kafka-consumer-groups",
            ...["--group", group, "--topic", `${topic}:${partition}`],
            ...["--reset-offsets", "--to-offset", Math.max(0, offset), "--execute"],
          ),
        );
  const outside = moves.filter(({ offset, to: reached }) => {
    if (typeof to !== "object") return false;
    return "offset" in to ? reached !== to.offset : "shift" in to && offset >= 0 && reached !== offset + to.shift;
  });
  return sheet(to === "undo" ? `Undo the last move of ${group}` : `Move offsets of ${group}`, {
    effects: [
      ...(again === 0 ? [] : [info(`${countText(again, "offset")} will be read again.`)]),
      ...(skipped === 0 ? [] : [warning(`${countText(skipped, "offset")} will be skipped.`)]),
      ...(again + skipped === 0 ? [info("The group stays where it is.")] : []),
      ...(waitsFor.length === 0
        ? []
        : [
            warning(
              `${countText(waitsFor.length, "member runs", "members run")}. If the offsets move before the members have left, you are asked again.`,
            ),
          ]),
      ...(outside.length === 0
        ? []
        : [
            warning(
              `In ${countText(outside.length, "partition")} that offset is outside the log, so the group moves to the log's beginning or end.`,
            ),
          ]),
    ],
    moves: await shownMoves(view, moves),
    commands,
    undo: to === "undo" ? null : blum("group", "reset", group, "--undo", "--yes"),
    waitsFor,
  });
}

/** The group moves to the offsets of the preview, even if "the end" or "two hours ago" is another offset by then. */
export const planMove: Planner<"group.move"> = async ({ view }, change) => {
  const { admin, clock } = view.parts;
  const plannedMs = clock.wallMs();
  const plan = await movesOf(view.parts, change, plannedMs);
  const isUndo = change.to === "undo";
  const factsOf = async ({ atMs, moves }: OffsetPlan) => [
    atMs,
    moves.map(({ offset, partition, to, topic }) => `${topic}-${partition} ${offset} ${isUndo ? to : ""}`).sort(),
    await topicIds(admin, moves.map(({ topic }) => topic).sort()),
  ];
  const facts = await factsOf(plan);
  const isInLog = async (): Promise<boolean[]> => {
    const firsts = await offsetsAt(admin, plan.moves, "earliest");
    return plan.moves.map(({ to }, at) => to >= firsts[at]!);
  };
  const wasInLog = await isInLog();
  return {
    sheet: await moveSheet(view, change, plan),
    waitsFor: () => membersOf(view, change.group),
    isCurrent: async () =>
      isDeepStrictEqual(facts, await factsOf(await movesOf(view.parts, change, plannedMs))) &&
      isDeepStrictEqual(wasInLog, await isInLog()),
    apply: () =>
      one(
        change.group,
        () => carryOut(admin, change.group, plan.moves, !isUndo, clock.wallMs()),
        `Moved ${change.group}.`,
      ),
  };
};

export const planRemoveMembers: Planner<"group.removeMembers"> = async ({ view }, { group, members }) => {
  const present = await membersOf(view, group);
  const instances = members ?? [];
  return {
    sheet: sheet(`Put members out of ${group}`, {
      effects: [
        info(
          `${countText(members === null ? present.length : members.length, "member")} will leave, and the others take over their partitions.`,
        ),
        warning("A member that still runs joins again."),
      ],
      commands: [blum("group", "remove-members", group, ...instances)],
    }),
    facts: members === null ? present.map(({ member }) => member).sort() : null,
    async *apply() {
      const removed = await view.admin.removeMembers(group, members, { timeoutMs: 15_000 });
      yield* outcomes(
        removed.map(({ error, instanceId, memberId }) => ({ about: instanceId ?? memberId, error })),
        "The members have left.",
      );
    },
  };
};

export const planDeleteGroups: Planner<"group.delete"> = async ({ view }, { groups }) => {
  if (!Array.isArray(groups) || groups.length === 0) throw badRequest("no group is named");
  const waitsFor = (await Promise.all(groups.map((group) => membersOf(view, group)))).flat();
  const warnings = await offsetCopyWarnings(view.admin, groups);
  return {
    sheet: sheet(`Delete ${groups.join(", ")}`, {
      effects: [
        loss("The committed offsets are lost. A consumer that joins again begins where its own settings say."),
        ...warnings.map((line) => warning(line.trim())),
      ],
      commands: [blum("group", "delete", ...groups)],
      delayMs: regretMs,
      refused:
        waitsFor.length === 0
          ? []
          : [
              {
                code: "NON_EMPTY_GROUP",
                message: `${countText(waitsFor.length, "member runs", "members run")}`,
                nextStep: "stop them first",
                field: null,
              },
            ],
    }),
    facts: (await view.admin.listOffsetsOfGroups(groups)).map(({ offsets }) =>
      offsets.map(({ offset, partition, topic }) => `${topic}-${partition} ${offset}`).sort(),
    ),
    async *apply() {
      const deleted = await view.admin.deleteGroups(groups, { timeoutMs: 15_000 });
      view.groups.listed.outdate();
      yield* outcomes(
        deleted.map(({ error, groupId }) => ({ about: groupId, error })),
        `Deleted ${groups.join(", ")}.`,
      );
    },
  };
};
