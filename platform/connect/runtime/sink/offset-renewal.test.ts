// Tests when a sink knows that its group still has its offsets.
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test, vi } from "vitest";
import { OffsetRenewal } from "./offset-renewal.ts";

const hourMs = 3_600_000;
const offset = { topic: "mails", partition: 0, offset: 5, metadata: "id" };

test.each([hourMs, -hourMs])("after %i ms, a renewal is due until the group accepts its offsets", async (passedMs) => {
  let wallMs = 0;
  const logger = lineLogger();
  const { signal } = new AbortController();
  const clock = { wallMs: () => wallMs, monotonicMs: () => 0 };
  const committed = vi.fn().mockResolvedValueOnce([null]).mockResolvedValue([offset, null]);
  const commit = vi.fn().mockRejectedValueOnce(new Error("no member"));
  const control = { clock, id: { connector: "out", task: 0 }, logger, signal };
  const renewal = new OffsetRenewal({ consumer: { commit, committed }, control });
  wallMs = hourMs - 1;
  expect(renewal.isDue).toBe(false);
  wallMs = passedMs;
  for (const isDue of [true, true, false]) {
    await renewal.renew([offset]);
    expect(renewal.isDue).toBe(isDue);
  }
  expect(commit).toHaveBeenLastCalledWith([offset], { signal });
  expect(logger.lines).toEqual([expect.stringContaining("not committed again")]);
});
