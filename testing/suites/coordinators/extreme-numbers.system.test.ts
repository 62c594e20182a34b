// Sends each request of groups, transactions and share groups many times: with one of its numbers at the lowest or highest value of its type, and then
// unchanged. Apache Kafka computes with 64-bit integers and stores what it is sent. In Blumfeld, a number that is no safe integer in JavaScript must not cause
// a server error either.
import { ApiKey, ErrorCode, type RequestInitOf } from "@blumfeld/core/protocol";
import { createProcessLogger, type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Field, inVersions, type Struct } from "../../../tools/codegen/model.ts";
import { requestShapes, type Shape } from "../../commands/fuzz/corpus.ts";
import { WireConnection } from "../../support/wire/index.ts";
import { Asker, group, groupKeyType, type Identity, noIdentity } from "./asker.ts";

const shareStateKeys: readonly number[] = [
  ...[ApiKey.InitializeShareGroupState, ApiKey.WriteShareGroupState, ApiKey.ReadShareGroupState],
  ...[ApiKey.AlterShareGroupOffsets, ApiKey.ReadShareGroupStateSummary, ApiKey.DescribeShareGroupOffsets],
  ...[ApiKey.DeleteShareGroupOffsets, ApiKey.DeleteShareGroupState],
];
const coordinatorKeys: readonly number[] = [
  ...[ApiKey.OffsetCommit, ApiKey.OffsetFetch, ApiKey.JoinGroup, ApiKey.Heartbeat, ApiKey.LeaveGroup],
  ...[ApiKey.SyncGroup, ApiKey.InitProducerId, ApiKey.AddPartitionsToTxn, ApiKey.AddOffsetsToTxn, ApiKey.EndTxn],
  ...[ApiKey.WriteTxnMarkers, ApiKey.TxnOffsetCommit, ApiKey.OffsetDelete, ApiKey.ListTransactions],
  ...[ApiKey.ConsumerGroupHeartbeat, ApiKey.ShareGroupHeartbeat, ApiKey.StreamsGroupHeartbeat],
  ...[ApiKey.ShareFetch, ApiKey.ShareAcknowledge, ...shareStateKeys],
];

const extremes: Readonly<Record<string, readonly (number | bigint)[]>> = {
  int8: [127, -128],
  int16: [32_767, -32_768],
  int32: [2 ** 31 - 1, -(2 ** 31)],
  int64: [2n ** 63n - 1n, 2n ** 62n, 2n ** 53n, -(2n ** 63n)],
};
const topic = "numbers";
const shareKeyType = 2;
const shareKeysFrom = 6;
/**
 * The test waits no longer than this for a response. Some of its requests contain extremely long time-outs, and the broker may wait that long before it
 * responds.
 */
const answerMsMax = 300;

/**
 * Valid values for the fields that a coordinator checks before it looks at a request's other fields. All other numbers in a request are 0, and other texts are
 * empty.
 */
interface Known extends Identity {
  readonly id: string;
  readonly topicId: string;
  readonly memberId: string;
  readonly shareSessionEpoch: number;
}
function plainValue({ base, name, nullable }: Field, version: number, known: Known): unknown {
  if (/^(groupId|transactionalId|v3AndBelowTransactionalId)$/.test(name)) return known.id;
  if (name === "memberId") return known.memberId;
  if (/producerId$/i.test(name)) return known.producerId;
  if (/producerEpoch$/i.test(name)) return known.producerEpoch;
  if (/^(generationId\w*|retentionTimeMs|durationFilter)$/.test(name)) return -1;
  if (/TimeoutMs$/.test(name)) return 10_000;
  if (name === "shareSessionEpoch") return known.shareSessionEpoch;
  if (name === "protocolType") return "consumer";
  if (name === "name" || /topic(Name)?s?$/i.test(name)) return topic;
  if (inVersions(nullable, version)) return null;
  if (base === "string") return "";
  if (base === "uuid") return known.topicId;
  if (base === "bytes" || base === "records") return Buffer.alloc(0);
  if (base === "bool") return false;
  return base === "int64" ? 0n : 0;
}

/** Matches the names of lists that must be empty in the request with which a member joins, and in the first request of a share session. */
const emptyAtFirst = /Tasks$|Regex$|^copartition|^topicPartitions$|^acknowledgementBatches$/;
const unsupported = /^task(End)?Offsets$/;
/** The version of JoinGroup that is sent. In newer versions, a member must first ask for its member id. */
const joinVersion = 3;

type Change = { readonly at: string; readonly value: number | bigint };

/** Creates a message with one element in each array. Adds the type of each number in the message to `numbers`, by the number's path. */
function messageOf(struct: Struct, shape: Shape, known: Known, change: Change | null, numbers: Map<string, string>) {
  const fill = (one: Struct, path: string): Record<string, unknown> => {
    const message: Record<string, unknown> = {};
    for (const field of one.fields) {
      if (!inVersions(field.versions, shape.version) || unsupported.test(field.name)) continue;
      const at = `${path}${field.name}`;
      let value: unknown;
      if (typeof field.base !== "string") value = fill(field.base, `${at}.`);
      else {
        if (field.base in extremes) numbers.set(at, field.base);
        value = change?.at === at ? change.value : plainValue(field, shape.version, known);
      }
      const isLeftOut = emptyAtFirst.test(field.name) && !change?.at.startsWith(at);
      message[field.name] = !field.isArray ? value : isLeftOut ? [] : [value];
    }
    return message;
  };
  return fill(struct, "");
}

const nobody: Known = { id: "", topicId: "", memberId: "", shareSessionEpoch: 0, ...noIdentity };

/** Whether a response contains the error code -1 (UNKNOWN_SERVER_ERROR), at any depth. */
function isServerError(answer: unknown): boolean {
  if (typeof answer !== "object" || answer === null || Buffer.isBuffer(answer)) return false;
  return Object.entries(answer).some(([name, value]) =>
    /errorCode$/i.test(name) ? value === -1 : isServerError(value),
  );
}

let broker: RunningBroker;
const logged: string[] = [];

beforeAll(async () => {
  const logger = createProcessLogger({ level: "error", isTerminal: false, write: (line) => logged.push(line) });
  broker = await startBroker({
    storage: "memory",
    port: 0,
    logger,
    properties: { "group.initial.rebalance.delay.ms": 0 },
  });
});
afterAll(() => broker.close());

test("no number of a client's becomes an error of the server", async () => {
  const port = Number(broker.bootstrap.split(":")[1]);
  await using asker = new Asker([port]);
  await asker.createTopic(topic, [broker.nodeId], 1);
  const described = await asker.ask(port, ApiKey.Metadata, 12, { topics: [{ name: topic }] });
  const { topicId } = described.topics[0]!;
  const stable = requestShapes("broker").filter(
    ({ message, version }) => !message.isUnstable || version < message.versions.max,
  );
  const newest = new Map(stable.map((shape) => [shape.apiKey, shape]));
  const findings: string[] = [];
  let connection = await WireConnection.open(port);
  let asked = 0;
  const ask = async ({ apiKey, version }: Shape, message: unknown, what: string): Promise<void> => {
    asked++;
    const { length } = logged;
    try {
      const answer = await connection.ask(apiKey as ApiKey, version, message as RequestInitOf<ApiKey>, answerMsMax);
      if (isServerError(answer)) findings.push(`${what}: UNKNOWN_SERVER_ERROR`);
    } catch (error) {
      if (!String(error).includes(`within ${answerMsMax} ms`)) findings.push(`${what}: ${error}`);
      connection.destroy();
      connection = await WireConnection.open(port);
    }
    for (const line of logged.slice(length)) findings.push(`${what}: ${line.slice(0, 600)}`);
  };
  newest.set(ApiKey.JoinGroup, { ...newest.get(ApiKey.JoinGroup)!, version: joinVersion });
  // Ask for the coordinators first, because these requests create the internal topics.
  await asker.coordinator(group, groupKeyType);
  const shareKey = { keyType: shareKeyType, coordinatorKeys: [`${group}:${topicId}:0`] };
  await asker.settled(
    () => asker.ask(port, ApiKey.FindCoordinator, shareKeysFrom, shareKey),
    ({ coordinators }) => coordinators[0]!.errorCode,
  );
  for (const key of coordinatorKeys) {
    const shape = newest.get(key)!;
    const { message: declared } = shape;
    const numbers = new Map<string, string>();
    messageOf(declared.root, shape, { ...nobody, topicId }, { at: "", value: 0 }, numbers);
    for (const [at, type] of numbers) {
      for (const value of extremes[type]!) {
        const id = `${declared.name} ${at} ${value}`;
        const identity = await asker.initProducer(id, noIdentity, 10_000);
        const { producerEpoch, producerId } = identity;
        const known: Known = {
          ...nobody,
          id,
          topicId,
          producerId,
          producerEpoch,
          memberId: /Share|Streams|ConsumerGroup/.test(id) ? topicId : "",
        };
        const plainly = (one: Shape) => ask(one, messageOf(one.message.root, one, known, null, new Map()), id);
        if (shareStateKeys.includes(key)) await plainly(newest.get(ApiKey.InitializeShareGroupState)!);
        await ask(shape, messageOf(declared.root, shape, known, { at, value }, new Map()), id);
        // Send the same request again with ordinary values. For this, the coordinator has to read and change what it stored because of the extreme number.
        await plainly(shape);
        if (shareStateKeys.includes(key)) for (const other of shareStateKeys) await plainly(newest.get(other)!);
      }
    }
  }
  connection.destroy();
  expect(findings).toEqual([]);
  expect(asked).toBeGreaterThan(300);
});

test("a share group's start offset of 2^63-1 is kept, and its members get no records", async () => {
  const port = Number(broker.bootstrap.split(":")[1]);
  await using asker = new Asker([port]);
  const startOffset = 2n ** 63n - 1n;
  const groupId = "far";
  const altered = await asker.ask(port, ApiKey.AlterShareGroupOffsets, 0, {
    groupId,
    topics: [{ topicName: topic, partitions: [{ partitionIndex: 0, startOffset }] }],
  });
  expect(altered.responses[0]!.partitions[0]!.errorCode).toBe(ErrorCode.NONE);
  const described = await asker.ask(port, ApiKey.DescribeShareGroupOffsets, 1, { groups: [{ groupId, topics: null }] });
  expect(described.groups[0]!.topics[0]!.partitions).toMatchObject([{ startOffset, errorCode: ErrorCode.NONE }]);
  const { topicId } = described.groups[0]!.topics[0]!;
  const fetched = await asker.ask(port, ApiKey.ShareFetch, 1, {
    groupId,
    memberId: topicId,
    shareSessionEpoch: 0,
    maxWaitMs: 100,
    minBytes: 1,
    maxBytes: 1_000_000,
    maxRecords: 100,
    batchSize: 100,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
    forgottenTopicsData: [],
  });
  expect(fetched.errorCode).toBe(ErrorCode.NONE);
  expect(fetched.responses[0]!.partitions).toMatchObject([{ errorCode: ErrorCode.NONE, acquiredRecords: [] }]);
  expect(logged).toEqual([]);
});
