// Tests which partition's messages come next and which of them count as done, with records that the tests put in.
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1 } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import { isCalledByStream, Loop, OpenLoops, StreamLoop, streamHoldMs } from "./open-loops.ts";
import { resolveConsumerOptions } from "./options.ts";
import { PartitionSet, takeBatch, takeMessage } from "./partition-set.ts";

let fixture: ConsumerFixture;
let set: PartitionSet;
let first: AssignedPartition;
let second: AssignedPartition;

beforeEach(async () => {
  fixture = new ConsumerFixture();
  const options = { bootstrapServers: "", groupId: "g", autoOffsetReset: "none" } as const;
  set = new PartitionSet(fixture.client(), resolveConsumerOptions(options));
  await set.fetcher.close();
  first = set.add(orders0);
  second = set.add(orders1);
  for (const partition of set.all) set.startAt(partition, 0);
});
afterEach(() => fixture.close());

/** Buffers the response to one fetch, with one batch. */
function fetched(partition: AssignedPartition, recordCount: number): void {
  const builder = new RecordBatchBuilder();
  for (let count = 0; count < recordCount; count++) builder.append(1000, null, "v");
  const bytes = Buffer.from(builder.build());
  bytes.writeBigInt64BE(BigInt(partition.fetchOffset), 0);
  partition.addRecords(bytes, [], { highWatermark: 99, lastStableOffset: 99, logStartOffset: 0 });
  set.wake();
}

const committable = (): number[] => set.all.map(({ tracker }) => tracker.committable);

async function isWokenBy(change: () => void): Promise<boolean> {
  const woken = new Outcome(set.woken(undefined));
  change();
  await fixture.advance(0);
  return woken.state === "resolved";
}

describe("the set", () => {
  test("lets paused partitions keep decompressed batches only up to a quarter of bufferBytes", () => {
    const builder = new RecordBatchBuilder();
    for (const value of [Buffer.alloc(9 * 2 ** 20), "v"]) builder.append(1000, null, value);
    const plain = builder.build();
    const bytes = Buffer.concat([plain.subarray(0, 61), gzipSync(plain.subarray(61))]);
    bytes.writeInt32BE(bytes.length - 12, 8);
    bytes.writeInt16BE(1, 21);
    const unchecked = { isReadCommitted: false, checkCrcs: false, decompressedBytesMax: 2 ** 24 };
    for (const partition of set.all) {
      partition.addRecords(bytes, [], { highWatermark: 2, lastStableOffset: 2, logStartOffset: 0 });
      set.wake();
      partition.takeMessage(unchecked);
      partition.isPaused = true;
    }
    expect(set.take(takeMessage)).toBeNull();
    expect(set.all.map(({ decompressedBytes }) => decompressedBytes)).toEqual([plain.length - 61, 0]);
    expect(set.all.map((partition) => partition.takeMessage(unchecked)!.offset)).toEqual([1, 1]);
  });

  test("lets partitions take turns after each fetch, until none is ready", () => {
    expect(set.hasReady).toBe(false);
    for (const partition of [first, first, second, second]) fetched(partition, 1);
    expect([0, 1, 2, 3].map(() => set.take(takeBatch)?.partition)).toEqual([0, 1, 0, 1]);
    expect(set.hasReady).toBe(false);
  });

  test.each([
    ["is removed", () => set.remove(first)],
    ["gets a new position", () => set.startAt(first, 5)],
    ["starts again", () => set.restart(first)],
    ["is emptied by the fetcher and then looked at", () => [first.seek(0), set.take(takeMessage)]],
  ])("has nothing ready after its only partition with records %s", (_, drop) => {
    fetched(first, 1);
    drop();
    expect(set.hasReady).toBe(false);
  });

  test("finishes what each partition has lent when the program asks again", () => {
    for (const partition of set.all) fetched(partition, 1);
    for (const _ of set.all) set.take(takeMessage);
    set.onAsk((partition) => (partition === second ? 0 : Infinity));
    expect(committable()).toEqual([1, 0]);
    set.onAsk();
    expect(committable()).toEqual([1, 1]);
  });

  test("looks once at a partition that has lent messages, and not at one that has lent none", () => {
    const asked: number[] = [];
    const heldFrom = ({ partition }: AssignedPartition): number => asked.push(partition) + 99;
    fetched(first, 3);
    set.take(takeMessage);
    first.tracker.finishLent();
    set.take(takeMessage);
    set.onAsk(heldFrom);
    set.onAsk(heldFrom);
    expect(asked).toEqual([0]);
  });

  test("goes back to a message that a run has taken but not handled, and keeps the records of others", () => {
    for (const partition of set.all) fetched(partition, 2);
    set.take(takeMessage);
    set.onRunEnd();
    set.onAsk();
    set.rewind(second);
    expect([first.position, second.hasData]).toEqual([0, true]);
  });

  test.each([
    ["end", "latest"],
    [{ timestamp: 5 }, { timestamp: 5 }],
    [-3, { beforeEnd: 3 }],
  ] as const)("looks up the start %j as %j", (startAt, reset) => {
    set.startAt(first, startAt);
    expect(first.reset).toEqual(reset);
  });

  test("goes back to offset 0 if reading began there and nothing is committed, and wakes the program", async () => {
    set.restart(first);
    expect([await isWokenBy(() => set.startCommitted(first, null)), first.position]).toEqual([true, 0]);
  });

  test("wakes the program for an error, unless it is closed", async () => {
    expect(await isWokenBy(() => set.notify(new Error("early")))).toBe(true);
    expect(() => set.throwError()).toThrow("early");
    await set.close();
    set.notify(new Error("late"));
    expect(set.hasError).toBe(false);
  });
});

describe("loops", () => {
  let loops: OpenLoops;
  let nowMs: number;

  beforeEach(() => {
    loops = new OpenLoops(set);
    nowMs = 0;
    fetched(first, 10);
  });

  const streamLoop = (): Loop => new StreamLoop({ monotonicMs: () => nowMs, wallMs: () => nowMs });

  function take(loop: Loop, partition = first): Loop {
    for (const each of set.all) each.isPaused = each !== partition;
    const { position } = partition;
    set.take(takeMessage);
    loops.onTaken(loop, partition, position);
    return loop;
  }

  function begun(loop = new Loop(), partition = first): Loop {
    loops.begin(loop);
    return take(loop, partition);
  }

  test("the message of a single one is done when it asks again", () => {
    loops.onAsk(begun());
    expect(committable()).toEqual([1, 0]);
  });

  test("one that has nothing does not finish the message of the only other one", () => {
    begun();
    const idle = new Loop();
    loops.begin(idle);
    loops.onAsk(idle);
    expect(committable()).toEqual([0, 0]);
  });

  test("one that ends gives back only the messages of its own partition, and holds nothing afterwards", () => {
    fetched(second, 10);
    const staying = begun(new Loop(), second);
    loops.onEnd(begun());
    loops.onAsk(staying);
    expect([first.position, second.position]).toEqual([0, 1]);
  });

  test("one that has ended holds nothing of the message that the program has then committed", () => {
    const ended = begun();
    loops.onEnd(ended);
    first.tracker.beginCommit(1);
    loops.onAsk(begun());
    expect(committable()).toEqual([2, 0]);
  });

  test("one that ends leaves the other its message", () => {
    fetched(second, 10);
    begun(new Loop(), second);
    const ending = begun();
    loops.onAsk(ending);
    loops.onEnd(ending);
    begun();
    expect(committable()).toEqual([1, 0]);
  });

  test("a stream gets the message of a loop that has ended at its next read", () => {
    fetched(second, 10);
    const stream = begun(streamLoop(), second);
    loops.onEnd(begun());
    loops.onAsk(stream);
    expect([first.position, second.tracker.committable]).toEqual([0, 0]);
  });

  test("a stream keeps its first message from a loop that begins later", async () => {
    begun(streamLoop());
    await fixture.advance(0);
    begun();
    expect(committable()).toEqual([0, 0]);
  });

  test("a stream finishes a message when the second period after it begins", () => {
    const stream = begun(streamLoop());
    const committableAfter = (ms: number): number => {
      nowMs += ms;
      loops.onAsk(stream);
      take(stream);
      return first.tracker.committable;
    };
    expect([streamHoldMs, streamHoldMs - 1, 1].map(committableAfter)).toEqual([0, 0, 1]);
    loops.begin(new Loop());
    expect(first.tracker.committable).toBe(1);
  });

  test("a poll finishes all that a stream has, and the stream then holds only what it takes anew", () => {
    const stream = begun(streamLoop());
    nowMs += streamHoldMs;
    loops.onAsk(stream);
    take(stream);
    loops.onOtherRead();
    expect([stream.isListed, first.tracker.committable]).toEqual([false, 2]);
    expect(take(stream).heldFrom(first)).toBe(2);
  });
});

test("a stream is recognised behind many calls, and the program's limit for stack traces stays", async () => {
  const limit = Error.stackTraceLimit;
  const behind = (depth: number): boolean => (depth === 0 ? isCalledByStream() : behind(depth - 1));
  function* answers(): Generator<boolean> {
    yield behind(20);
  }
  Error.stackTraceLimit = 5;
  try {
    expect([await Readable.from(answers()).toArray(), Error.stackTraceLimit]).toEqual([[true], 5]);
  } finally {
    Error.stackTraceLimit = limit;
  }
});
