// Tests what a transaction's last record tells about its outcome.
import type { Consumer, PartitionOffset } from "@blumfeld/client";
import { withFailureClass } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { outcomeOf } from "./transaction-outcome.ts";

const place = { topic: "out", partition: 9 };

function readerOf(offsets: readonly number[], end: number): Consumer {
  let from = 0;
  const reader = {
    endOffsets: async () => [{ offset: end }],
    assign([start]: { startAt: number }[]) {
      expect(start).toMatchObject(place);
      from = start!.startAt;
    },
    messages({ until }: { until: PartitionOffset[] }) {
      // A consumer would wait for a record beyond the end.
      if (from < 0 || until[0]!.offset > 5) throw withFailureClass(new Error("timeout"), "unavailable");
      expect(until).toMatchObject([place]);
      return offsets.filter((offset) => offset >= from && offset < until[0]!.offset).map((offset) => ({ offset }));
    },
  };
  return reader as unknown as Consumer;
}

/** Offset 1 is aborted and offset 2 is compacted away. At first, an open transaction hides the offsets from 3 on. */
const readers = { committed: readerOf([0, 3, 4], 3), uncommitted: readerOf([0, 1, 3, 4], 5) };

test.each([
  [-1, "unknown"],
  [0, "committed"],
  [1, "aborted"],
  [2, "unknown"],
  [4, "committed"],
  [5, "unknown"],
])("the transaction of offset %i is %s", async (offset, wanted) => {
  expect(await outcomeOf({ ...place, offset }, readers)).toBe(wanted);
});

test("a refusal leaves the outcome unknown, but an outage is no answer", async () => {
  using endOffsets = vi.spyOn(readers.uncommitted, "endOffsets");
  const outage = withFailureClass(new Error("timeout"), "unavailable");
  endOffsets.mockRejectedValueOnce(new Error("refused")).mockRejectedValueOnce(outage);
  expect(await outcomeOf({ ...place, offset: 0 }, readers)).toBe("unknown");
  await expect(outcomeOf({ ...place, offset: 0 }, readers)).rejects.toBe(outage);
});
