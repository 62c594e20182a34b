import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import { batchAt } from "../../model/index.ts";
import { EpochCheck } from "./epoch-check.ts";

/** The batches have one offset each from 10 on. `listed` is the checkpoint, as "EPOCH@OFFSET …". */
function checked(batchEpochs: number[], listed: string, more: object = {}) {
  const state = {
    epochs: { entries: entriesOf(listed), restore: vi.fn() },
    damage: { noteRebuilt: vi.fn() },
    logStartOffset: 10,
    epochsTrustedFrom: 99,
    hasMendedEpochs: false,
    ...more,
  };
  const check = new EpochCheck(state as never);
  for (const [index, leaderEpoch] of batchEpochs.entries())
    check.visit(plainBatch(1, 0, { baseOffset: 10 + index, leaderEpoch }), index);
  return { check, state };
}

function entriesOf(listed: string) {
  return [...listed.matchAll(/(\d+)@(\d+)/g)].map((match) => ({
    epoch: Number(match[1]),
    startOffset: Number(match[2]),
  }));
}

test.each<[string, number[], string, object, number[] | null]>([
  ["sound batches", [2, 4], "2@0 4@11", { epochsTrustedFrom: 0 }, null],
  ["a high one between equals", [0, 6, 0], "", {}, [0, 0, 0]],
  ["a low one between equals", [2, 2, 0, 2, 2], "3@0", {}, [2, 2, 2, 2, 2]],
  ["two in a row", [2, 6, 6, 2], "2@0", {}, null],
  ["one out of order", [2, 7, 5], "2@0 3@11 5@12", {}, [2, 3, 5]],
  ["a negative first one", [-8], "2@0", {}, [2]],
  ["one whose neighbours differ from the checkpoint too", [2, 2, 3], "1@0", { epochsTrustedFrom: 0 }, null],
  ["an unlisted last one", [2, 3], "2@0", {}, [2, 2]],
  ["an unlisted first one", [0, 2], "2@0", {}, [2, 2]],
  ["an unlisted one under a mended checkpoint", [2, 3], "2@0", { hasMendedEpochs: true }, null],
  ["one behind the checkpoint's reach", [2, 2, 2, 3], "2@0", { epochsTrustedFrom: 0 }, null],
  ["one that is listed later", [2, 3], "2@0 3@15", {}, null],
  ["a lone one", [3], "2@0", {}, null],
  ["a lone one under a trusted checkpoint", [3], "2@0", { epochsTrustedFrom: 10 }, [2]],
  ["one without an epoch", [2, -1, 2], "2@0", {}, null],
  ["a deleted one", [0, 2], "2@0", { logStartOffset: 11 }, null],
])("the epochs of batches, with %s", (_name, epochs, listed, more, mended) => {
  const { check, state } = checked(epochs, listed, more);
  const stored = [...epochs];
  const write = ([field]: Buffer[], position: number): void => {
    stored[position - batchAt.partitionLeaderEpoch] = field!.readInt32BE();
  };
  expect(check.mendBatches({ log: { write, path: "file" } } as never, 13)).toBe(mended !== null);
  expect([stored, state.damage.noteRebuilt.mock.calls]).toEqual([mended ?? epochs, mended ? [["file"]] : []]);
});

test.each([
  [[2, 4], "2@0 4@11", null],
  [[0, 4], "", "0@10 4@11"],
  [[2, 4], "2@0 6@12", "2@0 4@11 6@12"],
  [[2, 2], "1@0 3@10", "1@0 2@10"],
  [[2, 2], "2@0 4@11 6@20", "2@0 4@12 6@20"],
  [[2, 2], "2@0 4@11 6@12", "2@0 6@12"],
  [[2, 3], "2@0 4@11", "2@0 3@11"],
  [[4, 4], "2@0 4@11", "2@0 4@10"],
  [[4, 2], "2@0", null],
])("batches of the epochs %j turn the checkpoint %j into %j", (epochs, listed, mended) => {
  const { check, state } = checked(epochs, listed);
  expect([check.mendCheckpoint(12), state.hasMendedEpochs]).toEqual([mended !== null, mended !== null]);
  expect(state.epochs.restore.mock.calls).toEqual(mended === null ? [] : [[entriesOf(mended)]]);
});

test("a checkpoint that has changed during the check is left alone", () => {
  const { check, state } = checked([2, 4], "2@0");
  state.epochs.entries = entriesOf("2@0 5@12");
  expect(check.mendCheckpoint(12)).toBe(false);
});
