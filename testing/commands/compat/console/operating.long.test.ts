// Tests masks, the diagnoses and the balancer's moves in a browser. `npm run check -- compat console` runs this test.
import { startBalancer } from "@blumfeld/balancer";
import { Admin, Producer } from "@blumfeld/client";
import { startConsole } from "@blumfeld/console";
import { startCluster } from "blumfeld";
import { describe, expect, test } from "vitest";
import { accessibilityFindings, openPage } from "../../../support/console/browser.ts";
import { runBlumWith } from "../../../support/run-blum.ts";
import { labFor, testMsMax, visit } from "./suite.ts";

describe("operating a cluster from the console", { timeout: testMsMax }, () => {
  const lab = labFor({ console: { "blumfeld.masks": "people:email,people:key" } }, async ({ admin, producer }) => {
    for (const [topic, key] of [
      ["people", "secret-key"],
      ["orders", "<b>tenant-7</b>"],
    ] as const) {
      await admin.createTopic({ name: topic, partitions: 3 });
      const record = {
        topic,
        key,
        value: '{"city":"Oslo","email":"secret-mail"}',
        headers: { email: "secret-header" },
      };
      await producer.send(Array.from({ length: 5_000 }, () => record));
    }
    await admin.alterGroupOffsets(
      "billing",
      [0, 1, 2].map((partition) => ({ topic: "orders", partition, offset: 0 })),
    );
  });

  test("masked fields are not in the table, the panel, the diagnosis or the checks", async () => {
    const { page } = await lab().open("#/topics/people");
    const shows = async (selector: string, hasText: string): Promise<void> => {
      await page.locator(selector, { hasText }).first().waitFor();
      expect(await page.content()).not.toContain("secret-");
    };
    await shows(".records td", "Oslo");
    await shows(".records td", "•••");
    await page.locator(".records .opener").first().click();
    await shows(".panel .headers", "•••");
    await visit(page, "#/topics/people/partitions");
    await page.getByRole("button", { name: "Find hot partitions" }).click();
    await shows(".notice", "one masked key is 100 %");
    await visit(page, "#/checks");
    await shows("li", "one masked key");
    await shows("li", "the key <b>tenant-7</b> is 100 %");
  });

  test("a group's page gives the findings of blum group why", async () => {
    const { page } = await lab().open("#/group?id=billing");
    await page.getByRole("button", { name: "Diagnose" }).click();
    await page.getByText(/Group billing is 5000 records .* it has no members/).waitFor();
    await page.getByText(/retention may delete/).waitFor();
    expect(await accessibilityFindings(page)).toEqual([]);
  });

  test("moves have their reasons, brokers their host, and the balancer itself causes no finding", async () => {
    await using cluster = await startCluster({ brokers: 4, properties: { "offsets.topic.num.partitions": 1 } });
    const bootstrapServers = cluster.bootstrap;
    const blum = (words: string) =>
      runBlumWith({ environment: { BLUM_BOOTSTRAP: bootstrapServers } }, ...words.split(" "));
    await using admin = new Admin({ bootstrapServers });
    await using producer = new Producer({ bootstrapServers });
    await admin.createTopic({ name: "orders", assignments: Array.from({ length: 12 }, () => [1]) });
    for (let partition = 0; partition < 24; partition++)
      await producer.send({ topic: "orders", partition: partition % 12, value: Buffer.alloc(900_000) });
    const properties = { "balancer.mode": "advise", "interval.ms": 500, "throttle.bytes.max": 100_000 };
    await using _balancer = await startBalancer({ bootstrapServers, port: 0, properties });
    await using web = await startConsole({ bootstrapServers, port: 0 });
    const { faults, page } = await openPage(lab().browser, web.url, {});
    await page.goto(`${web.url}#/cluster`);
    await page.getByText("Host 127.0.0.1 · 4 brokers").waitFor();
    await page.getByRole("link", { name: "Moves" }).click();
    await page.getByRole("heading", { name: /^Advised: \d+ move/ }).waitFor();
    expect((await blum("doctor")).out).not.toContain("_balancer");
    await blum("balancer set mode=full");
    await page.getByText(/throttled to/).waitFor();
    await page
      .locator("li", { hasText: /orders-\d+ · to \d, from 1Bytes stored.* of .*Cancel/ })
      .first()
      .waitFor();
    await blum("balancer set mode=safety throttle.bytes.max=50000000");
    await blum("cluster drain 1");
    await page.getByText("Drained: broker 1").waitFor();
    await page
      .locator("li", { hasText: /orders-\d+ · 1 → \d.*drain.* ago/i })
      .first()
      .waitFor();
    await page.setViewportSize({ width: 390, height: 844 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
    expect(await accessibilityFindings(page)).toEqual([]);
    for (const [hash, text] of [
      ["#/topics", "orders"],
      ["#/groups", "No groups yet"],
      ["#/pipeline", "orders"],
    ] as const) {
      await visit(page, hash);
      await page.getByText(text, { exact: true }).first().waitFor();
      expect(await page.locator("main").innerText()).not.toContain("_balancer");
    }
    expect(faults).toEqual([]);
    await page.close();
  });
});
