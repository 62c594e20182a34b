// Static members of streams groups join, leave and return, and the responses must be those of Apache Kafka 4.4.
// With COMPAT_RECORD=1 the requests go to Apache Kafka, whose responses are written to the file again.
import { readFileSync, writeFileSync } from "node:fs";
import { ApiKey, type RequestInitOf } from "@blumfeld/core/protocol";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { startKafka } from "../../commands/compat/runner/kafka.ts";
import { Asker, groupKeyType, nameOf } from "./asker.ts";

type Heartbeat = RequestInitOf<typeof ApiKey.StreamsGroupHeartbeat>;
/** A heartbeat: the member, its instance id, its epoch ("own" is the last one that it got), and other fields. */
type Step = readonly [memberId: string, instanceId: string | null, epoch: number | "own", rest?: Partial<Heartbeat>];

const file = new URL("testdata/static-streams-members-kafka-4.4.txt", import.meta.url);
const isRecording = process.env.COMPAT_RECORD === "1";
const properties = {
  "offsets.topic.num.partitions": 1,
  "group.streams.initial.rebalance.delay.ms": 0,
  "group.streams.assignment.interval.ms": 0,
  "group.streams.max.size": 2,
};
const subtopology = {
  subtopologyId: "0",
  sourceTopics: ["in"],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
};

// biome-ignore format: a history reads best as a line of steps
const histories: Readonly<Record<string, readonly Step[]>> = {
  "returns and keeps its tasks": [
    ["a", "one", 0], ["a", "one", "own"], ["a", "one", -2], ["b", "one", 0], ["b", "one", "own"], ["a", "one", 2],
  ],
  "returns with the same member id": [["a", "one", 0], ["a", "one", -2], ["a", "one", 0], ["a", "one", "own"]],
  "returns as another process": [["a", "one", 0], ["a", "one", -2], ["b", "one", 0, { processId: "other" }]],
  "returns in another rack": [["a", "one", 0], ["a", "one", -2], ["b", "one", 0, { rackId: "other" }]],
  "returns with other tags": [
    ["a", "one", 0], ["a", "one", -2], ["b", "one", 0, { clientTags: [{ key: "zone", value: "b" }] }],
  ],
  "returns with an endpoint": [
    ["a", "one", 0], ["a", "one", -2], ["b", "one", 0, { userEndpoint: { host: "localhost", port: 1 } }],
  ],
  "is not replaced while it runs": [["a", "one", 0], ["b", "one", 0], ["a", "one", "own"]],
  "leaves for good": [["a", "one", 0], ["a", "one", -1], ["b", "one", 0]],
  "leaves twice": [["a", "one", 0], ["a", "one", -2], ["a", "one", -2], ["a", "one", 2], ["a", "one", -1]],
  "is fenced or unknown": [
    ["a", "one", 0], ["b", "one", 2], ["b", "one", -2], ["b", "one", -1], ["a", "two", 2], ["a", "two", -2],
    ["a", null, -2], ["a", " ", 0], ["a", null, "own"], ["a", null, -1],
  ],
  "keeps its tasks from others while it is away": [
    ["a", "one", 0], ["a", "one", -2], ["b", "two", 0], ["b", "two", "own"], ["c", "one", 0], ["c", "one", "own"],
    ["b", "two", "own"],
  ],
  "leaves while it revokes": [
    ["a", "one", 0], ["b", null, 0], ["a", "one", "own"], ["a", "one", -2], ["b", null, "own"], ["c", "one", 0],
  ],
  "returns to a full group": [["a", "one", 0], ["b", "two", 0], ["c", "three", 0], ["a", "one", -2], ["c", "one", 0]],
  "asks for a shutdown as it leaves": [
    ["a", "one", 0], ["b", null, 0], ["a", "one", -2, { shutdownApplication: true }], ["b", null, "own"],
  ],
};

async function brokerPort(): Promise<number> {
  const broker = await (isRecording
    ? startKafka({ properties })
    : startBroker({ storage: "memory", port: 0, properties }));
  onTestFinished(async () => void (await ("close" in broker ? broker.close() : broker.stop())));
  return Number(broker.bootstrap.split(":")[1]);
}

/** Returns a line for each step: the response, and the group after it. */
async function linesOf(asker: Asker, groupId: string, steps: readonly Step[]): Promise<string[]> {
  const port = await asker.coordinator(groupId, groupKeyType);
  const known = new Map<string, { memberEpoch: number; activeTasks: Heartbeat["activeTasks"] }>();
  const countOf = (tasks: Heartbeat["activeTasks"]) => tasks?.flatMap(({ partitions }) => partitions).length ?? "same";
  const lines: string[] = [];
  for (const [memberId, instanceId, epoch, rest] of steps) {
    const last = known.get(memberId);
    const joining = { topology: { epoch: 0, subtopologies: [subtopology] }, rebalanceTimeoutMs: 60_000 };
    const own =
      epoch === 0
        ? { ...joining, processId: instanceId ?? memberId, activeTasks: [] }
        : { activeTasks: last?.activeTasks ?? [] };
    const memberEpoch = epoch === "own" ? last!.memberEpoch : epoch;
    const always = { groupId, endpointInformationEpoch: -1, standbyTasks: [], warmupTasks: [] };
    const request = { ...always, memberId, instanceId, memberEpoch, ...own, ...rest };
    const response = await asker.settled(
      () => asker.ask(port, ApiKey.StreamsGroupHeartbeat, 1, request),
      ({ errorCode }) => errorCode,
    );
    if (response.errorCode === 0)
      known.set(memberId, { memberEpoch: response.memberEpoch, activeTasks: response.activeTasks ?? own.activeTasks });
    const { groups } = await asker.ask(port, ApiKey.StreamsGroupDescribe, 0, {
      groupIds: [groupId],
      includeAuthorizedOperations: false,
    });
    const { assignmentEpoch, groupEpoch, groupState, members } = groups[0]!;
    const described = members.map(
      (one) =>
        `${one.memberId}/${one.instanceId} in ${one.memberEpoch} with ${countOf(one.assignment.activeTasks)} of ${countOf(one.targetAssignment.activeTasks)}`,
    );
    const statuses = response.status?.map(({ statusCode }) => statusCode) ?? [];
    const result =
      response.errorCode === 0
        ? `epoch ${response.memberEpoch}, tasks ${countOf(response.activeTasks)}, status [${statuses}]`
        : nameOf(response.errorCode);
    lines.push(
      `  ${memberId}/${instanceId} sends ${memberEpoch}: ${result}; ${groupState} ${groupEpoch}/${assignmentEpoch}: ${described.sort().join(", ")}`.trimEnd(),
    );
  }
  return lines;
}

test("a static member of a streams group gets the responses of Apache Kafka", async () => {
  const port = await brokerPort();
  await using asker = new Asker([port]);
  const topics = [{ name: "in", numPartitions: 4, replicationFactor: 1, assignments: [], configs: [] }];
  await asker.ask(port, ApiKey.CreateTopics, 7, { topics, timeoutMs: 60_000 });
  const lines = ["# What Apache Kafka 4.4 answered: the response; the group's state, epochs and members afterwards."];
  for (const [name, steps] of Object.entries(histories)) lines.push(name, ...(await linesOf(asker, name, steps)));
  const text = `${lines.join("\n")}\n`;
  if (isRecording) writeFileSync(file, text);
  expect(text).toBe(readFileSync(file, "utf8"));
});
