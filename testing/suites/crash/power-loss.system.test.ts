// Runs a few simulated power losses. `npm run check -- crash` runs more, and also kills real processes.
import { expect, test } from "vitest";
import { runPowerLosses } from "../../commands/crash/power-loss.ts";

test("with group commit nothing acknowledged is lost with the power", async () => {
  const { acknowledged, lost, syncs } = await runPowerLosses({ losses: 12, seed: 5, isGroupCommit: true });
  expect(lost).toEqual([]);
  expect(acknowledged).toBeGreaterThan(100);
  expect(syncs).toBeLessThan(acknowledged);
});

test("without it the same losses cost acknowledged records, as in Kafka with one replica", async () => {
  const { lost } = await runPowerLosses({ losses: 12, seed: 5, isGroupCommit: false });
  expect(lost.length).toBeGreaterThan(0);
});

test("the only replica keeps the records of durable producers without group commit", async () => {
  const { acknowledged, lost } = await runPowerLosses({ losses: 12, seed: 5, isGroupCommit: false, isDurable: true });
  expect(lost).toEqual([]);
  expect(acknowledged).toBeGreaterThan(100);
});
