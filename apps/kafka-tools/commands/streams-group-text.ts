// Formats a group for `kafka-streams-groups --describe`.
import type { Admin, StreamsGroupDescription } from "@blumfeld/client";
import { byPartition, offsetsAt, type Place } from "@blumfeld/operations/groups/offsets";
import type { CliIo } from "@blumfeld/terminal/io";
import { padded } from "../base/kafka-tool.ts";

type Tasks = Pick<StreamsGroupDescription["members"][number], "active" | "standby" | "warmup">;

function printEmpty(io: CliIo, { groupId, state }: StreamsGroupDescription): void {
  if (state === "Empty") io.out(`\nError: Streams group '${groupId}' has no active members.\n`);
}

export async function describeOffsets(
  io: CliIo,
  admin: Admin,
  group: StreamsGroupDescription,
  isVerbose: boolean,
): Promise<void> {
  if (group.members.length === 0) return;
  const places = taskPlaces(group);
  const [firsts, ends] = await Promise.all([offsetsAt(admin, places, "earliest"), offsetsAt(admin, places, "latest")]);
  const committed = new Map(
    (await admin.listGroupOffsets(group.groupId)).map((one) => [`${one.topic}-${one.partition}`, one]),
  );
  const rows = places.map(({ partition, topic }, at) => {
    const one = committed.get(`${topic}-${partition}`);
    const offset = one === undefined || one.offset < 0 ? null : one.offset;
    const lag = ends[at]! - (offset ?? firsts[at]!);
    const epoch = one === undefined || one.leaderEpoch < 0 ? "-" : one.leaderEpoch;
    const head = [group.groupId, topic, partition];
    return isVerbose ? [...head, offset ?? "-", epoch, ends[at]!, lag] : [...head, lag];
  });
  const titles = isVerbose ? ["CURRENT-OFFSET", "LEADER-EPOCH", "LOG-END-OFFSET", "OFFSET-LAG"] : ["OFFSET-LAG"];
  const widths = [groupWidth(group), Math.max(15, ...places.map(({ topic }) => topic.length)), 10];
  if (isVerbose) widths.push(15, 15, 15, 15);
  write(io, [["GROUP", "TOPIC", "PARTITION", ...titles], ...rows], widths);
}

/** The partitions that the group's active tasks read. */
function taskPlaces({ members, subtopologies }: StreamsGroupDescription): Place[] {
  const topicsOf = new Map(
    (subtopologies ?? []).map(({ id, repartitionSources = [], sourceTopics }) => [
      id,
      [...sourceTopics, ...repartitionSources.map(({ name }) => name)],
    ]),
  );
  const places = members.flatMap(({ active }) =>
    active.flatMap(({ partition, subtopology }) =>
      (topicsOf.get(subtopology) ?? []).map((topic) => ({ topic, partition })),
    ),
  );
  return [...new Map(places.map((one) => [`${one.topic}-${one.partition}`, one])).values()].sort(byPartition);
}

export function describeMembers(io: CliIo, group: StreamsGroupDescription, isVerbose: boolean): void {
  const { assignmentEpoch, groupId, members, topologyEpoch } = group;
  if (members.length === 0) return;
  const widthOf = (cell: (member: (typeof members)[number]) => string): number =>
    Math.max(15, ...members.map((member) => cell(member).length));
  const memberWidth = widthOf(({ memberId }) => memberId);
  const clientWidths = [widthOf(({ processId }) => processId), widthOf(({ clientId }) => clientId)];
  if (!isVerbose) {
    const rows = members.map((one) => [groupId, one.memberId, one.processId, one.clientId, tasksText(one, "")]);
    const titles = ["GROUP", "MEMBER", "PROCESS", "CLIENT-ID", "ASSIGNMENTS"];
    return write(io, [titles, ...rows], [groupWidth(group), memberWidth, ...clientWidths]);
  }
  // Kafka's tool prints no space between these two columns, the topology's epoch and the member's id.
  const joined = (epoch: number | string, memberId: string): string => String(epoch).padEnd(15) + memberId;
  const rows = members.map((one) => [
    ...[groupId, assignmentEpoch, joined(topologyEpoch, one.memberId), one.isClassic ? "classic" : "streams"],
    ...[one.memberEpoch, one.processId, one.clientId, tasksText(one, "") + tasksText(one.target, "TARGET-")],
  ]);
  const titles = ["GROUP", "TARGET-ASSIGNMENT-EPOCH", joined("TOPOLOGY-EPOCH", "MEMBER"), "MEMBER-PROTOCOL"];
  titles.push("MEMBER-EPOCH", "PROCESS", "CLIENT-ID", "ASSIGNMENTS");
  write(io, [titles, ...rows], [groupWidth(group), 25, 15 + memberWidth, 15, 15, ...clientWidths]);
}

/** Formats a group member's tasks, for example `ACTIVE: 0:[0,1]; STANDBY: 1:[2]; `. */
function tasksText({ active, standby, warmup }: Tasks, lead: string): string {
  const lists = { ACTIVE: active, STANDBY: standby, WARMUP: warmup };
  return Object.entries(lists)
    .map(([name, tasks]) => {
      const bySubtopology = new Map<string, number[]>();
      for (const { partition, subtopology } of tasks)
        bySubtopology.set(subtopology, [...(bySubtopology.get(subtopology) ?? []), partition]);
      const parts = Array.from(bySubtopology, ([id, partitions]) => `${id}:[${partitions.join(",")}]; `);
      return parts.length === 0 ? "" : `${lead}${name}: ${parts.join("")}`;
    })
    .join("");
}

export async function describeState(
  io: CliIo,
  admin: Admin,
  group: StreamsGroupDescription,
  isVerbose: boolean,
): Promise<void> {
  printEmpty(io, group);
  const { nodes } = await admin.describeCluster();
  const place = nodes.find(({ nodeId }) => nodeId === group.coordinatorId);
  const coordinator = `${place?.host}:${place?.port} (${group.coordinatorId})`;
  const epochs = isVerbose ? [group.groupEpoch, group.assignmentEpoch] : [];
  const titles = [
    "GROUP",
    "COORDINATOR (ID)",
    "ASSIGNOR",
    "STATE",
    ...(isVerbose ? ["GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH"] : []),
  ];
  const widths = [groupWidth(group), Math.max(25, coordinator.length), 15, 25, ...(isVerbose ? [15, 25] : [])];
  write(
    io,
    [
      [...titles, "#MEMBERS"],
      [group.groupId, coordinator, group.assignor ?? "", group.state, ...epochs, group.members.length],
    ],
    widths,
  );
}

function groupWidth({ groupId }: StreamsGroupDescription): number {
  return Math.max(15, groupId.length);
}

function write(io: CliIo, rows: readonly (readonly (string | number)[])[], widths: readonly number[]): void {
  io.out(rows.map((row) => `${padded(row, widths)}\n`).join(""));
}
