import { setImmediate as nextTurn } from "node:timers/promises";
import type { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { partitionEnds } from "./partition-ends.ts";

test("records that are written meanwhile do not look like an open transaction", async () => {
  let end = 100;
  const admin = {
    findOffsets: async (asked: readonly { spec: string }[], { isReadCommitted }: { isReadCommitted: boolean }) => {
      // The request for the ends takes longer than the one for the last stable offsets.
      if (!isReadCommitted) await nextTurn();
      end += 10;
      return asked.map(({ spec }) => ({ offset: spec === "earliest" ? 0 : end, error: null }));
    },
  } as unknown as Admin;
  const { ends, stable } = await partitionEnds(admin, [{ topic: "orders", partition: 0 }], 1_000);
  expect(stable[0]!.offset).toBeGreaterThanOrEqual(ends[0]!.offset);
});
