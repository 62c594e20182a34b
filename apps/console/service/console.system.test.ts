// Tests the lists and the pages of the cluster with a real broker. The requests are those that the page sends.

import { isKafka } from "@blumfeld/testing/suites/client/subject.ts";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { expect, test } from "vitest";

const { admin, page } = await startConsoleFixture();

test("lists answer only what has changed", async () => {
  await admin.createTopic({ name: "one-more", partitions: 1 });
  let list = await page.get("api/topics");
  await expect
    .poll(async () => {
      list = await page.get("api/topics");
      // While the service still fills the list (`isFilling`), each answer has the whole list, so wait for a later one.
      return list.isFilling ? [] : list.rows.name;
    })
    .toContain("one-more");
  expect(list.isWhole).toBe(true);
  await admin.deleteTopic("one-more");
  await expect
    .poll(async () => {
      const next = await page.get("api/topics", { since: list.version });
      expect(next.isWhole).toBe(false);
      return next.gone;
    })
    .toContain("one-more");
});

test("every page of the cluster answers", async () => {
  const answers = await Promise.all([
    page.get("api/overview"),
    page.get("api/checks"),
    page.get("api/brokers"),
    page.get("api/quorum"),
    page.get("api/moves"),
    page.get("api/transactions"),
    page.get("api/features"),
    page.get("api/access"),
  ]);
  for (const answer of answers) expect(answer).not.toHaveProperty("code");
  const { cluster } = await page.get("api/session");
  expect(cluster).toMatchObject({ brokerCount: 1, awaySinceMs: null });
  if (isKafka) expect(cluster!.software).not.toBe("Blumfeld");
});
