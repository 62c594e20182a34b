// Tests the logs of a directory whose disk of 800 kB, with a reserve of 100 kB, fills: what is refused, and what is freed.
import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf, type ManualTimers, manualTimers, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import { seededRandom } from "../../base/index.ts";
import { type Offset, partitionIndexOf } from "../../model/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import { type AppendOrigin, type LogConfig, LogManager, logConfigDefaults, type PartitionLog } from "../index.ts";
import { DirectorySpace } from "./directory-space.ts";

const batchBytes = 50_000;
const configs: Record<string, Partial<LogConfig>> = {
  tiered: { remoteStorageEnable: true, segmentBytes: 60_000 },
  "tiered-too": { remoteStorageEnable: true, segmentBytes: 60_000 },
  short: { retentionBytes: 0, segmentBytes: 60_000 },
  table: { cleanupPolicy: { delete: false, compact: true }, segmentBytes: 60_000 },
};
let disk: MemoryDisk;
let space: DirectorySpace;
let timers: ManualTimers;
let manager: LogManager;
let nowMs: number;

beforeEach(async () => {
  disk = new MemoryDisk({ bytesMax: 800_000 });
  timers = manualTimers();
  nowMs = 1_000;
  const ports = {
    disk,
    clock: { wallMs: () => nowMs, monotonicMs: () => nowMs },
    random: seededRandom(1),
    logger: quietLogger,
  };
  space = new DirectorySpace({ ...ports, reserveBytes: -1 }, "/data");
  const roomy = new DirectorySpace({ ...ports, reserveBytes: 1 }, "/other");
  manager = await LogManager.open({
    ...ports,
    timers,
    directories: ["/data", "/other"],
    spaceOf: (directory) => (directory === "/data" ? space : roomy),
    configOf: (topic) => ({ ...logConfigDefaults, ...configs[topic] }),
  });
  manager.startTimers();
  space.measure();
});
afterEach(() => manager.close({ brokerEpoch: 1 }));

const placeOf = (topic: string) => ({ topic, partition: partitionIndexOf(0) });
const logOf = (topic: string): PartitionLog =>
  manager.getOrCreate(placeOf(topic), { topicId: null, directory: "/data" });

function append(log: PartitionLog, origin: AppendOrigin = "client", bytes = batchBytes): number {
  const batch = batchOf([{ key: `${log.logEndOffset}`, value: Buffer.alloc(bytes), timestamp: nowMs++ }]);
  batch.writeBigInt64BE(BigInt(origin === "replication" ? log.logEndOffset : 0));
  const outcome = log.append(batch, { origin, leaderEpoch: 0, nowMs });
  log.writePending();
  log.setHighWatermark(log.logEndOffset);
  return outcome.kind === "refused" ? outcome.errorCode : ErrorCode.NONE;
}

function fill(log: PartitionLog): void {
  while (append(log) === ErrorCode.NONE);
  expect(manager.isRefusingProducers("/data")).toBe(true);
}

async function passSecond(): Promise<void> {
  timers.advance(1_000);
  await new Promise(setImmediate);
}

test("only producers are refused, and new logs go to another directory", () => {
  const clicks = logOf("clicks");
  fill(clicks);
  expect(append(clicks, "client", 10)).toBe(ErrorCode.KAFKA_STORAGE_ERROR);
  expect(append(clicks, "coordinator", 10)).toBe(ErrorCode.NONE);
  expect(append(clicks, "replication", 10)).toBe(ErrorCode.NONE);
  expect(append(logOf("__remote_log_metadata"), "client", 10)).toBe(ErrorCode.NONE);
  for (const topic of ["a", "b", "c", "d"])
    expect(manager.getOrCreate(placeOf(topic), { topicId: null }).directory).toBe("/other");
});

test("followers stop before the brokers' own topics do", () => {
  const clicks = logOf("clicks");
  while (append(clicks, "replication", 5_000) === ErrorCode.NONE);
  expect(append(logOf("__consumer_offsets"), "replication", 10_000)).toBe(ErrorCode.NONE);
});

test("a batch that is too large anyway does not stop other producers", () => {
  const clicks = logOf("clicks");
  clicks.updateConfig({ ...clicks.config, messageBytesMax: 1_000 });
  expect(append(clicks, "client", 790_000)).toBe(ErrorCode.MESSAGE_TOO_LARGE);
  expect(manager.isRefusingProducers("/data")).toBe(false);
});

test("compaction leaves the last bytes alone", async () => {
  fill(logOf("table"));
  await manager.cleanerTick();
  expect([manager.cleaner.figures.passCount, logOf("table").isOffline]).toEqual([0, false]);
});

test("a deleted topic waits for file.delete.delay.ms only while there is room", async () => {
  append(logOf("old"));
  manager.delete(placeOf("old"));
  await passSecond();
  expect(disk.usedBytes).toBeGreaterThan(batchBytes);
  fill(logOf("clicks"));
  manager.delete(placeOf("clicks"));
  await passSecond();
  expect(disk.usedBytes).toBeLessThan(batchBytes);
  expect(manager.isRefusingProducers("/data")).toBe(false);
});

test("retention does not wait for its interval", async () => {
  fill(logOf("short"));
  await passSecond();
  expect(manager.isRefusingProducers("/data")).toBe(false);
});

test("deleted records free the active segment too", async () => {
  fill(logOf("clicks"));
  logOf("clicks").deleteRecordsBefore(-1 as Offset);
  await passSecond();
  expect(manager.isRefusingProducers("/data")).toBe(false);
});

test("the oldest segments in remote storage are evicted before producers are refused, and no more than needed", async () => {
  const logs = [logOf("tiered-too"), logOf("tiered")];
  for (let count = 0; count < 13; count++) append(logs[count < 4 ? 1 : 0]!);
  logs[0]!.noteTiered(5 as Offset);
  logs[1]!.noteTiered(1 as Offset);
  space.measure();
  await passSecond();
  expect(logs.map((log) => [log.logStartOffset, log.localLogStartOffset])).toEqual([
    [0, 1],
    [0, 1],
  ]);
  expect([space.missingBytes, space.isRefusingProducers]).toEqual([0, false]);
});

test("a segment whose object has vanished is not evicted, and neither are later ones", async () => {
  const log = logOf("tiered");
  fill(log);
  log.noteTiered(log.logEndOffset, async () => 1);
  await passSecond();
  await passSecond();
  expect([log.localLogStartOffset, space.missingBytes > 0]).toEqual([1, true]);
});

test("a segment that is not in remote storage is never evicted", async () => {
  fill(logOf("tiered"));
  await passSecond();
  expect(logOf("tiered").localLogStartOffset).toBe(0);
});
