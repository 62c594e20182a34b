import { expect, test } from "vitest";
import { Lineage, newLineage } from "./lineage.ts";

type Span = [epoch: number, startOffset: number, endOffset: number, crc: number, timestampMs?: number];

function lineage(...spans: Span[]): Lineage {
  const made = new Lineage();
  for (const [epoch, startOffset, endOffset, crc, timestampMs = 100] of spans)
    made.add({ epoch, startOffset, endOffset, crc, timestampMs });
  return made;
}

const own = lineage([1, 0, 10, 11], [3, 10, 20, 33]);

test.each<[string, Span, RegExp | null]>([
  ["a prefix", [1, 0, 5, 11], null],
  ["a snapshot without a lineage", [3, 10, 11, -1, 1], null],
  ["a continuation", [4, 20, 30, 44], null],
  ["a continuation without a time", [9, 90, 91, -1, 0], null],
  ["another first batch", [1, 0, 5, 12], /new cluster/],
  ["another first epoch", [2, 0, 5, 12], /new cluster/],
  ["a continuation that is older than the beginning", [9, 90, 91, -1, 99], /new cluster/],
  ["the same epoch at the same offsets", [3, 10, 20, 34], /epoch 3 has different records/],
  ["a record before its epoch's beginning", [3, 9, 10, -1], /epoch 3 has different records/],
  ["a longer epoch", [1, 0, 11, 11], /epoch 3 at offset 10.*epoch 1 up to offset 10/],
  ["an epoch in between", [2, 10, 11, 22], /epoch 2 up to offset 10/],
])("a lineage is compared with %s", (_name, span, reason) => {
  const expected = reason === null ? null : expect.stringMatching(reason);
  expect([own.contradiction(lineage(span)), lineage(span).contradiction(own)]).toEqual([expected, expected]);
});

test("a recovered history contradicts every part of the old one", () => {
  const recovered = Lineage.decode(newLineage({ endOffset: 1_000, epoch: 50 }, { uint32: () => 7 }, 5));
  expect(recovered.committed.contradiction(lineage([3, 15, 16, -1]))).toMatch(/by a recovery/);
});

test("the encoding keeps the first epoch, the last committed ones and all uncommitted ones", () => {
  const long = lineage(...[0, 1, 2, 3, 4, 5].map((at): Span => [at + 1, at, at + 1, at]));
  long.commit(4);
  expect(Lineage.decode(long.encode())).toEqual(long);
  expect(Lineage.decode(long.encode(1)).spans.map(({ epoch }) => epoch)).toEqual([1, 4, 5, 6]);
  expect(() => Lineage.decode(Buffer.alloc(9))).toThrow("9 bytes");
  expect(() => Lineage.decode(Buffer.alloc(8, 0xff))).toThrow("invalid integer");
});

test.each([
  [900, 200, false],
  [900, 201, true],
  [900, 1, false],
  [900, 0, true],
  [0, 0, false],
])("epochs from the times %i and %i are compared with a snapshot from 200", (firstMs, secondMs, isOther) => {
  const beginning = lineage([1, 0, 10, 11, firstMs], [3, 10, 20, 33, secondMs]);
  const reason = beginning.contradiction(lineage([9, 20, 21, -1, 200]));
  expect(reason).toEqual(isOther ? expect.stringContaining("clock was ahead") : null);
});

test("a snapshot replaces the uncommitted epochs, and adds its own in their order", () => {
  const known = lineage([3, 10, 20, 33], [4, 20, 25, 44]);
  expect(known.committed.committedEnd).toBe(0);
  known.commit(20);
  const snapshot = lineage([1, 0, 10, 11], [5, 20, 30, 55]);
  snapshot.commit(30);
  known.onSnapshot(snapshot);
  expect(known.spans.map(({ epoch }) => epoch)).toEqual([1, 3, 5]);
  expect(known.committedLogEnd).toEqual({ endOffset: 30, epoch: 5 });
});

const batch = (epoch: number, baseOffset: number, crc: number) => ({
  epoch,
  baseOffset,
  crc,
  lastOffset: baseOffset + 1,
  timestampMs: 100 + baseOffset,
});

test("only a batch that is known to begin its epoch identifies it", () => {
  const known = new Lineage();
  for (const one of [batch(1, 0, 0), batch(1, 2, 5), batch(2, 4, 6), batch(3, 7, 7), batch(3, 9, 8)])
    known.onBatch(one);
  expect(known).toEqual(lineage([1, 0, 4, 0, 100], [2, 4, 6, 6, 104], [3, 7, 11, -1, 107]));
  const fitting = [batch(1, 0, 0), batch(1, 1, 9), batch(9, 6, 9), batch(3, 7, 9)];
  expect([...fitting, batch(1, 0, 9), batch(2, 3, 0)].filter((one) => known.admits(one))).toEqual(fitting);
});

test.each<[Span, Span]>([
  [
    [3, 8, 9, -1, 7],
    [3, 8, 20, -1, 7],
  ],
  [
    [3, 10, 11, 0, 7],
    [3, 10, 20, 0, 7],
  ],
  [
    [3, 10, 30, -1, 7],
    [3, 10, 30, -1, 100],
  ],
])(
  "an epoch keeps its best known beginning when %j is added",
  (added, [epoch, startOffset, endOffset, crc, timestampMs]) => {
    expect(lineage([3, 10, 20, -1], added).spans).toEqual([{ epoch, startOffset, endOffset, crc, timestampMs }]);
  },
);

test("a part of a lineage ends at its offset, and a commit never goes back", () => {
  const known = own.before(99);
  expect(known.committedLogEnd).toEqual({ endOffset: 0, epoch: 0 });
  known.commit(11);
  known.commit(3);
  expect(known.committed.spans).toEqual(lineage([1, 0, 10, 11], [3, 10, 11, 33]).spans);
  expect(known.committedLogEnd).toEqual({ endOffset: 11, epoch: 3 });
  expect(known.before(10)).toMatchObject({ committedEnd: 10, spans: [{ epoch: 1, endOffset: 10 }] });
});

test("0 is a checksum like any other, and clocks count only against a founding", () => {
  expect(lineage([1, 0, 5, 0]).contradiction(own)).toMatch(/new cluster/);
  expect(lineage([3, 10, 20, 0]).contradiction(lineage([3, 9, 10, -1]))).toMatch(/different records/);
  expect(lineage([3, 10, 20, -1]).contradiction(lineage([3, 9, 10, -1]))).toBeNull();
  expect(lineage([3, 10, 20, 33]).contradiction(lineage([9, 90, 91, -1, 1]))).toBeNull();
  expect(own.contradiction(lineage([9, 90, 91, -1, 1]))).toMatch(/clock/);
  expect(own.contradiction(new Lineage())).toBeNull();
});

test("a recovered history has one committed epoch", () => {
  const recovered = Lineage.decode(newLineage({ endOffset: 1_000, epoch: 50 }, { uint32: () => 7 }, 5));
  expect([recovered.committedEnd, recovered.spans]).toEqual([1_000, lineage([50, 0, 1_000, 7, 5]).spans]);
});
