import { expect, test } from "vitest";
import { runKills } from "../../commands/streams-kills/run.ts";

test("orders are joined and counted exactly once although instances are killed", async () => {
  const { complaints, counted, findings, kills } = await runKills({
    orders: 20_000,
    instances: 2,
    partitions: 3,
    killEveryMs: 1500,
    killsMax: 3,
    minutesMax: 2.5,
    seed: 7,
    onProgress: () => {},
  });
  expect(findings, `the instances printed: ${complaints.join("\n")}`).toEqual([]);
  expect(counted).toBe(20_000);
  expect(kills).toBeGreaterThan(0);
});
