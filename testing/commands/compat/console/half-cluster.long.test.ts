// Tests the console's pages after one of three brokers was killed. `npm run check -- compat console` runs this test.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { startConsole } from "@blumfeld/console";
import { describe, expect, onTestFinished, test } from "vitest";
import { openPage, startBrowser } from "../../../support/console/browser.ts";
import { buildPage } from "../../../support/console/lab.ts";
import { fillShop } from "../../../support/console/shop.ts";
import { MixedNodes } from "../mixed/nodes.ts";
import { ourCommand } from "../runner/broker.ts";
import { clusterPages, show } from "./every-page.ts";
import { patiently, testMsMax, values, visit } from "./suite.ts";

const ids = [1, 2, 3];

async function startBrokers(): Promise<MixedNodes> {
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-console-"));
  const plans = ids.map((id) => ({ id, make: "ours" as const, roles: "broker,controller" as const }));
  const properties = {
    "default.replication.factor": 3,
    "offsets.topic.replication.factor": 3,
    "offsets.topic.num.partitions": 4,
  };
  const nodes = await MixedNodes.prepare(plans, { command: ourCommand, directory, properties, firstVoters: null });
  onTestFinished(async () => {
    await nodes.stopAll();
    rmSync(directory, { recursive: true, force: true });
  }, testMsMax);
  await nodes.start(ids);
  return nodes;
}

describe("half a cluster", { timeout: testMsMax }, () => {
  test("check 56: with one of three brokers killed, every page opens, what is missing is named, and the other partitions can be read", async () => {
    await buildPage();
    const nodes = await startBrokers();
    const { bootstrapServers } = nodes;
    {
      await using admin = new Admin({ bootstrapServers });
      await expect.poll(async () => (await admin.describeCluster()).nodes.length, patiently).toBe(3);
      await fillShop(bootstrapServers);
      await admin.createTopic({ name: "single", assignments: ids.map((id) => [id]) });
      await using producer = new Producer({ bootstrapServers });
      await producer.send(ids.map((id) => ({ topic: "single", partition: id - 1, value: `on broker ${id}` })));
    }
    await using web = await startConsole({ bootstrapServers, port: 0 });
    await using browser = await startBrowser();
    const { page, faults } = await openPage(browser, web.url);
    await page.goto(`${web.url}/#/cluster`);
    await page.locator("td .opener").nth(2).waitFor();
    await nodes.node(3).kill();

    await page
      .locator("tbody tr", { has: page.getByRole("link", { name: "3", exact: true }) })
      .getByRole("img", { name: /Problem|Warning/ })
      .waitFor();
    await visit(page, "#/topics/single");
    await page.getByText(/1 partition is missing here: 2: /).waitFor();
    await expect.poll(async () => (await values(page)).sort(), patiently).toEqual(["on broker 1", "on broker 2"]);
    for (const shown of clusterPages) await show(page, shown);
    await visit(page, "#/topics");
    await page.locator("tr", { hasText: "single" }).getByText("1 partition offline").waitFor();
    await visit(page, "#/");
    await page
      .locator(".findings li", { hasText: /broker 3/i })
      .first()
      .waitFor({ timeout: 180_000 });
    // The browser reports the status of every refused request as an error. Requests that needed the killed broker were expected to fail.
    expect(faults.filter((fault) => !fault.includes("status of 50"))).toEqual([]);
  });
});
