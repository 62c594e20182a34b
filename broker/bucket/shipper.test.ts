// What a leader offers its followers and when: windows, a failing bucket, and followers that are far behind.
import { DiskError, mebibyte, seededRandom } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import type { Pointer } from "@blumfeld/core/replication";
import { describe, expect, test } from "vitest";
import { Shipper } from "./shipper.ts";
import { bucketWorld, LedPartition } from "./test-support/index.ts";

function setUp(settings: Record<string, number> = {}) {
  const world = bucketWorld(settings);
  const { bucket, parts, time } = world;
  const shipper = new Shipper(parts);
  const plan = (partition: LedPartition, offset: number, followerId = 3, bytesMax = 24 * mebibyte) =>
    shipper.planFor(partition.asPartition, followerId, offset, bytesMax);
  const check = (partition: LedPartition, pointer: Pointer): void => {
    const bytes = partition.bytesOf(pointer);
    const stored = bucket.objects.get(`transit/c/2/${pointer.object}`)?.bytes;
    expect(stored?.subarray(pointer.position, pointer.position + pointer.sizeBytes).equals(bytes)).toBe(true);
    expect([pointer.crc, pointer.leaderEpoch]).toEqual([crc32c(bytes), partition.leaderEpoch]);
  };
  /** What a follower gets, in words. Each pointer must lead to the log's bytes. */
  const offered = (...request: Parameters<typeof plan>): string => {
    const [partition, offset] = request;
    const result = plan(...request);
    if (typeof result === "number") return result === offset ? "nothing" : `direct to ${result}`;
    for (const pointer of result) check(partition, pointer);
    return result.map(({ firstOffset, nextOffset, object }) => `${firstOffset}-${nextOffset} in ${object}`).join(", ");
  };
  const lead = (...earlierValueBytes: number[]): LedPartition => {
    const partition = new LedPartition();
    partition.write(...earlierValueBytes);
    plan(partition, partition.leaderLog.logEndOffset);
    return partition;
  };
  /** A follower out of sync fetches until it has the whole log. Returns how many batches went directly. */
  const replicate = async (partition: LedPartition, from = 0): Promise<number> => {
    const offsets = [...partition.batches.keys()].filter((offset) => offset >= from);
    const copied: number[] = [];
    const end = () => (copied.at(-1) ?? from - 1) + 1;
    const copy = (to: number) => copied.push(...offsets.filter((offset) => offset >= end() && offset < to));
    let directCount = 0;
    for (let fetches = 0; fetches < 60 && copied.length < offsets.length; fetches++) {
      const result = plan(partition, end(), 9);
      const countBefore = copied.length;
      if (typeof result === "number") {
        copy(result);
        directCount += copied.length - countBefore;
      } else {
        for (const pointer of result) {
          check(partition, pointer);
          if (pointer.firstOffset === end()) copy(pointer.nextOffset);
        }
      }
      await time.advance(250);
    }
    expect(copied).toEqual(offsets);
    return directCount;
  };
  return { ...world, shipper, plan, offered, lead, replicate };
}

describe("a window", () => {
  test("ends 250 ms after its first record, and is one object for all partitions", async () => {
    const { bucket, lead, offered, time } = setUp();
    const one = lead(10);
    const other = lead();
    bucket.usual = 100;
    one.write(10);
    await time.advance(200);
    other.write(20);
    one.write(30);
    await time.advance(149);
    expect([offered(one, 1), offered(other, 0), one.wakeCount]).toEqual(["nothing", "nothing", 0]);
    await time.advance(1);
    expect([offered(one, 1), offered(other, 0)]).toEqual(["1-3 in 7-0", "0-1 in 7-0"]);
    expect([offered(one, 0), offered(one, 3), offered(one, 4)]).toEqual(["direct to 1", "nothing", "nothing"]);
    expect([one.wakeCount, other.wakeCount, bucket.puts.length]).toEqual([1, 1, 1]);
    expect(offered(one, 1, 3, 0)).toBe("nothing");
  });

  test("ends at once with window.bytes, and the next one counts from nothing", async () => {
    const sample = new LedPartition();
    sample.write(100);
    const { bucket, lead, time } = setUp({ "window.bytes": 2 * sample.leaderLog.sizeBytes });
    const partition = lead();
    partition.write(100);
    await time.advance(250);
    for (const putCount of [1, 2, 2, 3]) {
      partition.write(100);
      await time.settle();
      expect(bucket.puts).toHaveLength(putCount);
    }
    // The only timer left deletes old objects.
    expect(time.pendingCount).toBe(1);
  });

  test("puts ranges with the same replicas side by side", async () => {
    const { lead, plan, time } = setUp();
    const partitions = [
      [2, 3, 4],
      [2, 3, 5],
      [4, 2, 3],
    ].map((replicas) => Object.assign(lead(), { replicas }));
    for (const partition of partitions) partition.write(10);
    await time.advance(250);
    const places = partitions.map((partition) => (plan(partition, 0) as Pointer[])[0]!);
    expect(places.map(({ position, sizeBytes }) => position / sizeBytes)).toEqual([0, 2, 1]);
  });

  test("fills an object with 16 MiB, and the rest follows in the next", async () => {
    const { bucket, lead, plan, time } = setUp({ "window.bytes": 16 * mebibyte });
    const large = lead();
    const small = lead();
    // Half a mebibyte for each offset, without the cost of a real log of that size.
    const sample = new LedPartition();
    const overheadBytes = 72;
    sample.append(mebibyte / 2 - overheadBytes, 32);
    const file = { readAsync: async (target: Uint8Array) => sample.batches.get(32)!.copy(target) };
    const log = {
      forCleaner: { segments: [] },
      writtenEndOffset: 33,
      logEndOffset: 33,
      read: (from: number) => ({ kind: "slice", file, sizeBytes: mebibyte / 2, firstBatchOffset: from }),
      endOffsetOf: ({ firstBatchOffset }: { firstBatchOffset: number }) => firstBatchOffset + 1,
    };
    Object.assign(large, { log });
    const sizes: number[] = [];
    bucket.put = async (_, { sizeBytes }) => void sizes.push(Math.round(sizeBytes / 1024));
    large.uploads!.onAppend(Buffer.alloc(16.5 * mebibyte));
    large.uploads!.onWritten();
    small.write(10);
    await time.advance(250);
    const objectsOf = (partition: LedPartition) => (plan(partition, 0) as Pointer[]).map(({ object }) => object);
    expect(sizes).toEqual([16 * 1024, 512]);
    expect(objectsOf(large)).toHaveLength(33);
    expect(objectsOf(small)).toEqual([objectsOf(large)[32]]);
  });

  test("takes only what is written, and bytes that are written later do not pass for markers", async () => {
    const { lead, offered, time } = setUp();
    const partition = lead();
    partition.append(10);
    partition.uploads!.onWritten();
    expect(time.pendingCount).toBe(0);
    partition.leaderLog.writePending();
    partition.append(10);
    partition.uploads!.onWritten();
    await time.advance(250);
    expect(offered(partition, 0)).toBe("0-1 in 7-0");
    partition.flush();
    await time.advance(250);
    expect(offered(partition, 1)).toBe("1-2 in 7-1");
  });

  test("counts bytes once, also if some are written later", async () => {
    const { bucket, lead, time } = setUp({ "window.bytes": 1000 });
    const partition = lead();
    partition.append(300);
    partition.leaderLog.writePending();
    partition.append(300);
    partition.uploads!.onWritten();
    partition.flush();
    await time.settle();
    expect(bucket.puts).toEqual([]);
  });

  test.each([{ uploads: null }, { log: null }])("omits a partition that has %j by its end", async (change) => {
    const { bucket, lead, time } = setUp();
    const partition = lead();
    const uploads = partition.uploads!;
    partition.write(10);
    Object.assign(partition, change);
    if (partition.log === null) uploads.onWritten();
    await time.advance(5000);
    expect([bucket.puts, partition.wakeCount, uploads.offeredEnd]).toEqual([[], 0, 0]);
  });
});

describe("pointers", () => {
  test("are offered in the order of the offsets, whichever upload ends first", async () => {
    const { bucket, lead, offered, time } = setUp({ "window.bytes": 1 });
    const partition = lead();
    bucket.next.push(500, "refusal", 100);
    for (const _ of [1, 2, 3]) partition.write(10);
    await time.advance(499);
    expect([offered(partition, 0), offered(partition, 2), partition.wakeCount]).toEqual(["nothing", "nothing", 0]);
    await time.advance(1);
    expect([0, 1, 2].map((at) => offered(partition, at))).toEqual(["0-1 in 7-0", "direct to 2", "2-3 in 7-2"]);
  });

  test("are kept for the slowest follower, and for half of keep.ms", async () => {
    const { lead, offered, time } = setUp({ "window.bytes": 1, "keep.ms": 4000 });
    const partition = lead();
    for (const _ of [1, 2, 3]) partition.write(10);
    await time.advance(1999);
    partition.followerEnds = [3, 1];
    expect([offered(partition, 0), offered(partition, 1, 3, 1)]).toEqual(["direct to 1", "1-2 in 7-1"]);
    await time.advance(1);
    expect(offered(partition, 1)).toBe("direct to 3");
  });

  test("of an earlier leader epoch are never offered", async () => {
    const { bucket, lead, offered, time } = setUp({ "window.bytes": 1 });
    const partition = lead();
    bucket.usual = 100;
    partition.write(10);
    partition.uploads = null;
    expect(offered(partition, 0)).toBe("direct to 1");
    await time.advance(100);
    expect([offered(partition, 0), partition.wakeCount]).toEqual(["direct to 1", 0]);
  });
});

describe("records go directly", () => {
  test("if they are only a transaction's marker, unless records wait before it", async () => {
    const { lead, offered, time } = setUp();
    const partition = lead();
    partition.write(10);
    partition.appendMarker();
    partition.flush();
    await time.advance(250);
    partition.appendMarker();
    partition.flush();
    expect([offered(partition, 0), offered(partition, 2), partition.wakeCount]).toEqual([
      "0-2 in 7-0",
      "direct to 3",
      2,
    ]);
  });

  test("if no follower has asked for 30 s", async () => {
    const { bucket, lead, time } = setUp();
    const partition = lead();
    await time.advance(30_000);
    partition.write(10);
    expect(partition.uploads!.offeredEnd).toBe(0);
    await time.advance(1);
    partition.write(10);
    expect(partition.uploads!.offeredEnd).toBe(2);
    await time.advance(1000);
    expect(bucket.puts).toEqual([]);
  });

  test("and then count for no later window", async () => {
    const { bucket, lead, plan, time } = setUp({ "window.bytes": 1000 });
    const partition = lead();
    const sendDirectly = async (): Promise<void> => {
      await time.advance(30_000);
      partition.write(10);
      await time.advance(1);
      partition.write(10);
      plan(partition, 0);
    };
    await sendDirectly();
    await time.advance(100);
    partition.write(10);
    await time.advance(249);
    expect(bucket.puts).toHaveLength(0);
    await time.advance(1);
    plan(partition, 0);
    await sendDirectly();
    await time.advance(250);
    partition.write(880);
    await time.settle();
    expect(bucket.puts).toHaveLength(1);
  });

  test("if the log cannot be read, so that the fetch reports the error", async () => {
    const { lead, offered, time } = setUp();
    const partition = lead();
    partition.write(10);
    partition.leaderLog.read = () => {
      throw new DiskError("EIO", "/data", "read");
    };
    await time.advance(250);
    expect(offered(partition, 0)).toBe("direct to 1");
  });

  test("after a minute with few bytes, until there are enough again", async () => {
    const { lead, offered, plan, time } = setUp({ "bytes.per.second.min": 1000, "keep.ms": 1000 });
    const partition = lead();
    partition.write(10);
    await time.advance(60_001);
    plan(partition, 1);
    partition.write(10);
    expect(offered(partition, 1)).toBe("direct to 2");
    partition.write(1000);
    await time.advance(250);
    expect(offered(partition, 2)).toBe("2-3 in 7-1");
  });

  test("if they are not uploaded within wait.ms of their write", async () => {
    const { bucket, lead, offered, time } = setUp();
    const partition = lead();
    bucket.usual = "silence";
    partition.write(10);
    await time.advance(100);
    partition.write(10);
    await time.advance(1899);
    expect(offered(partition, 0)).toBe("nothing");
    await time.advance(1);
    expect(offered(partition, 0)).toBe("direct to 2");
  });

  test("if they have waited for wait.ms while four uploads run", async () => {
    const { bucket, lead, offered, parts, shipper, time } = setUp({ "window.bytes": 1 });
    const busy = lead();
    const partition = lead();
    shipper.uploader.put = () => new Promise(() => {});
    for (const _ of [1, 2, 3, 4]) busy.write(10);
    partition.write(10);
    await time.advance(1000);
    partition.write(10);
    await time.advance(parts.waitMs - 1001);
    expect(offered(partition, 0)).toBe("nothing");
    await time.advance(1);
    expect([offered(partition, 0), bucket.puts, time.pendingCount]).toEqual(["direct to 2", [], 0]);
  });

  test("at once while the bucket fails, which is probed every 10 s", async () => {
    const { bucket, lead, offered, time } = setUp();
    const partition = lead();
    const waiting = lead();
    partition.write(10);
    await time.advance(250);
    bucket.usual = "silence";
    partition.write(10);
    await time.advance(1900);
    waiting.write(10);
    await time.advance(100);
    expect([offered(partition, 0), offered(waiting, 0)]).toEqual(["direct to 2", "direct to 1"]);
    bucket.usual = 100;
    await time.advance(9_999);
    partition.write(10);
    expect([offered(partition, 2), bucket.puts.length]).toEqual(["direct to 3", 2]);
    await time.advance(1);
    partition.write(10);
    partition.write(10);
    expect([offered(partition, 3), bucket.puts.length]).toEqual(["direct to 5", 3]);
    await time.advance(100);
    partition.write(10);
    await time.advance(350);
    expect(offered(partition, 5)).toBe("5-6 in 7-3");
  });

  test("when the broker stops, and nothing more is uploaded", async () => {
    const { bucket, lead, offered, parts, shipper, time } = setUp();
    const partition = lead();
    const waiting = lead();
    bucket.usual = "silence";
    partition.write(10);
    await time.advance(250);
    waiting.write(10);
    parts.closing.abort();
    shipper.close();
    await time.settle();
    partition.write(10);
    expect([offered(partition, 0), time.pendingCount, bucket.puts.length]).toEqual(["direct to 2", 0, 1]);
  });

  test("never with wait.ms=-1, where at most four uploads wait for the bucket", async () => {
    const { bucket, lead, offered, time } = setUp({ "wait.ms": -1, "window.bytes": 1 });
    const partition = lead();
    bucket.usual = "refusal";
    for (const _ of [1, 2, 3, 4, 5]) partition.write(10);
    await time.advance(10_500);
    partition.write(10);
    expect([offered(partition, 0), bucket.puts.length, time.pendingCount]).toEqual(["nothing", 44, 5]);
    bucket.usual = 0;
    await time.advance(500);
    expect(offered(partition, 0)).toMatch(/^0-1 .* 3-4 in 7-\d+, 4-6 in 7-\d+$/);
  });
});

describe("a follower that is far behind", () => {
  const settings = { "window.bytes": 1000, "keep.ms": 4000 };

  test("gets older records through the bucket too, unless it is in sync or lacks less than a window", async () => {
    const { bucket, lead, offered, time } = setUp(settings);
    const partition = lead(600, 600);
    bucket.usual = 100;
    expect([offered(partition, 0, 3), offered(partition, 1, 9)]).toEqual(["direct to 2", "direct to 2"]);
    expect([0, 0, 1].map((offset) => offered(partition, offset, 9))).toEqual(["nothing", "nothing", "nothing"]);
    await time.advance(100);
    expect([offered(partition, 0, 9), partition.wakeCount, bucket.puts.length]).toEqual(["0-2 in 7-0", 1, 1]);
    await time.advance(2000);
    expect(offered(partition, 0, 9)).toBe("direct to 2");
  });

  test("gets exactly a window through the bucket, and directly what could not be stored", async () => {
    const sample = new LedPartition();
    sample.write(100);
    const { bucket, lead, offered, time } = setUp({ "window.bytes": sample.leaderLog.sizeBytes });
    const partition = lead(100);
    bucket.usual = "refusal";
    expect(offered(partition, 0, 9)).toBe("nothing");
    await time.settle();
    expect(offered(partition, 0, 9)).toBe("direct to 1");
  });

  test("leaves two uploads to new records, and does not wait if these need all four", async () => {
    const { bucket, lead, offered, time } = setUp(settings);
    const partition = lead(600, 600);
    bucket.usual = 100;
    expect([7, 8, 9].map((id) => offered(partition, 0, id))).toEqual(["nothing", "nothing", "nothing"]);
    await time.settle();
    expect(bucket.puts).toHaveLength(2);
    partition.write(1000);
    expect(offered(partition, 0, 9)).toBe("nothing");
    partition.write(1000);
    expect(offered(partition, 0, 9)).toBe("direct to 2");
  });

  test.each([1, 10])("copies a log that has a batch at every %i. offset, all through the bucket", async (step) => {
    const { plan, replicate } = setUp({ "window.bytes": 600_000 });
    const partition = new LedPartition();
    for (const at of [0, 1, 2, 3]) partition.append(300_000, at * step);
    partition.flush();
    plan(partition, partition.leaderLog.logEndOffset);
    expect(await replicate(partition)).toBe(0);
  });

  test("gets past offsets that were compacted away before the first pointer", async () => {
    const { lead, plan, replicate, time } = setUp();
    const partition = lead(10, 10);
    partition.append(10, 5);
    partition.flush();
    await time.advance(250);
    // The cleaner has removed the record at offset 1.
    const compacted = new LedPartition();
    compacted.append(10, 0);
    compacted.append(10, 5);
    compacted.flush();
    Object.assign(partition, { log: compacted.log, leaderLog: compacted.log, batches: compacted.batches });
    expect(plan(partition, 0, 9)).toBe(2);
    await replicate(partition);
  });
});

test.each([1, 2, 3, 4])("followers get every batch once, whatever the store does (seed %i)", async (seed) => {
  const { bucket, lead, replicate, time } = setUp({ "window.bytes": 2000 });
  const random = seededRandom(seed);
  const partitions = [lead(900, 900, 900), lead(), lead(10)];
  for (let step = 0; step < 40; step++) {
    bucket.usual = ([0, 50, 400, 900, "refusal", "silence"] as const)[random.below(6)]!;
    partitions[random.below(3)]!.write(random.below(1500));
    await time.advance(random.below(200));
    expect(bucket.runningCount).toBeLessThanOrEqual(8);
  }
  for (const partition of partitions) await replicate(partition);
});
