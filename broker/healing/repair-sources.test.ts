// What a peer's response proves. A source that ends without an error lacks the records, which may then be given up.
import { ErrorCode } from "@blumfeld/core/protocol";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { SourceUnavailable, sourcesOf } from "./repair-sources.ts";

const pair = (baseOffset: number, leaderEpoch = 0) => plainBatch(2, 0, { baseOffset, leaderEpoch });
const foreign = { soundStartOffset: -1 };

/** Broker 1 asks for the offsets 0 to 3, and has committed 0 to 2. The responses are listed by their fetch offsets. */
function asking(responses: Record<number, object>, isr: number[], more: object = {}) {
  const partition = { isr, replicas: [1, 2], leaderEpoch: 5 };
  const request = async (
    _address: unknown,
    _key: unknown,
    body: { topics: { partitions: { fetchOffset: number }[] }[] },
  ) => {
    const usual = { errorCode: 0, highWatermark: 0, soundStartOffset: 0, records: null };
    return { responses: [{ partitions: [{ ...usual, ...responses[body.topics[0]!.partitions[0]!.fetchOffset] }] }] };
  };
  const parts = {
    nodeId: 1,
    image: () => ({ cluster: { isUnfenced: () => true } }),
    addressOf: () => ({}),
    peers: { request },
    partitions: { remote: null },
    ...more,
  };
  const log = { isTiered: true, highWatermark: 3, epochForOffset: () => 0 };
  const sources = sourcesOf(parts as never, partition as never, log as never);
  const read = async (index = 0): Promise<string> => {
    const found: string[] = [];
    try {
      for await (const { endOffset, startOffset } of sources[index]!.pieces({ startOffset: 0, endOffset: 4 }))
        found.push(`${startOffset}-${endOffset}`);
    } catch (error) {
      if (!(error instanceof SourceUnavailable)) throw error;
      found.push(error.message);
    }
    return found.join();
  };
  return { partition, read, sources };
}

test.each<[string, Record<number, object>, number[], string]>([
  ["the same epoch", { 0: { records: pair(0) }, 2: { records: pair(2) }, 4: { records: pair(4) } }, [], "0-2,2-4"],
  ["only a later part", { 0: { soundStartOffset: 2, records: pair(2) } }, [], "2-4"],
  ["nothing", {}, [1, 2], ""],
  ["another epoch, in sync", { 0: { records: pair(0, 1) }, 2: { records: pair(2, 1) } }, [1, 2], "0-2"],
  ["another epoch, behind", { 0: { records: pair(0, 1) }, 2: { records: pair(2) } }, [1], ""],
  ["another epoch, both behind", { 0: { records: pair(0, 1) } }, [], ""],
  [
    "another epoch, ahead",
    { 0: { records: pair(0, 1) } },
    [2],
    "its leader epochs prove nothing until this replica is in sync",
  ],
  ["a wrong checksum", { 0: { records: pair(0).fill(9, 70) } }, [], "its batches were damaged on the way"],
  [
    "damage that it does not know",
    { 0: { ...foreign, records: pair(0).fill(9, 70) }, 2: { ...foreign, records: pair(2) } },
    [],
    "2-4",
  ],
  ["a cut batch", { 0: { ...foreign, records: pair(0).subarray(0, 70) }, 2: { records: pair(2) } }, [2], ""],
  ["a short log", { 0: foreign }, [1], ""],
  ["withheld records", { 0: { ...foreign, highWatermark: 1 } }, [1], "it does not serve these offsets yet"],
  ["an old high watermark", { 0: foreign }, [2], "it does not serve these offsets yet"],
  ["known damage", { 0: { errorCode: ErrorCode.CORRUPT_MESSAGE } }, [], ""],
  ["deleted records", { 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } }, [], ""],
  ["a failing disk", { 0: { errorCode: ErrorCode.KAFKA_STORAGE_ERROR } }, [], "KAFKA_STORAGE_ERROR"],
])("a peer with %s", async (_name, responses, isr, expected) => {
  expect(await asking(responses, isr).read()).toBe(expected);
});

const refusing = (errorCode: number) => ({ peers: { request: async () => ({ errorCode, responses: [] }) } });

test.each([
  ["it is not running", { image: () => ({ cluster: { isUnfenced: () => false } }) }],
  ["it is not running", { peers: null }],
  ["THROTTLING_QUOTA_EXCEEDED", refusing(ErrorCode.NONE)],
  ["CLUSTER_AUTHORIZATION_FAILED", refusing(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)],
])("a peer proves nothing if: %s", async (reason, parts) => {
  expect(await asking({}, [], parts).read()).toBe(reason);
});

test("a response from before a change of leader is not used", async () => {
  const { partition, read } = asking({ 0: { records: pair(0) } }, []);
  const reading = read();
  partition.leaderEpoch++;
  expect(await reading).toBe("the leader has changed");
});

test.each([
  [{ removals: { endOffset: 7n } }, { isForeign: false, cleanedOffset: 7 }],
  [foreign, { isForeign: true, cleanedOffset: 0 }],
])("a response tells how far its peer is compacted", async (response, expected) => {
  const { read, sources } = asking({ 0: response }, []);
  await read();
  expect(sources[0]).toMatchObject(expected);
});

test("replicas in sync come first, and the bucket last", async () => {
  const { read, sources } = asking({}, [3, 1], {
    partitions: { remote: { copiedBatches: () => [pair(0, 9), pair(2)] } },
  });
  expect(sources).toMatchObject(["broker 3", "broker 2", "the bucket"].map((name) => ({ name, isForeign: false })));
  expect([await read(2), await asking({}, []).read(1)]).toEqual(["0-2,2-4", "this broker has no tiered storage"]);
});
