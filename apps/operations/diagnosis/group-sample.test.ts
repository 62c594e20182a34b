import type { Admin } from "@blumfeld/client";
import { checkpointCommitMetadata } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { isBeyondEnd, sampleGroups } from "./group-sample.ts";

test("the number of a SQL job's checkpoint is not taken for a position", async () => {
  const committed = (groupId: string, metadata: string) => ({
    groupId,
    error: null,
    offsets: [{ topic: "orders", partition: 0, offset: 17, metadata }],
  });
  const admin = {
    listOffsetsOfGroups: async () => [committed("job", checkpointCommitMetadata), committed("reader", "")],
    findOffsets: async () => [{ topic: "orders", partition: 0, offset: 2, error: null }],
  };
  const samples = await sampleGroups(admin as unknown as Admin, ["job", "reader"]);
  expect(samples.map(({ positions }) => positions.map(isBeyondEnd))).toEqual([[], [true]]);
});
