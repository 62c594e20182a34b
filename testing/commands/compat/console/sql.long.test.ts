// Tests the console's page for SQL in a browser: a live query, and a job with its graph. `npm run check -- compat console` runs this test.
import { describe, expect, test } from "vitest";
import { accessibilityFindings } from "../../../support/console/browser.ts";
import type { ConsoleLab } from "../../../support/console/lab.ts";
import { closed, labFor, patiently, testMsMax } from "./suite.ts";

const sell = ({ producer }: ConsoleLab, city: string, total: number): Promise<unknown> =>
  producer.send({ topic: "orders", value: JSON.stringify({ city, total }) });

describe("SQL on the page", { timeout: testMsMax }, () => {
  const lab = labFor({ services: ["sql"] }, async (started) => {
    await sell(started, "Wien", 12_004);
    await sell(started, "Prague", 18_220);
  });

  test("check 50: a live query shows its first rows, changes with new records, and stops", async () => {
    const { page } = await lab().open("#/sql");
    const cells = () => page.locator("table").first().locator("tbody td").allInnerTexts();
    await page
      .getByRole("textbox", { name: "Statements" })
      .fill("SELECT city, SUM(total) AS total FROM orders GROUP BY city");
    await page.getByRole("checkbox", { name: "Continue with new records" }).check();
    await page.keyboard.press("Tab");
    await page.getByRole("button", { name: "Run" }).click();
    await expect.poll(cells, patiently).toEqual(["Wien", "12004", "Prague", "18220"]);
    await sell(lab(), "Wien", 1);
    await expect.poll(cells, patiently).toEqual(["Prague", "18220", "Wien", "12005"]);
    expect(await accessibilityFindings(page)).toEqual([]);
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await cells()).toEqual(["Prague", "18220", "Wien", "12005"]);
    await page.getByRole("button", { name: "Stop" }).click();
    await page.getByRole("button", { name: "Run" }).waitFor();
    expect(decodeURIComponent(page.url())).toContain("SUM(total)");
  });

  test("a wrong statement is told with its place", async () => {
    const { page } = await lab().open(`#/sql?q=${encodeURIComponent("SELECT cty FROM orders")}`);
    await page.getByRole("button", { name: "Run" }).click();
    await page.locator(".notice.bad", { hasText: "cty" }).waitFor();
    expect(await page.locator(".editor .wrong").innerText()).toBe("cty");
    const editor = page.getByRole("textbox", { name: "Statements" });
    await editor.fill("SET 'pipeline.name' = 'a';\n-- later\n  SELECT city,\n totl FROM orders");
    await page.getByRole("button", { name: "Run" }).click();
    await page.locator(".editor .wrong", { hasText: "totl" }).waitFor();
    // The browser reports the status of every refused request as an error. This one was expected.
    expect((await lab().closePages()).filter((fault) => !fault.includes("status of 400"))).toEqual([]);
  });

  test("the columns of a table are listed and completed", async () => {
    const { page } = await lab().open("#/sql");
    await page.getByRole("button", { name: "Columns of orders" }).click();
    await page.getByRole("button", { name: "total", exact: true }).waitFor();
    expect(await accessibilityFindings(page)).toEqual([]);
    await page.reload();
    const editor = page.getByRole("textbox", { name: "Statements" });
    await editor.fill("SELECT * FROM orders WHERE ");
    await editor.pressSequentially("ci");
    await page.getByRole("option", { name: "city column" }).waitFor();
    await editor.press("Tab");
    expect(await editor.inputValue()).toBe("SELECT * FROM orders WHERE city");
  });

  test("a job is started with a plan, and its page shows the steps", async () => {
    const into = `'connector' = 'kafka', 'topic' = 'sums', 'format' = 'debezium-json', 'properties.bootstrap.servers' = '${lab().bootstrapServers}'`;
    const script = `CREATE TABLE sums (city STRING, total BIGINT) WITH (${into});
INSERT INTO sums SELECT city, SUM(total) FROM orders GROUP BY city`;
    const { page } = await lab().open(`#/sql?q=${encodeURIComponent(script)}`);
    await page.getByRole("button", { name: "Start a job…" }).click();
    await page.getByText(/blum sql --gateway/).waitFor();
    await page.getByRole("button", { name: "Start", exact: true }).click();
    await closed(page);
    await page.getByRole("link", { name: "orders → sums" }).click();
    await page.getByText("GroupAggregate", { exact: true }).waitFor();
    await page.getByText("sums", { exact: true }).waitFor();
    await page.getByText(/2 kept/).waitFor();
    await page.getByText("0 records", { exact: true }).waitFor();
    await page.getByRole("cell", { name: "orders", exact: true }).waitFor();
    expect(await accessibilityFindings(page)).toEqual([]);
    await page.getByRole("button", { name: "Stop…" }).click();
    await page.getByRole("button", { name: /^Stop \(/ }).click();
    await closed(page);
    await page.getByText("stopped").waitFor();
  });

  test("check 50: closing the tab ends its query, and a job goes on", async () => {
    const states = async (): Promise<string[]> => {
      const { jobs } = (await (await fetch(`${lab().urlOf("sql")}/jobs/overview`)).json()) as {
        jobs: { state: string }[];
      };
      return jobs.map(({ state }) => state).filter((state) => state === "RUNNING");
    };
    const into = `'connector' = 'kafka', 'topic' = 'cities', 'format' = 'raw', 'properties.bootstrap.servers' = '${lab().bootstrapServers}'`;
    const script = `CREATE TABLE cities (city STRING) WITH (${into}); INSERT INTO cities SELECT city FROM orders`;
    const { page } = await lab().open(`#/sql?live&q=${encodeURIComponent(script)}`);
    await page.getByRole("button", { name: "Start a job…" }).click();
    await page.getByRole("button", { name: "Start", exact: true }).click();
    await closed(page);
    await page.getByRole("textbox", { name: "Statements" }).fill("SELECT city FROM orders");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("cell", { name: "Prague" }).waitFor();
    await expect.poll(states, patiently).toHaveLength(2);
    await page.close();
    await expect.poll(states, patiently).toHaveLength(1);
    await sell(lab(), "Graz", 3);
    await expect.poll(() => lab().shell("blum consume cities --from beginning -e"), patiently).toContain("Graz");
  });
});
