// Tests a log with random sequences of operations, such as appends, flushes and compactions, that are interrupted by
// power failures. `npm run check -- fuzz log` runs thousands more.

import { runCrashHistory } from "@blumfeld/testing/support/log/crash-run.ts";
import { describe, expect, test } from "vitest";

describe("a log that loses power", () => {
  test("keeps what was flushed and serves nothing else than what was written", async () => {
    let compactions = 0;
    for (let seed = 1; seed <= 150; seed++) {
      try {
        compactions += (await runCrashHistory(seed)).compactions;
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
    }
    expect(compactions).toBeGreaterThan(100);
  }, 300_000);
});
