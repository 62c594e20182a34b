import { originalTimestampHeader } from "@blumfeld/client";
import type { SourceRecord } from "@blumfeld/connect";
import { TimestampLimits } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { withAcceptedTimes } from "./copied-times.ts";

test("only a time that the target would refuse moves into a header", async () => {
  const limits = new TimestampLimits({ aheadMsMaxOf: async () => 5000, wallMs: () => 1, warn() {} });
  const records = [null, 5001, 5002].map((timestamp) => ({ topic: "t", timestamp, headers: [{ name: "own" }] }));
  expect(await withAcceptedTimes(records as unknown as SourceRecord[], limits)).toMatchObject([
    ...records.slice(0, 2),
    { timestamp: 1, headers: [{ name: "own" }, { name: originalTimestampHeader, value: Buffer.from("5002") }] },
  ]);
});
