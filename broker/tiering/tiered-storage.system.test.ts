// Tests brokers with a directory as remote storage, over real sockets. Segments are copied and deleted, copies are interrupted, and partitions get new leaders.
// A consumer must still get every record that retention has not deleted, once and in order.

import { seededRandom } from "@blumfeld/core/base";
import { readBatchRecords } from "@blumfeld/core/compression";
import { alterPartitionReassignments, deleteTopics } from "@blumfeld/core/controller";
import { earlierLogOf, type LogConfig } from "@blumfeld/core/log";
import { batchHeaderBytes, iterateBatches, type Offset, RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import {
  type RemoteFileSuffix,
  type RemoteSegment,
  type RemoteStorage,
  RemoteStorageError,
  remoteKey,
  remoteLogMetadataTopic,
} from "@blumfeld/core/tiering";
import { MemoryDisk } from "@blumfeld/host/disk";
import { DirectoryStorage } from "@blumfeld/host/remote";
import { afterEach, expect, test, vi } from "vitest";
import type { FixtureClient } from "../test-support/broker-fixture.ts";
import { DataCluster, type DataClusterOptions, until } from "../test-support/data-cluster.ts";

const tiered: Partial<LogConfig> = {
  remoteStorageEnable: true,
  segmentBytes: 2_000,
  localRetentionBytes: 0,
  retentionMs: -1,
  fileDeleteDelayMs: 0,
};
const properties = {
  "remote.log.manager.task.interval.ms": 30,
  "remote.log.manager.task.retry.backoff.ms": 10,
  "remote.log.manager.task.retry.backoff.max.ms": 40,
  "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
};

let cluster: DataCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

async function start(remote: MemoryDisk, options: DataClusterOptions = {}): Promise<DataCluster> {
  cluster = await DataCluster.start({
    brokerCount: 1,
    properties,
    logConfig: { t: tiered },
    remoteStorage: () => new DirectoryStorage(remote, "/remote"),
    ...options,
  });
  return cluster;
}

/** Appends records. Each has a batch of its own, and its offset as the value. */
async function append(on: DataCluster, leader: number, count: number, timestamp = 1_000): Promise<void> {
  const partition = on.partition(leader, "t");
  for (let done = 0; done < count; done++) {
    const offset = partition.log!.logEndOffset;
    const batch = new RecordBatchBuilder({ bytesInitial: 512 });
    batch.append(timestamp + offset, null, `${offset}`.padEnd(100, "."));
    const outcome = partition.append(batch.build({ producerId: 7, producerEpoch: 0, baseSequence: offset }), {
      origin: "client",
      nowMs: Date.now(),
    });
    if (outcome.kind !== "appended") throw new Error(outcome.kind);
  }
  await until("all is committed", () => partition.log!.highWatermark === partition.log!.logEndOffset);
}

async function readAll(on: DataCluster, client: FixtureClient, from = 0): Promise<number[]> {
  const topicId = on.image.topics.get("t")!.id;
  const offsets: number[] = [];
  for (let next = from; ;) {
    const span = { partition: 0, fetchOffset: next, partitionMaxBytes: 700 };
    const answer = await client.ask(ApiKey.Fetch, 17, {
      maxWaitMs: 2_000,
      minBytes: 1,
      maxBytes: 1_000_000,
      sessionEpoch: -1,
      topics: [{ topicId, partitions: [span] }],
    });
    const { errorCode, highWatermark, records } = answer.responses[0]!.partitions[0]!;
    if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) continue;
    expect(errorCode).toBe(ErrorCode.NONE);
    for (const batch of iterateBatches(records ?? Buffer.alloc(0))) {
      for (const record of readBatchRecords(batch, { outputBytesMax: 10_000 }) as { offset: number; value: Buffer }[]) {
        expect(record.value.toString()).toBe(`${record.offset}`.padEnd(100, "."));
        if (record.offset >= next) offsets.push(record.offset);
      }
      next = batch.nextOffset;
    }
    if (next >= Number(highWatermark)) return offsets;
  }
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, index) => from + index);

async function untilLocal(on: DataCluster, id: number, countMax = 1): Promise<void> {
  await until("what is copied leaves the local disk", () => {
    on.node(id).logManager.retentionTick();
    return on.log(id, "t").segmentCount <= countMax;
  });
}

/** Gives broker 2 a replica, and waits until it is in sync. */
async function addFollower(on: DataCluster): Promise<void> {
  on.decide((context) =>
    alterPartitionReassignments(context, {
      timeoutMs: 1_000,
      allowReplicationFactorChange: true,
      topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }],
    }),
  );
  await until("the follower is in sync", () => on.image.topics.partition("t", 0)!.isr.length === 2);
}

async function listed(client: FixtureClient, timestamp: number): Promise<[offset: number, epoch: number]> {
  const partitions = [{ partitionIndex: 0, timestamp, currentLeaderEpoch: -1 }];
  const answer = await client.ask(ApiKey.ListOffsets, 11, { replicaId: -1, topics: [{ name: "t", partitions }] });
  const { errorCode, leaderEpoch, offset } = answer.topics[0]!.partitions[0]!;
  expect(errorCode).toBe(0);
  return [Number(offset), leaderEpoch];
}

const objects = (remote: MemoryDisk): string[] => {
  const found: string[] = [];
  const look = (path: string): void => {
    for (const { isDirectory, name } of remote.listDirectory(path))
      if (!isDirectory) found.push(name);
      else if (name !== "owners") look(`${path}/${name}`);
  };
  if (remote.status("/remote") !== null) look("/remote");
  return found;
};

test("old segments are read from remote storage, found by time, expired, and deleted with their topic", async () => {
  const remote = new MemoryDisk();
  const on = await start(remote);
  on.createTopic("t", [[1]]);
  await append(on, 1, 100);
  await untilLocal(on, 1);
  const log = on.log(1, "t");
  const localStart = log.localLogStartOffset;
  expect(localStart).toBeGreaterThan(80);
  const client = await on.client(1);
  expect(await readAll(on, client)).toEqual(range(0, 100));
  expect(await readAll(on, client, 33)).toEqual(range(33, 100));
  expect([await listed(client, -2), await listed(client, -4)]).toEqual([
    [0, 0],
    [localStart, 0],
  ]);
  expect([await listed(client, -5), await listed(client, -6)]).toEqual([
    [localStart - 1, 0],
    [localStart, 0],
  ]);
  expect([await listed(client, 1_040), await listed(client, 1_099)]).toEqual([
    [40, 0],
    [99, 0],
  ]);
  // DeleteRecords also deletes from remote storage.
  log.deleteRecordsBefore(50 as never);
  await until("segments below the start go", () => objects(remote).every((name) => Number(name.slice(0, 20)) >= 30));
  expect(await readAll(on, client, 50)).toEqual(range(50, 100));
  on.decide((context) => deleteTopics(context, [on.image.topics.get("t")!.id]));
  await until("a deleted topic leaves nothing", () => objects(remote).length === 0);
});

test("the earliest offset that is not uploaded is unknown until the metadata of remote storage is read", async () => {
  const on = await start(new MemoryDisk());
  on.createTopic("t", [[1]]);
  await append(on, 1, 100);
  const client = await on.client(1);
  const tieredEnd = vi.spyOn(on.node(1).broker.parts.partitions.remote!, "tieredEnd");
  tieredEnd.mockReturnValue(null);
  expect([await listed(client, -5), await listed(client, -6)]).toEqual([
    [-1, -1],
    [0, 0],
  ]);
  tieredEnd.mockRestore();
  await untilLocal(on, 1);
  vi.spyOn(on.node(1).broker.parts.partitions.remote!, "tieredEnd").mockReturnValue(null);
  expect([await listed(client, -5), await listed(client, -6)]).toEqual([
    [-1, -1],
    [-1, -1],
  ]);
});

/**
 * Calls `before` before each operation of the storage, and waits for the promise that it returns. A promise that never settles has the same effect as a process
 * that dies at this point.
 */
class HinderedStorage extends DirectoryStorage {
  before: (operation: number) => Promise<void> | void = () => {};
  operations = 0;

  override async put(...args: Parameters<RemoteStorage["put"]>): Promise<void> {
    if (!args[0].startsWith("owners/")) await this.before(this.operations++);
    return super.put(...args);
  }
  override async read(...args: Parameters<DirectoryStorage["read"]>): Promise<number> {
    await this.before(this.operations++);
    return super.read(...args);
  }
  override async remove(...args: Parameters<RemoteStorage["remove"]>): Promise<void> {
    await this.before(this.operations++);
    return super.remove(...args);
  }
}

/** Whether remote storage has exactly the files of the known segments: none is left over and none is missing. */
function isTidy(on: DataCluster, remote: MemoryDisk): boolean {
  const known: string[] = [];
  for (const { segments } of on.node(1).broker.parts.tieredStorage!.metadata.store.all())
    for (const { id } of segments.all()) known.push(id);
  const found = new Set(objects(remote).map((name) => name.slice(21, 43)));
  return known.length > 0 && [...found].sort().join() === known.sort().join();
}

test("a broker that dies at any step of a copy loses nothing, and leaves nothing behind", async () => {
  const remote = new MemoryDisk();
  let dieAt = 0;
  const storage = (): RemoteStorage => {
    const made = new HinderedStorage(remote, "/remote");
    const mine = dieAt++;
    made.before = (operation) => {
      if (mine > 6 || operation !== mine) return;
      on.kill(1, { fence: false });
      return new Promise(() => {});
    };
    return made;
  };
  const on = await start(remote, { remoteStorage: storage });
  on.createTopic("t", [[1]]);
  await append(on, 1, 40);
  for (let death = 0; death <= 6; death++) {
    await until(`death ${death}`, () => !on.node(1).isUp);
    await on.restart(1);
  }
  await untilLocal(on, 1);
  expect(await readAll(on, await on.client(1))).toEqual(range(0, 40));
  await until("broken copies are deleted", () => isTidy(on, remote));
}, 30_000);

test("whatever of the storage's answers are errors, a reader gets what retention left", async () => {
  const remote = new MemoryDisk();
  const { below } = seededRandom(5);
  const hindered = new HinderedStorage(remote, "/remote");
  const on = await start(remote, { remoteStorage: () => hindered });
  on.createTopic("t", [[1]]);
  // The number of the storage's calls depends on timing. It must not decide which records are deleted.
  const refusals = seededRandom(12);
  hindered.before = () => {
    if (refusals.below(3) === 0) throw new RemoteStorageError("refused");
  };
  const log = on.log(1, "t");
  const client = await on.client(1);
  for (let round = 0; round < 12; round++) {
    await append(on, 1, below(30));
    if (below(3) === 0) {
      log.roll();
      log.writePending();
    }
    on.node(1).logManager.retentionTick();
    if (below(4) === 0)
      log.deleteRecordsBefore((log.logStartOffset + below(log.highWatermark - log.logStartOffset + 1)) as never);
    expect(await readAll(on, client, log.logStartOffset)).toEqual(range(log.logStartOffset, log.logEndOffset));
  }
  expect(log.logEndOffset - log.logStartOffset, "the records that are left for retention").toBeGreaterThan(60);
  hindered.before = () => {};
  await untilLocal(on, 1);
  await until("broken copies are deleted", () => isTidy(on, remote));
  // retention.bytes applies to the whole log, remote and local segments together.
  log.updateConfig({ ...log.config, retentionBytes: 4_000 });
  await until("the oldest segments expire", () => log.logStartOffset > log.logEndOffset - 60);
  // A segment expires if the records after it fill retention.bytes. All records have the same size.
  const isDue = ({ endOffset, sizeBytes, startOffset }: RemoteSegment): boolean =>
    endOffset > log.logStartOffset && ((log.logEndOffset - endOffset) * sizeBytes) / (endOffset - startOffset) >= 4_000;
  const { store } = on.node(1).broker.parts.tieredStorage!.metadata;
  await until(
    "no more segments are due",
    () => ![...store.all()].some(({ segments }) => [...segments.all()].some(isDue)),
  );
  expect(await readAll(on, client, log.logStartOffset)).toEqual(range(log.logStartOffset, log.logEndOffset));
}, 30_000);

test("a new follower goes on behind what is in remote storage, and leads with all of it", async () => {
  const remote = new MemoryDisk();
  const on = await start(remote, { brokerCount: 2 });
  on.createTopic("t", [[1]]);
  await append(on, 1, 100);
  await untilLocal(on, 1);
  const start1 = on.log(1, "t").localLogStartOffset;
  await addFollower(on);
  const followed = on.log(2, "t");
  expect([followed.logStartOffset, followed.localLogStartOffset]).toEqual([0, start1]);
  await until("both metadata partitions can be read without broker 1", () =>
    [0, 1].every((index) => on.image.topics.partition(remoteLogMetadataTopic, index)!.isr.length === 2),
  );
  on.kill(1);
  await until("the follower leads", () => on.partition(2, "t").isLeader);
  await append(on, 2, 50);
  expect(await readAll(on, await on.client(2))).toEqual(range(0, 150));
  await untilLocal(on, 2);
  expect(on.log(2, "t").localLogStartOffset).toBeGreaterThan(100);
  expect(await readAll(on, await on.client(2))).toEqual(range(0, 150));
}, 30_000);

test.each([
  { isAfterTiered: false, what: "all that the leader has itself" },
  { isAfterTiered: true, what: "only what is not in remote storage (KIP-1023)" },
])(
  "a new follower copies $what",
  async ({ isAfterTiered }) => {
    const on = await start(new MemoryDisk(), {
      brokerCount: 2,
      properties: { ...properties, "follower.fetch.last.tiered.offset.enable": String(isAfterTiered) },
      logConfig: { t: { ...tiered, localRetentionBytes: 6_000 } },
    });
    on.createTopic("t", [[1]]);
    await append(on, 1, 100);
    const led = on.partition(1, "t");
    const tieredEnd = (): number => on.node(1).broker.parts.partitions.remote!.tieredEnd(led) ?? 0;
    await until("all closed segments are in remote storage", () => tieredEnd() === led.log!.segmentBaseOffsets.at(-1));
    on.node(1).logManager.retentionTick();
    const { localLogStartOffset } = led.log!;
    expect(localLogStartOffset).toBeGreaterThan(0);
    expect(localLogStartOffset).toBeLessThan(tieredEnd());
    await addFollower(on);
    const followed = on.log(2, "t");
    expect(followed.logStartOffset).toBe(0);
    expect(followed.localLogStartOffset).toBe(isAfterTiered ? tieredEnd() : localLogStartOffset);
  },
  30_000,
);

const segmentsOf = (on: DataCluster): RemoteSegment[] =>
  [...on.node(1).broker.parts.tieredStorage!.metadata.store.all()].flatMap(({ segments }) => [...segments.all()]);

function lose(remote: MemoryDisk, segments: readonly RemoteSegment[], suffixes: readonly RemoteFileSuffix[]): void {
  for (const segment of segments)
    for (const suffix of suffixes) remote.removeFile(`/remote/${remoteKey(segment, suffix)}`);
}

test.each([
  { isLeaderKafka: false, isEmptied: false, what: "takes its state from the leader if the bucket has lost it" },
  { isLeaderKafka: true, isEmptied: false, what: "takes the epochs from the metadata if the leader cannot tell" },
  { isLeaderKafka: false, isEmptied: true, what: "starts with the leader if all tiered segments were deleted" },
])("a new follower $what", { timeout: 30_000 }, async ({ isEmptied, isLeaderKafka }) => {
  const remote = new MemoryDisk();
  const on = await start(remote, { brokerCount: 2 });
  on.createTopic("t", [[1]]);
  await append(on, 1, 100);
  await untilLocal(on, 1);
  const led = on.log(1, "t");
  lose(remote, segmentsOf(on), [".log", ".snapshot", ".leader-epoch-checkpoint"]);
  if (isEmptied) {
    led.deleteRecordsBefore(led.localLogStartOffset);
    await until("no segment is left", () => segmentsOf(on).length === 0);
  }
  const { peers } = on.node(2);
  const request = peers.request.bind(peers);
  const untagged = { topics: [{ partitions: [{ errorCode: ErrorCode.NONE, leaderEpochs: null }] }] };
  vi.spyOn(peers, "request").mockImplementation((to, key, ...rest) =>
    isLeaderKafka && key === ApiKey.OffsetForLeaderEpoch
      ? Promise.resolve(untagged as never)
      : request(to, key, ...rest),
  );
  await addFollower(on);
  const followed = on.log(2, "t");
  expect([followed.logStartOffset, followed.localLogStartOffset]).toEqual([
    led.logStartOffset,
    led.localLogStartOffset,
  ]);
  expect(earlierLogOf(led)?.producers instanceof Buffer).toBe(!isEmptied);
  expect(earlierLogOf(followed)).toEqual(isLeaderKafka ? { ...earlierLogOf(led), producers: null } : earlierLogOf(led));
});

test("segments without their indexes are still read and searched", async () => {
  const remote = new MemoryDisk();
  const on = await start(remote, { logConfig: { t: { ...tiered, segmentBytes: 150_000 } } });
  on.createTopic("t", [[1]]);
  await append(on, 1, 1000);
  await untilLocal(on, 1);
  lose(remote, segmentsOf(on), [".index", ".timeindex"]);
  const client = await on.client(1);
  expect(await readAll(on, client, 300)).toEqual(range(300, 1000));
  expect(await listed(client, 1_800)).toEqual([800, 0]);
});

test("a missing segment is uploaded again if the leader has it, and named when a read misses it", async () => {
  const remote = new MemoryDisk();
  const on = await start(remote);
  on.createTopic("t", [[1]]);
  await append(on, 1, 20);
  await until("a segment is copied", () => segmentsOf(on)[0]?.state === "copied");
  const { audit } = on.node(1).broker.parts.tieredStorage!;
  await audit.runAll();
  const confirmedEnd = () => on.log(1, "t").forCleaner.confirmTiered!(1);
  expect(await confirmedEnd()).toBe(segmentsOf(on)[0]!.endOffset);
  lose(remote, segmentsOf(on), [".log"]);
  expect(await confirmedEnd()).toBe(0);
  await audit.runAll();
  expect([audit.gaps(), objects(remote).filter((name) => name.endsWith(".log")).length]).toEqual([[], 1]);

  await untilLocal(on, 1);
  lose(remote, segmentsOf(on), [".log"]);
  const partition = on.partition(1, "t");
  const { localLogStartOffset, logStartOffset } = partition.log!;
  const read = (upTo: Offset) =>
    partition.readRemote(logStartOffset, { bytesMax: 1000, upTo, minOneBatch: true }, false);
  await until("the log names the gap", () => {
    read(localLogStartOffset);
    return on
      .node(1)
      .lines.some((line) => line.startsWith(`error the offsets 0 to ${localLogStartOffset - 1} are missing`));
  });
  expect(await audit.skip(partition, 1, 100)).toBe(0);
  expect(await audit.skip(partition, 0, 100)).toBe(1);
  expect(await readAll(on, await on.client(1))).toEqual(range(localLogStartOffset, 20));
  // If no record follows the gap, an empty batch moves the consumer past it.
  expect(read(localLogStartOffset)).toMatchObject({ firstBatchOffset: 0, sizeBytes: batchHeaderBytes });
});
