// Writes the pictures of docs/start/console.md again. `BLUMFELD_PICTURES=1 npm run check -- compat console` runs this.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Consumer, Producer } from "@blumfeld/client";
import { describe, test } from "vitest";
import { startDatabase } from "../../../suites/tutorials/other-servers.ts";
import { beginShop, shopTutorial } from "../../../suites/tutorials/shop.ts";
import { openPage, pictureOf, startBrowser } from "../../../support/console/browser.ts";
import { ConsoleClient } from "../../../support/console/console-client.ts";
import { fillShop } from "../../../support/console/shop.ts";
import { letTimePass } from "../../../support/real-time.ts";
import { startDemo } from "./demo.ts";
import { labFor } from "./suite.ts";

const pictures = fileURLToPath(new URL("../../../../docs/start/console", import.meta.url));
const names = { "blumfeld.cluster.label": "shop", "blumfeld.cluster.environment": "test" };

describe("the documentation", () => {
  const lab = labFor({ console: names }, ({ bootstrapServers }) => fillShop(bootstrapServers));

  test("the pictures of docs/start/console.md", async () => {
    const { page } = await lab().open("#/", { viewport: { width: 1200, height: 700 } });
    // Write records for some minutes, so that the charts have something to show.
    const { bootstrapServers } = lab();
    await using producer = new Producer({ bootstrapServers });
    // The group `shipping` never gets past the first record of one partition.
    const group = { groupId: "shipping", clientId: "shipping-1", autoCommit: false } as const;
    await using consumer = new Consumer({ bootstrapServers, ...group, autoOffsetReset: "earliest" });
    consumer.subscribe(["payments"]);
    for (let second = 0; second < 190; second++) {
      const count = 40 + Math.round(25 * Math.sin(second / 12));
      await producer.send(Array.from({ length: count }, () => ({ topic: "payments", value: '{"amount":33.5}' })));
      const read = new Map((await consumer.poll(500)).map(({ offset, partition }) => [partition, offset + 1]));
      const offsets = [...read].map(([partition, offset]) => ({ partition, offset: partition === 0 ? 0 : offset }));
      await consumer.commit(offsets.map((place) => ({ topic: "payments", ...place })));
      await page.waitForTimeout(1000);
    }
    const shots = [
      ["overview", "#/", ".needs a[href='#/checks']"],
      ["records", "#/topics/orders?open=11@99", ".panel .headers"],
      ["group", "#/group?id=shipping", "td .opener"],
    ] as const;
    for (const [name, hash, ready] of shots) {
      await page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
      await page.locator(ready).first().waitFor();
      writeFileSync(join(pictures, `${name}.webp`), await pictureOf(page));
    }
  }, 400_000);
});

describe("the documentation of SQL", () => {
  const lab = labFor({ console: names, services: ["sql", "ksql"] }, ({ bootstrapServers }) =>
    fillShop(bootstrapServers),
  );

  test("the picture of the SQL page", async () => {
    const statements = `SET 'auto.offset.reset' = 'earliest';
      CREATE STREAM orders (id BIGINT, city STRING, total DECIMAL(10, 2)) WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON');
      CREATE TABLE revenue AS SELECT city, COUNT(*) AS orders, SUM(total) AS total FROM orders GROUP BY city;`;
    await new ConsoleClient(lab().url).change({ kind: "ksql.run", statements });
    const { page } = await lab().open("#/sql?dialect=ksql", { viewport: { width: 1200, height: 760 } });
    await page.getByRole("checkbox", { name: "Start with the oldest records" }).check();
    const query =
      "-- Updates replace their rows\nSELECT city, orders, total FROM revenue\nWHERE total > 100 EMIT CHANGES;";
    await page.getByRole("textbox", { name: "Statements" }).fill(query);
    await page.keyboard.press("Control+Enter");
    await page.locator(".bar-cell").first().waitFor();
    await page.getByText("to a client").waitFor();
    writeFileSync(join(pictures, "sql.webp"), await pictureOf(page));
  }, 120_000);
});

test("the picture of the demo's pipeline", async () => {
  await using demo = await startDemo("--set", "console.blumfeld.cluster.label=flower-shop");
  await using browser = await startBrowser();
  const { page } = await openPage(browser, demo.link, {
    viewport: { width: 1440, height: 790 },
    deviceScaleFactor: 1.5,
  });
  await page.goto(demo.link);
  await page.locator(".station").nth(14).waitFor();
  await page.locator(".station.problem").waitFor();
  await page.locator(".station.warning").waitFor();
  // All lines but that of the dead letters.
  await page.locator("g.flowing").nth(11).waitFor({ state: "attached" });
  // The rates settle while the lag grows.
  await page.locator(".station.problem .lag", { hasText: /[5-9]\d\d/ }).waitFor();
  writeFileSync(join(pictures, "pipeline.webp"), await pictureOf(page));
}, 240_000);

test("the picture of the shop's pipeline", async () => {
  await using server = await startDatabase();
  await using reader = await beginShop(server.port);
  const untilDeadLetter = shopTutorial.slice(0, shopTutorial.indexOf("Raise `centsMax`"));
  await reader.followText(untilDeadLetter.replace("--watch", "$& --with console"));
  const link = /Web console ready on (\S+)/.exec(readFileSync(join(reader.project, "terminal-1.log"), "utf8"))![1]!;
  await using browser = await startBrowser();
  const { page } = await openPage(browser, link, { viewport: { width: 1440, height: 560 }, deviceScaleFactor: 1.5 });
  await page.goto(new URL("#/pipeline", link).href);
  await page.locator(".station", { hasText: "shop-billing-dead" }).first().waitFor();
  await letTimePass(15_000, "the worker commits its offsets, and the console measures rates");
  writeFileSync(join(pictures, "shop.webp"), await pictureOf(page));
}, 240_000);
