// Tests that the broker's own readers neither act on a damaged batch nor pass over it, and continue after its repair.
import { DiskError } from "@blumfeld/core/base";
import { DamagedSegment, giveUpRange, type PartitionLog, repairRange } from "@blumfeld/core/log";
import { iterateBatches, offsetOf, RecordBatchBuilder } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { bucketWorld, LedPartition } from "../bucket/test-support/index.ts";
import { CoordinatorShards } from "../coordinators/coordinator-shards.ts";
import { walkLog } from "../delivery/log-walk.ts";
import { FetchItem } from "../fetch/fetch-item.ts";
import { nextRecord } from "../lag/next-record.ts";
import { dropDamage } from "../share/damaged-records.ts";
import { recordCopies } from "../share/dead-letter-copies.ts";

const batches = [0, 1, 2, 3, 4, 5].map((offset) => {
  const builder = new RecordBatchBuilder();
  builder.append(1000, String(offset), "value");
  return Buffer.from(builder.build({ baseOffset: offset, leaderEpoch: 0 }));
});

/** A log of two closed segments with three batches each, in which bits of one byte are flipped. */
function damagedLog(offset: number, at: number, bits: number): PartitionLog {
  const log = new LedPartition().leaderLog;
  for (const part of [batches.slice(0, 3), batches.slice(3)]) {
    log.append(Buffer.concat(part), { origin: "replication", leaderEpoch: -1, nowMs: 1000 });
    log.writePending();
    log.roll();
  }
  log.setHighWatermark(offsetOf(6));
  const batch = batches[offset]!;
  const { log: file } = log.forCleaner.segments[Math.floor(offset / 3)]!;
  file.write([Buffer.of(batch[at]! ^ bits)], (offset % 3) * batch.length + at);
  return log;
}

const fields = { "base offset": [0, 3, 7], length: [8, 10, 11], magic: [16], key: [66] };

test.each(Object.entries(fields))("a walk stops at or before a batch with a damaged %s", async (_, positions) => {
  for (const offset of batches.keys())
    for (const at of positions)
      for (const bits of [1, 2, 4, 128]) {
        const seen: number[] = [];
        const walk = walkLog(damagedLog(offset, at, bits), 0, 6, ({ baseOffset }) => seen.push(baseOffset) > 0);
        const flip = `batch ${offset}, byte ${at}, bits ${bits}`;
        expect.soft(await walk.catch((error: unknown) => error), flip).toBeInstanceOf(DamagedSegment);
        expect.soft(seen, flip).toEqual([...seen.keys()].slice(0, offset));
      }
});

test.each([
  ["repaired", "012345"],
  ["given up", "02345"],
])("a coordinator does not serve until its damage is %s", async (how, keys) => {
  const { logged, parts, time } = bucketWorld();
  const log = damagedLog(1, 66, 8);
  let loaded = "";
  const create = () => {
    loaded = "";
    return { decode: String, replay: (key: string) => (loaded += key), onLoaded() {} };
  };
  const shards = new CoordinatorShards(
    { topic: "t", create } as never,
    { ...parts, logger: { ...parts.logger, error: parts.logger.warn }, partitions: { observe() {} } } as never,
  );
  shards.onLeader({ index: 0, name: "t-0", log } as never);
  await time.advance(5000);
  expect([shards.shardAt(0)!.currentState, loaded, logged.length]).toEqual(["failed", "0", 1]);
  const range = log.damage[0]!;
  await (how === "repaired" ? repairRange(log, range, batches.slice(1)) : giveUpRange(log, range));
  await time.advance(2000);
  expect([shards.shardAt(0)!.currentState, loaded]).toEqual(["active", keys]);
});

test("a dead letter gets no damaged copy", async () => {
  const log = damagedLog(1, 66, 8);
  expect((await recordCopies(log, [0, 1])).through).toBe(0);
  await expect(recordCopies(log, [1])).rejects.toThrow(DamagedSegment);
});

test.each([
  [0, [0], ErrorCode.NONE],
  [1, [], ErrorCode.KAFKA_STORAGE_ERROR],
])("a share fetch from offset %i gets the batches %j", (fetchOffset, offsets, errorCode) => {
  const log = damagedLog(1, 66, 8);
  const slice = log.read(offsetOf(fetchOffset), { bytesMax: 1000, upTo: offsetOf(6), minOneBatch: true });
  expect.assert(slice.kind === "slice");
  const records = Buffer.alloc(slice.sizeBytes);
  slice.file.read(records, slice.position);
  const fetch = Object.assign(new FetchItem("t", "" as never, 0), { partition: { log }, fetchOffset, slice, records });
  dropDamage(fetch, bucketWorld().parts.logger);
  const found = [...iterateBatches(fetch.records ?? Buffer.alloc(0))].map(({ baseOffset }) => baseOffset);
  expect([found, fetch.errorCode]).toEqual([offsets, errorCode]);
});

test("a coordinator logs a lasting disk error once, and loads less and less often", async () => {
  const { logged, parts, time } = bucketWorld();
  const log = damagedLog(0, 0, 0);
  const { log: file } = log.forCleaner.segments[0]!;
  const read = vi.spyOn(file, "readAsync").mockRejectedValue(new DiskError("EMFILE", file.path, "read"));
  const shards = new CoordinatorShards(
    { topic: "t", create: () => ({ decode: String, replay() {}, onLoaded() {} }) } as never,
    { ...parts, logger: { ...parts.logger, error: parts.logger.warn }, partitions: { observe() {} } } as never,
  );
  shards.onLeader({ index: 0, name: "t-0", log } as never);
  await time.advance(70_000);
  expect([logged.length, read.mock.calls.length]).toEqual([1, 7]);
  read.mockRestore();
  await time.advance(30_000);
  expect(shards.shardAt(0)!.currentState).toBe("active");
});

test("the lag is not taken from a damaged timestamp", async () => {
  const log = damagedLog(1, 30, 8);
  expect(await nextRecord(log, 0, 6)).toEqual({ offset: 0, timestampMs: 1000 });
  await expect(nextRecord(log, 1, 6)).rejects.toThrow(DamagedSegment);
});
