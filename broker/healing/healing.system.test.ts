// Tests how brokers find and repair damage. The topic t has 12 batches of one record, and a new segment begins at 8.
import { DiskError } from "@blumfeld/core/base";
import { alterPartitionReassignments, decisionOf } from "@blumfeld/core/controller";
import { offsetOf, RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type RequestInitOf } from "@blumfeld/core/protocol";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { afterEach, expect, test, vi } from "vitest";
import { AclOperation, allowAll } from "../base/security-interfaces.ts";
import { DataCluster, type DataClusterOptions, until } from "../test-support/data-cluster.ts";
import { Healing } from "./healing.ts";
import { attemptRepair } from "./repair-attempt.ts";

let cluster: DataCluster;
let original: Buffer;
afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.stop();
});

function batchOf(value: string): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(Date.now(), "key", value);
  return builder.build();
}
const batchBytes = batchOf("old").length;
/** Positions in a batch. */
const fields = { offset: 7, length: 9, epoch: 15, magic: 16, value: batchBytes - 2 };

async function produce(id: number, count: number, value = "old"): Promise<void> {
  const client = await cluster.client(id);
  for (let index = 0; index < count; index++) {
    const topicData = [{ name: "t", partitionData: [{ index: 0, records: batchOf(value) }] }];
    await client.ask(ApiKey.Produce, 9, { acks: -1, timeoutMs: 50_000, topicData });
  }
}

async function start(replicas: number[], options: DataClusterOptions = {}): Promise<void> {
  const properties = {
    "blumfeld.log.scrub.bytes.per.second": 0,
    "replica.lag.time.max.ms": 600_000,
    "replica.fetch.wait.max.ms": 20,
    "remote.fetch.max.wait.ms": 1,
    ...options.properties,
  };
  cluster = await DataCluster.start({ brokerCount: replicas.length, ...options, properties });
  cluster.createTopic("t", [replicas]);
  await produce(1, 8);
  for (const id of replicas) cluster.log(id, "t").roll();
  await produce(1, 4);
  await until("all is committed", () => replicas.every((id) => cluster.log(id, "t").highWatermark === 12));
  original = cluster.bytes(1, "t");
}

function flip(id: number, offset: number, field: keyof typeof fields = "value"): void {
  const { log: file } = cluster.log(id, "t").forCleaner.segments[offset >> 3]!;
  const position = (offset % 8) * batchBytes + fields[field];
  const byte = Buffer.alloc(1);
  file.read(byte, position);
  file.write([Buffer.of(byte[0]! ^ 64)], position);
}

const healing = (id: number) => cluster.node(id).broker.parts.healing;
const logged = (id: number): string => cluster.node(id).lines.join("\n");
const reaches = (id: number, state: string) =>
  until(`${id} is ${state}`, () => healing(id).repairs.ranges()[0]?.state === state);
const whole = (...ids: number[]) =>
  until(`${ids} are whole`, () =>
    ids.every((id) => healing(id).repairs.damaged.length === 0 && cluster.bytes(id, "t").equals(original)),
  );

async function alter(id: number, body: Partial<RequestInitOf<typeof ApiKey.AlterReplicaLogDirs>>) {
  const response = await (await cluster.client(id)).ask(ApiKey.AlterReplicaLogDirs, 2, { dirs: [], ...body });
  return response.healingError ?? response.healingOutcome;
}
const scrub = (id: number, topics: string[] | null = null) => alter(id, { scrub: { topics } });
const giveUp = (id: number, startOffset: number, endOffset: number, isForced = false) =>
  alter(id, { givenUp: { topic: "t", partition: 0, startOffset, endOffset, isForced } });

async function report(id: number) {
  const client = await cluster.client(id);
  return (await client.ask(ApiKey.DescribeLogDirs, 4, { topics: [], describesDamage: true })).damageReport!;
}

async function complain(offset: number, { replicaId = -1, topic = "t" } = {}) {
  const request = { topics: [], replicaId, suspect: { topic, partition: 0, offset } };
  const { errorCode, verdict } = await (await cluster.client(1)).ask(ApiKey.DescribeLogDirs, 4, request);
  return errorCode || verdict;
}

async function errorAt(fetchOffset: number, version = 12): Promise<number> {
  const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
  const response = await (await cluster.client(1)).ask(ApiKey.Fetch, version, { maxWaitMs: 0, minBytes: 0, topics });
  return response.responses[0]!.partitions[0]!.errorCode;
}

function reassign(replicas: number[]): void {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
  cluster.decide((context) =>
    alterPartitionReassignments(context, { topics, timeoutMs: 1_000, allowReplicationFactorChange: true }),
  );
}

/** The peers of this broker then respond as those that skip our tags. */
function dropTags(id: number): void {
  const { peers } = cluster.node(id);
  const request = peers.request.bind(peers);
  peers.request = (to, key, body, options) =>
    request(to, key, { ...body, repairEndOffset: -1, suspect: null }, options);
}

test("three replicas become whole although each batch of a range is sound on only one", async () => {
  await start([1, 2, 3]);
  for (const [index, offsets] of [
    [2, 3, 4, 10],
    [1, 2, 4, 5],
    [1, 3, 5, 10],
  ].entries())
    for (const offset of offsets) flip(index + 1, offset);
  const fitness: number[] = [];
  healing(1).onFitness = () => fitness.push(healing(1).repairs.damaged.length);
  for (const id of [1, 2, 3]) expect(await scrub(id)).toBe(0);
  await whole(1, 2, 3);
  await until("the controller is told", () => fitness.at(-1) === 0);
  expect([fitness[0], healing(1).repairs.repairedBytes]).toEqual([1, 4 * batchBytes]);
  const { ranges, ...progress } = await report(1);
  expect(ranges).toContainEqual(expect.objectContaining({ startOffset: 10n, endOffset: 11n, state: "repaired" }));
  expect(progress).toMatchObject({ isScrubbing: false, checkedBytes: BigInt(original.length) });
  expect([1, 2, 3].map(logged).join()).not.toContain("are lost");
});

test.each([
  ["value", 3],
  ["length", 3],
  ["magic", 3],
  ["offset", 3],
  ["offset", 7],
  ["epoch", 3],
] as const)(
  "a new replica does not copy a flipped %s in batch %i, and the leader is repaired",
  async (field, offset) => {
    await start([1, 2], { brokerCount: 3 });
    flip(1, offset, field);
    reassign([1, 2, 3]);
    await whole(1, 3);
  },
);

test("without our tags, repeated fetches are a complaint, and peers are read as by a consumer", async () => {
  await start([1, 2, 3], { brokerCount: 4 });
  for (const id of [1, 4]) dropTags(id);
  for (const [id, offset] of [
    [1, 3],
    [1, 4],
    [2, 3],
    [3, 4],
  ] as const)
    flip(id, offset);
  reassign([1, 2, 3, 4]);
  await whole(1, 4);
  expect(logged(1)).toContain("offsets 4 to 4 are repaired: copied from broker 2 (Apache Kafka or an earlier release");
  expect(logged(4).match(/cannot check or repair its log/g)).toHaveLength(1);
});

test("a repair waits for an absent replica, and consumers get an error that they retry", async () => {
  await start([1, 2]);
  cluster.kill(2);
  flip(1, 3);
  expect([await complain(4), await complain(3), await complain(2)]).toEqual(["sound", "damaged", "sound"]);
  expect([await errorAt(2), await errorAt(3, 6), await errorAt(3, 5), await errorAt(4)]).toEqual([
    0,
    ErrorCode.KAFKA_STORAGE_ERROR,
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    0,
  ]);
  expect(await giveUp(1, 3, 4)).toContain("may still be repaired (broker 2: it is not running)");
  expect(healing(1).repairs.unfit).toEqual([]);
  flip(1, 5);
  await complain(5);
  expect([await giveUp(1, 5, 6, true), await errorAt(5)]).toEqual([0, 0]);
  await cluster.restart(2);
  await until("1 is repaired", () => healing(1).repairs.repairCount === 1);
  expect(await errorAt(3)).toBe(0);
});

test("a range without a sound copy is lost, also after a restart, until it is given up", async () => {
  await start([1, 2]);
  for (const id of [1, 2]) for (const offset of [3, 4]) flip(id, offset);
  await scrub(1, ["t"]);
  for (const id of [1, 2]) await reaches(id, "lost");
  for (const id of [1, 2]) expect(healing(id).repairs.unfit).toHaveLength(1);
  expect([await errorAt(4), await errorAt(5), await complain(3)]).toEqual([ErrorCode.CORRUPT_MESSAGE, 0, "lost"]);
  const topics = [
    {
      topicId: cluster.partition(1, "t").topicId,
      partitions: [{ partition: 0, fetchOffset: 3, partitionMaxBytes: 1 }],
    },
  ];
  const { responses } = await (await cluster.client(1)).ask(ApiKey.Fetch, 15, { maxWaitMs: 0, minBytes: 0, topics });
  expect(responses[0]!.partitions[0]!.soundStartOffset).toBe(5n);
  cluster.kill(2);
  await cluster.node(2).stopped;
  await cluster.node(2).logManager.close({ brokerEpoch: cluster.node(2).brokerEpoch });
  await cluster.restart(2);
  await reaches(2, "lost");
  expect(logged(1).match(/offsets 3 to 4 are lost/g)).toHaveLength(1);
  for (const from of [3, 4]) expect(await giveUp(1, from, from + 1)).toContain("covers offsets 3 to 4");
  expect([await giveUp(1, 3, 5), await giveUp(2, 3, 5), await errorAt(3)]).toEqual([0, 0, 0]);
  for (const id of [1, 2])
    expect((await report(id)).ranges).toMatchObject([
      { topic: "t", startOffset: 3n, endOffset: 5n, state: "given-up" },
    ]);
});

test("records that one replica has given up are copied from another that has them", async () => {
  await start([1, 2, 3]);
  cluster.kill(3);
  for (const id of [1, 2]) flip(id, 3);
  await complain(3);
  expect(await giveUp(1, 3, 4, true)).toBe(0);
  expect(await giveUp(2, 3, 4)).toContain("broker 1: it has given records up; broker 3: it is not running");
  await cluster.restart(3);
  await whole(2);
});

test("a loss is still reported when the log begins inside it, and ends when a copy turns up", async () => {
  await start([1, 2]);
  for (const id of [1, 2]) for (const offset of [3, 4]) flip(id, offset);
  const log = cluster.log(1, "t");
  log.raiseLogStartOffset(offsetOf(4));
  await scrub(1);
  await reaches(1, "lost");
  const suspect = vi.spyOn(log, "suspect");
  expect([await errorAt(4), await complain(4), suspect.mock.calls]).toEqual([ErrorCode.CORRUPT_MESSAGE, "lost", []]);
  vi.spyOn(log.forCleaner.space, "admits").mockReturnValue(false);
  for (const offset of [3, 4]) flip(2, offset);
  await cluster.log(2, "t").suspect(3);
  expect(await giveUp(1, 4, 5)).toContain("may still be repaired (the copy cannot be written");
});

test("a replica that is not in sync and lacks its epochs waits, instead of reporting a loss", async () => {
  await start([1, 2]);
  cluster.node(2).broker.parts.replication!.close();
  cluster.partition(2, "t").isr = [1];
  vi.spyOn(cluster.log(2, "t"), "epochForOffset").mockReturnValue(-1 as never);
  flip(2, 3);
  await cluster.log(2, "t").suspect(3);
  expect(await giveUp(2, 3, 4)).toContain("until this replica is in sync");
});

test("a source with a gap in every piece does not cause a new segment for each", async () => {
  await start([1]);
  healing(1).close();
  for (let offset = 0; offset < 6; offset++) flip(1, offset);
  const log = cluster.log(1, "t");
  await log.suspect(0);
  const batchAt = (offset: number) => original.subarray(offset * batchBytes, (offset + 1) * batchBytes);
  async function* pieces() {
    for (const from of [0, 3])
      yield { startOffset: from, endOffset: from + 3, records: Buffer.concat([batchAt(from), batchAt(from + 2)]) };
  }
  const sources = [{ name: "a peer", isForeign: false, pieces }];
  await attemptRepair({ log, sources, signal: new AbortController().signal, onRepaired() {} }, log.damage[0]!);
  expect(log.damage).toMatchObject([{ startOffset: 1, endOffset: 6 }]);
});

test("uncommitted damage is no loss, and makes even a leader unfit that is alone in sync", async () => {
  await start([1, 2], { logConfig: { t: { minInsyncReplicas: 2 } } });
  cluster.kill(2);
  const topicData = [{ name: "t", partitionData: [{ index: 0, records: batchOf("new") }] }];
  await (await cluster.client(1)).ask(ApiKey.Produce, 9, { acks: 1, timeoutMs: 50_000, topicData });
  flip(1, 12);
  await complain(12);
  expect(healing(1).repairs.unfit).toHaveLength(1);
  await cluster.restart(2);
  expect(await giveUp(1, 12, 13)).toContain("no other replica has these uncommitted records");
});

test("nothing is copied from a replica that has other records at these offsets", async () => {
  await start([1, 2]);
  for (const id of [1, 2]) cluster.node(id).broker.parts.replication!.close();
  const elect = (leader: number): void => {
    const value = { topicId: cluster.partition(1, "t").topicId, partitionId: 0, leader, isr: [leader] };
    cluster.decide(() => decisionOf(undefined, [{ type: "PartitionChangeRecord", version: 2, value }]));
  };
  elect(2);
  await produce(2, 2, "two");
  elect(1);
  await produce(1, 2, "one");
  flip(1, 12);
  await scrub(1);
  await reaches(1, "lost");
});

test("the only replica is repaired from the bucket, once that responds", async () => {
  await start([1]);
  vi.spyOn(cluster.log(1, "t"), "isTiered", "get").mockReturnValue(true);
  let isUp = false;
  async function* copiedBatches(_: unknown, from: number, upTo: number) {
    if (!isUp) throw new RemoteStorageError("no response");
    for (let offset = from; offset < upTo; offset++)
      yield original.subarray(offset * batchBytes, (offset + 1) * batchBytes);
  }
  Object.assign(cluster.node(1).broker.parts.partitions, { remote: { copiedBatches, onLeadership() {} } });
  for (const offset of [3, 4]) flip(1, offset);
  expect([await complain(3), await errorAt(3)]).toEqual(["damaged", ErrorCode.KAFKA_STORAGE_ERROR]);
  expect(await giveUp(1, 3, 5)).toContain("(the bucket: no response)");
  isUp = true;
  healing(1).onBrokersChanged();
  await whole(1);
  expect(healing(1).repairs.repairCount).toBe(1);
});

test("real gaps are copied by a new replica, and by a repair", async () => {
  await start([1], { brokerCount: 2, logConfig: { t: { cleanupPolicy: { compact: true, delete: false } } } });
  const log = cluster.log(1, "t");
  for (const offset of [20n, 30n]) {
    const batch = batchOf("old");
    batch.writeBigInt64BE(offset);
    batch.writeInt32BE(0, 12);
    log.append(batch, { origin: "replication", leaderEpoch: 0, nowMs: Date.now() });
  }
  log.writePending();
  original = cluster.bytes(1, "t");
  reassign([1, 2]);
  await whole(2);
  flip(1, 12);
  expect(await complain(15)).toBe("damaged");
  await whole(1);
});

test("the background pass finds damage that nobody reads", async () => {
  await start([1, 2], {
    properties: { "blumfeld.log.scrub.bytes.per.second": 2 ** 30, "blumfeld.log.scrub.interval.ms": 20 },
  });
  flip(2, 9);
  await whole(2);
});

test("a segment that the device cannot read is logged and counted as damage", async () => {
  await start([1]);
  const { parts } = cluster.node(1).broker;
  const gauge = vi.fn();
  const { scrubber } = new Healing({ ...parts, meter: { ...parts.meter, gauge } });
  const { log: file } = cluster.log(1, "t").forCleaner.active;
  Object.assign(file, { readUncached: () => Promise.reject(new DiskError("EIO", file.path, "read")) });
  scrubber.request(null);
  await until("the check has ended", () => !scrubber.progress.isScrubbing);
  expect(logged(1)).toContain("the segment could not be checked");
  expect(gauge.mock.calls.find(([name]) => name === "blumfeld_replicas_damaged")![2]()).toBe(1);
});

test("the report names stray folders, and requests about unknown things are refused", async () => {
  await start([1]);
  const { disk } = cluster.node(1);
  const [path] = ["gone", "__cluster_metadata"].map((topic) => {
    const folder = `/data0/${topic}-0.${"a".repeat(32)}-stray`;
    disk.makeDirectory(folder);
    for (const suffix of ["log", "index"]) disk.writeFileAtomic(`${folder}/0.${suffix}`, Buffer.alloc(7));
    return folder;
  });
  expect(await report(1)).toMatchObject({ lastPassMs: -1n, ranges: [], strayFolders: [{ path, sizeBytes: 7n }] });
  expect(await scrub(1, ["t", "u"])).toBe("the topic u does not exist");
  expect([await complain(-1), await complain(0, { topic: "u" }), await complain(99)]).toEqual([
    ErrorCode.OFFSET_OUT_OF_RANGE,
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    "sound",
  ]);
  vi.spyOn(healing(1).complaints, "admit").mockReturnValue(false);
  expect([await complain(0), await complain(0, { replicaId: 2 })]).toEqual(["busy", "sound"]);
});

test("the permission to read allows a complaint, and nothing else", async () => {
  await start([1]);
  const authorize = vi
    .spyOn(allowAll, "authorize")
    .mockImplementation((_, operation) => operation === AclOperation.Read);
  expect([await complain(0), await complain(0, { replicaId: 2 })]).toEqual([
    "sound",
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ]);
  for (const refusal of [await scrub(1), await giveUp(1, 0, 1)]) expect(refusal).toContain("Alter permission");
  expect(await report(1)).toBeNull();
  const request = { maxWaitMs: 0, minBytes: 0, topics: [], repairEndOffset: 5 };
  const { errorCode } = await (await cluster.client(1)).ask(ApiKey.Fetch, 15, request);
  expect(errorCode).toBe(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  authorize.mockReturnValue(false);
  expect(await complain(0)).toBe(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
});

test.each([
  [
    [1],
    [
      { state: "lost", startOffset: 0n, endOffset: 8n },
      { state: "lost", startOffset: 8n, endOffset: 12n },
    ],
  ],
  [[1, 2], []],
])("a missing folder of the replicas %j is a loss only without a peer", async (replicas, ranges) => {
  await start(replicas);
  const { path } = cluster.log(1, "t");
  cluster.kill(1);
  const { disk, logManager, stopped } = cluster.node(1);
  await stopped;
  await logManager.close({ brokerEpoch: 1 });
  disk.rename(path, "/away");
  disk.syncDirectory("/data0");
  await cluster.restart(1);
  if (replicas.length === 1) expect(cluster.log(1, "t").logEndOffset).toBe(12);
  await until("the verdict", () => cluster.partition(1, "t").lostRanges.length === ranges.length);
  expect((await report(1)).ranges).toMatchObject(ranges);
});

test.each([
  [0n, 2n ** 60n],
  [-1n, 5n],
])("a repair's fetch of the offsets %s to %s is refused", async (fetchOffset, repairEndOffset) => {
  await start([1]);
  const topics = [{ partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }];
  const request = { maxWaitMs: 0, minBytes: 0, topics, repairEndOffset };
  const { errorCode } = await (await cluster.client(1)).ask(ApiKey.Fetch, 15, request);
  expect(errorCode).toBe(ErrorCode.INVALID_REQUEST);
});

async function crash(id: number): Promise<void> {
  cluster.log(id, "t").flush();
  cluster.kill(id);
  await cluster.restart(id);
}

test.each([true, false])("a replica returns after a forced give-up, with the records: %s", async (hasRecords) => {
  await start([1, 2]);
  cluster.kill(2);
  if (!hasRecords) flip(2, 3);
  flip(1, 3);
  await complain(3);
  expect(await giveUp(1, 3, 4, true)).toBe(0);
  await healing(1).journal.save();
  healing(1).journal.forced = [];
  healing(1).journal.load();
  expect(healing(1).journal.forced).toHaveLength(1);
  await cluster.restart(2);
  await until("the comparison", () => healing(1).journal.forced.length === 0);
  const details = (await report(1)).ranges.map(({ detail }) => detail).join();
  expect(details.includes("the replicas differ: broker 2 has records that broker 1")).toBe(hasRecords);
});

test("a range that may have ended a transaction is given up only by force", async () => {
  await start([1]);
  const builder = new RecordBatchBuilder();
  builder.append(Date.now(), "key", "old");
  const batch = builder.build({ transactional: true, producerId: 5, producerEpoch: 0, baseSequence: 0 });
  cluster.log(1, "t").append(batch, { origin: "coordinator", leaderEpoch: 0, nowMs: Date.now() });
  await produce(1, 3);
  for (const offset of [13, 14]) flip(1, offset);
  await complain(13);
  await crash(1);
  const consequence = "the transaction of producer 5 from offset 12 is aborted, even if it was committed";
  expect(await giveUp(1, 13, 15)).toContain(consequence);
  expect([await errorAt(13), await giveUp(1, 13, 15, true)]).toEqual([ErrorCode.CORRUPT_MESSAGE, 0]);
  expect((await report(1)).ranges[0]!.detail).toContain(consequence);
});

test("a damaged last batch that a start cuts off is reported once", async () => {
  await start([1]);
  flip(1, 11);
  await crash(1);
  healing(1).repairs.look(cluster.partition(1, "t"));
  expect((await report(1)).ranges).toMatchObject([
    { startOffset: 11n, state: "given-up", detail: expect.stringContaining("has cut the log at offset 11") },
  ]);
});

test.each(["cleanedOffset", "removals"])(
  "a repair waits until the source's %s reaches the removed tombstones",
  async (what) => {
    await start([1, 2]);
    const own = cluster.log(1, "t").forCleaner;
    const other = cluster.log(2, "t").forCleaner;
    own.removals.raiseTo(8);
    own.segments[0]!.log.truncate(7 * batchBytes);
    own.segments[0]!.writtenBytes = own.segments[0]!.sizeBytes = 7 * batchBytes;
    flip(1, 6);
    await complain(6);
    expect(await giveUp(1, 0, 8)).toContain("could bring deleted keys back");
    if (what === "removals") other.removals.raiseTo(8);
    else other.cleanedOffset = offsetOf(8);
    healing(1).onBrokersChanged();
    await whole(1);
  },
);

test("a damaged last batch that the leader still has is only logged", async () => {
  await start([1, 2]);
  flip(2, 11);
  await crash(2);
  await whole(2);
  expect(logged(2)).toContain("has cut the log at offset 11");
  expect((await report(2)).ranges).toEqual([]);
});
