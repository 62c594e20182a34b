// Tests the pages about Iceberg tables, which a real sink and a real SQL job write. `npm run check -- compat console` runs this test.
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConsole } from "@blumfeld/console";
import { describe, expect, onTestFinished, test } from "vitest";
import { accessibilityFindings, openPage } from "../../../support/console/browser.ts";
import { ConsoleClient } from "../../../support/console/console-client.ts";
import { labFor, patiently, testMsMax, visit } from "./suite.ts";

describe("Iceberg tables", { timeout: testMsMax }, () => {
  const lab = labFor({ services: ["connect", "sql"] });

  test("they are listed with their writers, stand in the pipeline, and stay when the catalog stops", async () => {
    const { bootstrapServers, browser, folder, producer } = lab();
    const place = { bootstrapServers, port: 0 };
    const catalog = await startCatalog({ ...place, properties: { warehouse: join(folder, "lake") } });
    onTestFinished(() => catalog.close());
    const properties = {
      "blumfeld.catalog.url": catalog.url,
      "blumfeld.connect.url": lab().urlOf("connect"),
      "blumfeld.sql.url": lab().urlOf("sql"),
    };
    await using web = await startConsole({ ...place, properties });
    await producer.send([1, 2, 3].map((id) => ({ topic: "orders", value: JSON.stringify({ id, tags: ["new"] }) })));
    const client = new ConsoleClient(web.url);
    const config = {
      "connector.class": "org.apache.iceberg.connect.IcebergSinkConnector",
      topics: "orders",
      "value.converter": "JsonConverter",
      "value.converter.schemas.enable": "false",
      "iceberg.catalog.uri": catalog.url,
      "iceberg.tables": "shop.orders",
      "iceberg.tables.auto-create-enabled": "true",
      "iceberg.control.commit.interval-ms": "1000",
    };
    await client.change({ kind: "connector.save", name: "archive", config });
    const statements = `SET 'execution.checkpointing.interval' = '1s';
      CREATE TABLE copied (id BIGINT) WITH ('connector' = 'iceberg', 'uri' = '${catalog.url}', 'catalog-database' = 'shop', 'catalog-table' = 'ids');
      INSERT INTO copied SELECT id FROM orders WHERE id > 1`;
    await client.change({ kind: "sql.run", statements });

    const { page, faults } = await openPage(browser, web.url);
    const texts = async (selector: string) =>
      (await page.locator(selector).allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim()).sort();
    await page.goto(`${web.url}/#/tables`);
    await expect
      .poll(() => texts("tbody tr"), patiently)
      .toEqual([
        expect.stringMatching(/^shop\.ids .*2 1 \S+ k?B 1 orders → copied$/),
        expect.stringMatching(/^shop\.orders .+ 3 1 \S+ k?B 2 archive$/),
      ]);
    expect(await accessibilityFindings(page)).toEqual([]);
    await visit(page, "#/pipeline");
    await expect.poll(() => texts(".is-table strong"), patiently).toEqual(["shop.ids", "shop.orders"]);
    await page.locator(".is-table", { hasText: "shop.orders" }).click();
    await expect.poll(() => texts("tbody tr"), patiently).toContain("tags list<string>");
    expect(await accessibilityFindings(page)).toEqual([]);

    await lab().stopService("sql");
    await lab().stopService("connect");
    await catalog.close();
    await page.getByText(/no response from the catalog/i).waitFor();
    expect(await texts("tbody tr")).toContain("id long");
    await page.close();
    expect(faults).toEqual([]);
  });
});
