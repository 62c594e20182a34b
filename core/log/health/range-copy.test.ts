import { rangeOf } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Hole } from "../segment/holes.ts";
import { emptyBatches } from "./filler-batches.ts";
import { RangeCopy } from "./range-copy.ts";

const pair = (baseOffset: number, leaderEpoch = 2) => plainBatch(2, 0, { baseOffset, leaderEpoch });
const size = pair(0).length;
const epochs = { entries: [], epochForOffset: (offset: number) => (offset < 16 ? 2 : 4) };
const compacted = { config: { cleanupPolicy: { compact: true } } };
const recovered = { forCleaner: { epochs, damage: { blindSpot: {} } } };

/** The hole has the offsets 10 to 15. */
async function copied(source: Buffer[], ofLog: object = {}, ofHole: Partial<Hole> = {}, range = rangeOf(10, 99)) {
  const log = {
    cleanedOffset: null,
    copiedEndOffset: 10,
    config: { cleanupPolicy: { compact: false } },
    forCleaner: { epochs, damage: { blindSpot: null } },
    ...ofLog,
  };
  const hole: Hole = { ...rangeOf(10, 16), cause: "checksum", position: size, endPosition: 2 * size, ...ofHole };
  const copy = new RangeCopy(log as never, hole, range, {});
  const taken: Buffer[] = [];
  for await (const bytes of copy.batches([Buffer.concat(source)])) taken.push(bytes);
  expect(Buffer.concat(taken).length).toBe(copy.bytes);
  return copy;
}

test.each<[string, Buffer[], object, number, number, string | null]>([
  ["more than the hole", [8, 10, 12, 14, 16].map((offset) => pair(offset)), {}, 3, 16, null],
  ["damage behind the hole", [pair(10), pair(12), pair(14), pair(16).fill(9, 70)], {}, 3, 16, null],
  ["a gap", [pair(10), pair(14)], {}, 1, 12, "has a gap"],
  ["a gap in a compacted topic", [pair(10), pair(16)], compacted, 1, 16, null],
  ["a gap in a log that was compacted", [pair(14)], { cleanedOffset: 0 }, 1, 16, null],
  ["a gap in a log that was copied", [pair(18)], { copiedEndOffset: 11 }, 0, 16, null],
  ["a batch that begins before the hole", [pair(9)], {}, 0, 10, "overlaps"],
  ["a batch that ends behind the hole", [pair(15)], compacted, 0, 10, "overlaps"],
  ["no epoch", [pair(10, -1)], {}, 1, 12, "ends"],
  ["an earlier epoch", [pair(10, 1), pair(12)], recovered, 0, 10, "epoch 1 instead of 2"],
  ["a later epoch", [pair(10, 3)], {}, 0, 10, "epoch 3"],
  ["later epochs after a recovery", [pair(10, 4), pair(12, 5)], recovered, 1, 12, "epoch 5"],
])("a copy with %s", async (_name, source, log, count, nextOffset, reason) => {
  const refusal = reason && { reason: expect.stringContaining(reason), isGap: reason === "has a gap" };
  expect(await copied(source, log)).toMatchObject({ startOffset: 10, bytes: count * size, nextOffset, refusal });
});

test("a part of a hole grows to whole batches, but a filler is cut to it", async () => {
  const part = rangeOf(11, 13);
  expect(await copied([pair(10), pair(12), pair(14)], {}, {}, part)).toMatchObject({ startOffset: 10, nextOffset: 14 });
  const filler = emptyBatches({ epochs } as never, 0, 30);
  expect(await copied([filler], {}, {}, part)).toMatchObject({ startOffset: 11, nextOffset: 13 });
});

test("only transactional records name their producers", async () => {
  const source = [{}, { transactional: true }, { transactional: true, control: true }].map((more, index) =>
    plainBatch(1, 0, { baseOffset: 10 + index, leaderEpoch: 2, producerId: index, producerEpoch: 0, ...more }),
  );
  expect([...(await copied(source)).producerIds]).toEqual([1]);
});

test.each<[string, Buffer, object, Partial<Hole>, boolean]>([
  ["the same header", pair(10), compacted, { position: 0 }, true],
  ["one other bit", pair(11), compacted, {}, true],
  ["one other bit, behind more bytes", pair(11), compacted, { position: 0 }, false],
  ["two other bits", pair(12), compacted, {}, false],
  ["the same header in a log without gaps", pair(10), {}, {}, false],
  ["the same header before a lost end", pair(10), compacted, { cause: "missing" }, false],
  ["the same header beside a bad sector", pair(10), compacted, { cause: "unreadable" }, false],
  ["the same header before the hole", pair(10), compacted, { position: size + 1 }, false],
])("whether the copy is complete if the damaged bytes have %s", async (_name, last, log, hole, isComplete) => {
  const file = { read: (target: Buffer, at: number) => Buffer.concat([pair(0), last]).copy(target, 0, at) } as never;
  expect((await copied([pair(10)], log, hole)).endsLikeHole(file)).toBe(isComplete);
  expect((await copied([], log, hole)).endsLikeHole(file)).toBe(false);
});
