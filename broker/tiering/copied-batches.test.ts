// Tests that a repair gets only sound batches of this log's history from remote storage.
import { uuidZero } from "@blumfeld/core/base";
import { iterateBatches, offsetOf, RecordBatchBuilder } from "@blumfeld/core/model";
import { type RemoteSearch, RemoteStorageError, remotePieceBytes } from "@blumfeld/core/tiering";
import { expect, test } from "vitest";
import { copiedBatches } from "./copied-batches.ts";

function batch(offset: number, valueBytes = 1): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(1000, null, Buffer.alloc(valueBytes));
  return Buffer.from(builder.build({ baseOffset: offsetOf(offset) }));
}

/** Reads offsets 1 to 5 from two segments. The first has these batches, and is of this history below `sharedEnd`. */
async function read(batches: Buffer[], sharedEnd = 4, failure?: Error): Promise<string> {
  const logs = [Buffer.concat(batches), Buffer.concat([2, 3, 4, 5].map((offset) => batch(offset)))];
  const of = { topic: "t", topicId: uuidZero, partition: 0 };
  const segments = logs.map((log, at) => ({
    id: uuidZero,
    of,
    startOffset: 2 * at,
    endOffset: 4 + 2 * at,
    sizeBytes: log.length,
  }));
  const find = (offset: number) =>
    offset < sharedEnd ? { segment: segments[0], endOffset: sharedEnd } : { segment: segments[1], endOffset: 6 };
  const run = async <Found>(search: RemoteSearch<Found>): Promise<Found> => {
    if (failure !== undefined) throw failure;
    let step = search.next();
    while (step.done !== true) {
      const { piece, segment, suffix } = step.value;
      const file = suffix === ".log" ? logs[segment.startOffset / 2]! : Buffer.alloc(0);
      step = search.next(file.subarray(piece * remotePieceBytes, (piece + 1) * remotePieceBytes));
    }
    return step.value;
  };
  const parts = { files: { run }, metadata: { segmentsOf: () => ({ find }) as never } };
  let offsets = "";
  for await (const records of copiedBatches(parts, { log: {} } as never, 1, 6))
    for (const { baseOffset } of iterateBatches(records)) offsets += baseOffset;
  return offsets;
}

const four = (): Buffer[] => [0, 1, 2, 3].map((offset) => batch(offset));

test("a range is read across segments and large batches, without the records of another leader", async () => {
  expect(await read(four().with(2, batch(2, 1_100_000)))).toBe("12345");
  expect(await read(four(), 3)).toBe("12345");
});

test.each([
  ["base offset", 2, 7, "1"],
  ["length", 2, 9, "1"],
  ["first length", 1, 9, ""],
  ["magic", 2, 16, "1"],
  ["value", 1, 67, ""],
])("it ends before a damaged %s", async (_, index, at, offsets) => {
  const batches = four();
  batches[index]![at]! ^= 1;
  expect(await read(batches)).toBe(offsets);
});

test("a missing object is no copy, but an outage says nothing about that", async () => {
  expect(await read(four(), 4, new RemoteStorageError("gone", { isMissing: true }))).toBe("");
  await expect(read(four(), 4, new RemoteStorageError("down"))).rejects.toThrow("down");
});
