// Tests that readers neither skip nor misnumber records if one replica has a flipped bit in any field of a batch.

import { batchAt, batchRefreshCrc, storedNextOffset } from "@blumfeld/core/model";
import { ApiKey, type DescribeLogDirsRequest, ErrorCode, type FetchRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { readLogs } from "../log/log-reading.ts";
import { ConsumerFixture, orders0, range } from "../test-support/consumer-fixture.ts";

/** The index of a batch, the position of a byte in it, and the bits that flip. */
type Flip = readonly [batch: number, at: number, bits: number];

let fixture: ConsumerFixture;
const flips = new Map<number, Flip | "refuses">();

beforeEach(() => {
  flips.clear();
  fixture = new ConsumerFixture(3);
  for (let count = 0; count < 5; count++) fixture.fill(0, 2);
  fixture.faults.plan(
    ApiKey.Fetch,
    ({ address, body }) => fetchFrom(Number(address[4]), body as FetchRequest),
    Infinity,
  );
});
afterEach(() => fixture.close());

/** Like Apache Kafka, a replica serves its bytes from the first batch that claims to reach the offset. */
function fetchFrom(nodeId: number, { topics }: FetchRequest) {
  const flip = flips.get(nodeId);
  const batches = fixture.partition(0).batches.map(({ bytes }) => Buffer.from(bytes));
  if (typeof flip === "object") batches[flip[0]]![flip[1]]! ^= flip[2];
  const { partitions, topicId } = topics[0]!;
  const first = batches.findIndex((bytes) => storedNextOffset(bytes, 0) > partitions[0]!.fetchOffset);
  const errorCode = flip === "refuses" ? ErrorCode.CORRUPT_MESSAGE : 0;
  const data = {
    partitionIndex: 0,
    errorCode,
    soundStartOffset: 6,
    highWatermark: 10,
    records: first < 0 ? [] : batches.slice(first),
  };
  return { answer: { responses: [{ topicId, partitions: [data] }] }, afterMs: first < 0 ? 500 : 1 };
}

function reader() {
  const consumer = fixture.consumer({ groupId: undefined });
  consumer.assign([{ ...orders0, startAt: 0 }]);
  return consumer;
}

async function readAll(consumer = reader()): Promise<string[]> {
  const { messages } = fixture.read(consumer);
  await fixture.advance(2000);
  return messages.map((message) => `${message.offset} ${message.valueText()}`);
}

const all = range(0, 10).map((offset) => `${offset} v${offset}`);
const complaints = (): string[] =>
  fixture.cluster
    .requestsOf(ApiKey.DescribeLogDirs)
    .map(({ address, body }) => `${address[4]}@${(body as DescribeLogDirsRequest).suspect!.offset}`);

describe.each<[string, Flip | "refuses", number]>([
  ["a record", [2, 68, 1], 4],
  ["a base offset that is a little too high", [2, 7, 1], 4],
  ["a base offset that is far too high", [0, 2, 1], 0],
  ["a base offset that is too low", [2, 7, 4], 4],
  ["the last base offset", [4, 7, 1], 8],
  ["a length that is too small", [2, 11, 2], 4],
  ["a length that is too large", [0, 9, 1], 0],
  ["the magic", [2, 16, 1], 4],
  ["a log whose broker knows it", "refuses", 0],
])("with damage in %s", (_, flip, offset) => {
  test("a consumer complains, and reads from the sound replica", async () => {
    flips.set(1, flip).set(2, flip);
    expect(await readAll()).toEqual(all);
    expect([complaints(), fixture.warnings.length]).toEqual([[`1@${offset}`, `2@${offset}`], 1]);
  });

  test("of all replicas, a consumer fails until one is repaired", async () => {
    flips.set(1, flip).set(2, flip).set(3, flip);
    const consumer = reader();
    expect(await readAll(consumer)).toEqual(all.slice(0, offset));
    await expect(fixture.poll(consumer, 2000)).rejects.toMatchObject({ place: { ...orders0, offset } });
    flips.delete(1);
    await fixture.advance(1000);
    expect(await readAll(consumer)).toEqual(all.slice(offset));
  });

  test("readLogs takes the sound replica, or fails", async () => {
    flips.set(1, flip).set(2, flip);
    const read = async () => (await fixture.until(readLogs(fixture.client(), [{ ...orders0, offset: 0 }], {})))[0]!;
    expect([await read(), complaints()]).toMatchObject([{ nextOffset: 10, error: null }, [`1@${offset}`]]);
    flips.set(3, flip);
    expect(await read()).toMatchObject({ nextOffset: offset, error: { code: expect.stringContaining("CORRUPT") } });
  });
});

test("the error says where the damage ends if the broker knows that", async () => {
  flips.set(1, "refuses").set(2, "refuses").set(3, "refuses");
  const error = { place: { offset: 0, nextOffset: 6 } };
  await expect(fixture.poll(reader())).rejects.toMatchObject(error);
  expect(await fixture.until(readLogs(fixture.client(), [{ ...orders0, offset: 0 }], {}))).toMatchObject([{ error }]);
});

test("replicas that are damaged in different places give everything together", async () => {
  flips.set(1, [1, 68, 1]).set(2, [2, 68, 1]).set(3, [3, 68, 1]);
  expect(await readAll()).toEqual(all);
});

test.each([0, 2, 4])("a damaged leader epoch in batch %i does not get into the position", async (batch) => {
  flips.set(1, [batch, 15, 8]);
  const consumer = reader();
  expect(await readAll(consumer)).toEqual(all);
  expect(consumer.positions()).toMatchObject([{ offset: 10, leaderEpoch: 0 }]);
});

test.each([
  [3, 8, 2000],
  [4, 16, 2000],
  [4, 8, 35_000],
])("a response that begins with batch %i of the damaged epoch %i is read within %i ms", async (batch, epoch, ms) => {
  flips.set(1, [batch, 15, epoch]);
  const consumer = fixture.consumer({ groupId: undefined });
  consumer.assign([{ ...orders0, startAt: { offset: 2 * batch, leaderEpoch: 0 } }]);
  expect(await fixture.poll(consumer, ms)).toEqual(range(2 * batch, 10));
});

test("offsets that were given up are reported, unlike batches that compaction has emptied", async () => {
  for (const [index, timeMs, producerId] of [
    [1, -1n, -1n],
    [2, 0n, -1n],
    [3, -1n, 0n],
  ] as const) {
    const { bytes } = fixture.partition(0).batches[index]!;
    bytes.writeInt32BE(0, batchAt.recordCount);
    bytes.writeBigInt64BE(timeMs, batchAt.maxTimestamp);
    bytes.writeBigInt64BE(producerId, batchAt.producerId);
    batchRefreshCrc(bytes, 0);
  }
  const onGivenUp = vi.fn();
  const consumer = fixture.consumer({ groupId: undefined, onGivenUp });
  consumer.assign([{ ...orders0, startAt: 3 }]);
  expect(await readAll(consumer)).toEqual(all.slice(8));
  expect(onGivenUp.mock.calls).toEqual([[{ ...orders0, offset: 2, nextOffset: 4 }]]);
});
