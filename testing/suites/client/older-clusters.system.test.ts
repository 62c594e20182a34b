// Tests the client with clusters that offer older API versions. `npm run check -- compat versions` checks the same with
// every release from 2.1 on, and with real brokers.
import { expect, test } from "vitest";
import { releaseNamed } from "../../commands/compat/versions/releases.ts";
import { checkPlayed } from "../../commands/compat/versions/run.ts";

test.each(["2.1", "2.8"])("producer, consumer, groups, transactions and admin work with Kafka %s", async (name) => {
  const checks = await checkPlayed(releaseNamed(name));
  expect(checks.filter(({ ok }) => !ok)).toEqual([]);
  expect(checks.length).toBeGreaterThan(15);
});
