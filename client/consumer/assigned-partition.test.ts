// Tests the buffer of one partition without a network: what it hands out, what it drops, and where it stands afterwards.
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { beforeEach, describe, expect, test } from "vitest";
import { AssignedPartition, leaderEpochAt } from "./assigned-partition.ts";
import { ResponseMemory } from "./response-memory.ts";

const progress = { highWatermark: 100, lastStableOffset: 100, logStartOffset: 0 };
const options = { isReadCommitted: false, checkCrcs: false, decompressedBytesMax: 1000 };

let partition: AssignedPartition;

beforeEach(() => {
  partition = new AssignedPartition("orders", 0, "orders-0", { clientId: "", groupId: null, brokerOf: () => null });
});

/** A batch of two records. */
function batch(baseOffset: number, leaderEpoch = 0): Buffer {
  const builder = new RecordBatchBuilder();
  for (const value of ["a", "b"]) builder.append(1000, null, value);
  const bytes = Buffer.from(builder.build());
  bytes.writeBigInt64BE(BigInt(baseOffset), 0);
  bytes.writeInt32BE(leaderEpoch, 12);
  return bytes;
}

const batchBytes = batch(0).length;
const add = (...batches: Buffer[]) => partition.addRecords(Buffer.concat(batches), [], progress);
const take = (): number | undefined => partition.takeMessage(options)?.offset;

function takeAll(): number[] {
  const offset = take();
  return offset === undefined ? [] : [offset, ...takeAll()];
}

function changed(bytes: Buffer, change: (bytes: Buffer) => void): Buffer {
  change(bytes);
  return bytes;
}

describe("buffered records", () => {
  beforeEach(() => void partition.seek(0));

  test("do not keep their response alive if they are few and wait behind others", () => {
    add(batch(0));
    add(batch(2));
    expect([take(), take()]).toEqual([0, 1]);
    const value = partition.takeMessage(options)!.value!;
    expect([String(value), value.buffer.byteLength]).toEqual(["a", batchBytes]);
  });

  test.each([
    ["stay in a response that is within the bound", 1000, 800, 1000],
    ["are copied out of one that is beyond it, also within a batch", 1000, 799, 3 * batchBytes],
    ["stay in one that they nearly fill", 3 * batchBytes + 9, 1, 3 * batchBytes + 9],
  ])("%s", (_, responseBytes, bufferBytes, heldBytes) => {
    const response = Buffer.alloc(responseBytes);
    Buffer.concat([batch(0), batch(2), batch(4)]).copy(response);
    partition.addRecords(response.subarray(0, 3 * batchBytes), [], progress);
    expect([take(), take(), take(), partition.decompressedBytes]).toEqual([0, 1, 2, 0]);
    const memory = new ResponseMemory(new Map([["", partition]]), bufferBytes);
    // The first response has been read, and counts no more.
    memory.onResponse(responseBytes);
    memory.onResponse(responseBytes);
    const { offset, value } = partition.takeMessage(options)!;
    expect([offset, value!.buffer.byteLength, takeAll(), partition.bufferedBytes]).toEqual([3, heldBytes, [4, 5], 0]);
  });

  test("count as buffered until all of their fetch are handed out", () => {
    expect([partition.hasData, add(batch(0), batch(2)), add(batch(4))]).toEqual([false, 2 * batchBytes, batchBytes]);
    expect(partition).toMatchObject({ hasData: true, fetchOffset: 6, position: 0, progress });
    const steps = [0, 1, 2].map(() => [
      partition.takeBatch(options)!.firstOffset,
      partition.bufferedBytes / batchBytes,
    ]);
    expect(steps).toEqual([
      [0, 3],
      [2, 1],
      [4, 0],
    ]);
    expect([partition.hasData, partition.position, partition.takeBatch(options)]).toEqual([false, 6, null]);
  });

  test("move the position with each message, and over the gaps that compaction has left", () => {
    add(batch(0), batch(10));
    expect([take(), partition.position, take(), take(), partition.position]).toEqual([0, 1, 1, 10, 11]);
    expect([takeAll(), partition.position, partition.bufferedBytes]).toEqual([[11], 12, 0]);
  });

  test("are continued by message after the rest of a batch was taken as a whole", () => {
    add(batch(0), batch(2));
    expect([take(), partition.takeBatch(options)!.firstOffset, takeAll()]).toEqual([0, 1, [2, 3]]);
  });

  test.each([
    ["a control batch", (bytes: Buffer) => bytes.writeInt16BE(0b11_0000, 21)],
    ["a batch that compaction has emptied", (bytes: Buffer) => bytes.writeInt32BE(0, 57)],
  ])("pass over %s, and free its memory", (_, change) => {
    add(changed(batch(0), change));
    expect([partition.takeBatch(options), partition.position, partition.bufferedBytes]).toEqual([null, 2, 0]);
  });

  test("before the position are passed over without moving it back", () => {
    partition.seek(5);
    add(batch(0), batch(4));
    expect([...partition.takeBatch(options)!].map(({ offset }) => offset)).toEqual([5]);
  });

  test.each([
    [true, []],
    [false, [0, 1]],
  ])("of an aborted transaction of producer 0, with isReadCommitted %s, give %j", (isReadCommitted, offsets) => {
    const bytes = batch(0);
    bytes.writeInt16BE(0b1_0000, 21);
    bytes.writeBigInt64BE(0n, 43);
    partition.addRecords(bytes, [{ producerId: 0, firstOffset: 0 }], progress);
    const taken = partition.takeBatch({ ...options, isReadCommitted }) ?? [];
    expect([[...taken].map(({ offset }) => offset), partition.position]).toEqual([offsets, 2]);
  });

  test("of a transaction that was not aborted are handed out with isReadCommitted", () => {
    const bytes = batch(0);
    bytes.writeInt16BE(0b1_0000, 21);
    bytes.writeBigInt64BE(5n, 43);
    partition.addRecords(bytes, [{ producerId: 6, firstOffset: 0 }], progress);
    expect(partition.takeBatch({ ...options, isReadCommitted: true })?.recordCount).toBe(2);
  });

  test("stay as they are after a response without records", () => {
    expect([add(), partition.hasData, partition.progress, partition.client.groupId]).toEqual([
      0,
      false,
      progress,
      null,
    ]);
  });

  test("keep the leader epoch of each batch", () => {
    add(batch(0, 3), batch(2, 5));
    expect([2, 3].map((offset) => partition.epochs.before(offset))).toEqual([3, 5]);
    expect(
      leaderEpochAt(
        changed(batch(0, 3), (bytes) => bytes.writeInt8(1, 16)),
        0,
      ),
    ).toBe(-1);
  });
});

describe("a response that is of no use", () => {
  test.each([
    ["a part of a batch", batch(4).subarray(0, 30), "complete batch"],
    ["records that end at the position", batch(2), "does not continue"],
    ["offsets beyond 2^53", batch(2 ** 60), "does not continue"],
  ])("with %s is refused at the offset that was fetched", (_, bytes, reason) => {
    partition.seek(2);
    add(batch(2));
    const place = { offset: 4, nextOffset: 5 };
    expect(add(bytes)).toMatchObject({ place, message: expect.stringContaining(reason) });
    expect(takeAll()).toEqual([2, 3]);
  });

  test.each([
    [4, 6],
    [2, 5],
    [2 ** 60, 5],
  ])("with a damaged batch that claims the offset %i lets reading continue at %i", (baseOffset, nextOffset) => {
    partition.seek(4);
    add(
      changed(batch(baseOffset), (bytes) => bytes.writeUInt32BE(1, 17)),
      batch(6),
    );
    const place = expect.objectContaining({ offset: 4, nextOffset });
    expect(() => partition.takeMessage({ ...options, checkCrcs: true })).toThrow(expect.objectContaining({ place }));
  });

  test.each([
    ["an unknown format", (bytes: Buffer) => bytes.writeInt8(9, 16)],
    ["records that are not the gzip they claim to be", (bytes: Buffer) => bytes.writeInt16BE(1, 21)],
  ])("with %s is refused also if checksums are not checked", (_, change) => {
    partition.seek(0);
    add(changed(batch(0), change), batch(2));
    expect(() => partition.takeBatch(options)).toThrow(expect.objectContaining({ code: "CLIENT_CORRUPT_BATCH" }));
  });
});

describe("a new position", () => {
  const underWay = { isChecking: true, isOutOfRange: true, isResetting: true, isStarting: true, isFetching: true };
  const idle = { isChecking: false, isOutOfRange: false, isResetting: false, isStarting: false, isFetching: false };

  test("is not known at first, and nothing is under way", () => {
    expect(partition).toMatchObject({ ...idle, position: -1, isReadable: true, isRevoked: false });
  });

  test.each([
    ["seek", () => partition.seek(7, 2), 7, 2, { reset: null }],
    ["requireReset", () => partition.requireReset("latest"), -1, -1, { reset: "latest" }],
    ["restart", () => partition.restart(), -1, -1, { reset: null, isStarting: true }],
  ])("by %s drops the records and outdates all that is under way", (_, move, offset, epoch, rest) => {
    partition.seek(0);
    add(batch(0, 4), batch(2, 4));
    take();
    Object.assign(partition, underWay, { reset: "earliest", notBeforeMs: 500, leaderEpochChecked: 4 });
    const { generation } = partition;
    expect(move()).toBe(2 * batchBytes);
    expect(partition).toMatchObject({ ...idle, ...rest, position: offset, fetchOffset: offset, hasData: false });
    expect(partition).toMatchObject({ bufferedBytes: 0, notBeforeMs: 0, leaderEpochChecked: -1 });
    expect([partition.generation > generation, partition.epochs.before(offset), partition.epochs.last]).toEqual([
      true,
      epoch,
      epoch,
    ]);
    partition.seek(8);
    add(batch(8));
    expect(takeAll()).toEqual([8, 9]);
  });

  test.each([
    [5, 3, false],
    [3, 3, false],
    [2, 1, true],
    [0, 0, true],
  ])("after a truncation at %i, with 1 and 2 in hand, is %i", (offset, position, isMoved) => {
    partition.seek(0);
    add(batch(0, 1), batch(2, 1), batch(4, 2));
    take();
    partition.tracker.lend(1);
    take();
    take();
    const { generation } = partition;
    expect(partition.truncate(offset, 1)).toBe(3 * batchBytes);
    expect(partition).toMatchObject({ position, fetchOffset: position, hasData: false });
    expect([partition.generation !== generation, partition.epochs.last]).toEqual([isMoved, position === 0 ? -1 : 1]);
  });
});

test.each(["isPaused", "isHeld", "isChecking", "isUnsubscribed"] as const)("%s stops handing out", (reason) => {
  partition[reason] = true;
  expect(partition.isReadable).toBe(false);
});

test.each(["assigning", "revoking", "revoked"] as const)("a partition that is %s is not readable", (ownership) => {
  partition.tracker.ownership = ownership;
  expect([partition.isReadable, partition.isRevoked]).toEqual([false, ownership === "revoked"]);
});
