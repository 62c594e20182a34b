import { rangeOf } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import {
  batchDamage,
  batchSizeAt,
  controlKey,
  endTxnMarkerValue,
  RecordBatchBuilder,
  RecordBatchView,
} from "../../model/index.ts";
import type { DamageCause } from "../segment/holes.ts";
import { fillerBatches } from "./filler-batches.ts";

interface Loss {
  /** The producers with a transaction from offset 7, before the lost offsets 10 to 13. */
  readonly open?: number[];
  readonly stillOpen?: number;
  readonly aborted?: [producerId: number, firstOffset: number, lastOffset: number][];
  readonly blindOffset?: number;
  readonly bytes?: Buffer;
  readonly cause?: DamageCause;
}

const epochForOffset = (offset: number) => (offset < 12 ? 2 : 4);

function marker(type: "abort" | "commit", producerId: number, baseOffset = 10, isOpen = true): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(isOpen ? 900 : 0, controlKey(type), endTxnMarkerValue(isOpen ? 8 : 0));
  const producer = { producerId, producerEpoch: isOpen ? 20 + producerId : 0, baseSequence: -1 };
  return builder.build({
    ...producer,
    transactional: true,
    control: true,
    baseOffset,
    leaderEpoch: epochForOffset(baseOffset),
  });
}

function filled({
  aborted = [],
  blindOffset,
  bytes = Buffer.alloc(9),
  cause = "checksum",
  open = [],
  stillOpen,
}: Loss) {
  const entries = aborted.map(([producerId, firstOffset, lastOffset]) => ({ producerId, firstOffset, lastOffset }));
  const indexes = {
    mayHaveAborted: true,
    abortedCount: entries.length,
    abortedEntry: (index: number) => entries[index],
  };
  const read = (target: Buffer, position: number) => bytes.copy(target, 0, position - 100);
  const state = {
    epochs: { entries: [0, 12, 20].map((startOffset) => ({ startOffset })), epochForOffset },
    damage: { blindSpot: blindOffset === undefined ? null : { offset: blindOffset } },
    producers: { entry: (id: number) => ({ transactionFirstOffset: id === stillOpen ? 7 : 30 }) },
    segments: [{ indexes, log: { read } }],
    segmentIndexFor: (offset: number) => (offset < 14 ? 0 : 1),
  };
  const known = { transactionFirstOffset: 7, coordinatorEpoch: 8, lastTimestamp: 900 };
  const producers = open.map((producerId) => ({ ...known, producerId, epoch: 20 + producerId }));
  const hole = { ...rangeOf(10, 14), cause, position: 100, endPosition: 100 + bytes.length };
  const { batches, guesses } = fillerBatches(state as never, hole, hole, producers as never);
  const names: string[] = [];
  for (let at = 0; at < batches.length; at += batchSizeAt(batches, at))
    names.push(nameOf(batches.subarray(at, at + batchSizeAt(batches, at)), open));
  return { text: names.join(", "), guesses };
}

function nameOf(batch: Buffer, open: number[]): string {
  const { baseOffset, isControl, lastOffset, leaderEpoch, maxTimestamp, producerId } = new RecordBatchView(batch, 0);
  const id = Number(producerId);
  if (isControl) {
    const type = (["abort", "commit"] as const).find((one) =>
      batch.equals(marker(one, id, baseOffset, open.includes(id))),
    );
    return `${baseOffset} ${type} ${id}`;
  }
  expect([batchDamage(batch, 0), leaderEpoch, maxTimestamp, id]).toEqual([null, epochForOffset(baseOffset), -1, -1]);
  return `${baseOffset}-${lastOffset}`;
}

test.each<[string, Loss]>([
  ["10-11, 12-13", { open: [1], stillOpen: 1 }],
  ["10-11, 12-13", { open: [1], aborted: [[1, 7, 14]] }],
  ["10-11, 12 abort 1, 13-13", { aborted: [[1, 11, 12]] }],
  ["10 abort 2, 11 commit 1, 12-13", { open: [1, 2], aborted: [[2, 7, 10]] }],
  ["10 commit 1, 11-11, 12-12, 13 abort 1", { open: [1], aborted: [[1, 11, 13]] }],
  ["10-11, 12-13", { open: [1], blindOffset: 11 }],
  ["10-11, 12-13", { open: [1], blindOffset: 10, bytes: plainBatch(4) }],
])("known outcomes give %s", (text, loss) => {
  expect(filled(loss)).toEqual({ text, guesses: [] });
});

test.each<[string, Loss]>([
  ["10 abort 1, 11 abort 2, 12-13", { stillOpen: 1 }],
  ["10 abort 2, 11-11, 12-13", { bytes: marker("commit", 2) }],
  ["10 abort 1, 11 abort 2, 12-13", { bytes: marker("commit", 3) }],
  ["10 abort 1, 11 abort 2, 12-13", { bytes: marker("commit", 2), cause: "unreadable" }],
])("outcomes that a recovery has missed give %s", (text, loss) => {
  expect(filled({ open: [1, 2], blindOffset: 10, ...loss }).text).toBe(text);
});

test("a transaction for whose marker there is no offset is named too", () => {
  const { guesses, text } = filled({ open: [1, 2, 3, 4, 5], blindOffset: 0 });
  expect(text).toMatch(/13 abort 4$/);
  expect(guesses.slice(3)).toEqual([
    "the transaction of producer 4 from offset 7 is aborted, even if it was committed",
    "the transaction of producer 5 from offset 7 ends as that producer's next marker says",
  ]);
});
