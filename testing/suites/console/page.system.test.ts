// Tests the console's page in a browser, with a real broker and the real service. `npm run check -- compat console` tests the rest of the page.
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { accessibilityFindings, type OpenedPage } from "../../support/console/browser.ts";
import { ConsoleClient } from "../../support/console/console-client.ts";
import { ConsoleLab } from "../../support/console/lab.ts";
import { exactNumber, fillShop, markup } from "../../support/console/shop.ts";

const msMax = 60_000;

describe("the console's page", () => {
  let lab: ConsoleLab;
  let opened: OpenedPage;
  let page: Page;
  beforeAll(async () => {
    lab = await ConsoleLab.start({ services: ["ksql"] });
    await fillShop(lab.bootstrapServers, 240);
    opened = await lab.open();
    page = opened.page;
  }, 2 * msMax);
  afterAll(async () => {
    // The page has caused no error, no report of the content security policy, and no request to another host.
    expect(opened?.faults).toEqual([]);
    await lab?.[Symbol.asyncDispose]();
  });

  const visit = (hash: string): Promise<unknown> => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
  /** The texts in a column of the list of records, the newest first. */
  const column = (number: number): Promise<string[]> =>
    page.locator(`.records tbody tr:not(.thin):not(.space) td:nth-child(${number})`).allInnerTexts();

  test("a new browser shows the overview without a login; a group says why it is behind", async () => {
    await page.getByRole("heading", { name: /needs? attention/ }).waitFor();
    await visit("#/group?id=billing");
    await page.getByText(/behind: nobody is in the group/).waitFor();
    expect(await accessibilityFindings(page)).toEqual([]);
  });

  test("the newest records of all partitions stand in the order in which they were sent, with every digit", async () => {
    await visit("#/topics/orders");
    await page.getByText("ord-239", { exact: true }).waitFor();
    const keys = Array.from({ length: 20 }, (_, index) => `ord-${239 - index}`);
    await expect.poll(async () => (await column(4)).slice(0, 20)).toEqual(keys);
    const newest = String(BigInt(exactNumber) + 239n);
    expect((await column(5))[0]).toBe(newest);
    expect((await page.locator(".records th").allInnerTexts()).slice(4, 8)).toEqual(["id", "city", "total", "paid"]);
    await page.locator("tr[data-row='0'] .opener").click();
    await page.locator(".panel .j-number", { hasText: newest }).waitFor();
    expect(page.url()).toContain("open=11@19");
  });

  test("nothing, an empty text, the word null, bytes and markup all look different", async () => {
    await visit("#/topics/odd?open=0@0");
    await page.locator(".panel .headers").waitFor();
    await expect
      .poll(() => column(5))
      .toEqual([`{"id":${exactNumber}}`, expect.stringMatching(/89 50 4e 47/i), "null", "no value", "(empty)", markup]);
    expect(await page.locator(".panel dt, .panel dd").allInnerTexts()).toEqual([markup, markup]);
    expect(await page.locator("main img").count()).toBe(0);
  });

  test("a search says that nothing was found only after everything was read", async () => {
    await visit("#/topics/orders");
    await page.getByText("ord-239", { exact: true }).waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("value.total == 7.5\n");
    await page.getByText("3 records found").waitFor();
    await expect.poll(() => column(4)).toEqual(["ord-201", "ord-104", "ord-7"]);
    await page.getByLabel("Filter records").fill("not there");
    await page.keyboard.press("Enter");
    await page.getByText("Nothing found: everything was read").waitFor();
    await page.getByText(/^Read as text/).waitFor();
    expect(await page.evaluate("localStorage.getItem('blumfeld.recent')")).not.toMatch(/total|there/);
  });

  test("a topic is made by keyboard alone, and a record that is sent to it arrives by itself", async () => {
    await page.keyboard.press("Escape");
    await page.keyboard.press("Control+k");
    await page.keyboard.type("create a topic\n");
    await page.getByRole("textbox", { name: "Name" }).waitFor();
    await page.keyboard.type("by-hand");
    await page.getByText(/blum topic create by-hand/).waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("No records here").waitFor();
    await page.keyboard.press("f");
    await page.getByText("Following what is written").waitFor();
    await page.keyboard.press("Control+k");
    await page.keyboard.type("send by-hand\n");
    await page.getByLabel("Value", { exact: true }).fill(`{"id":${exactNumber}}`);
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.locator(".records td", { hasText: exactNumber }).waitFor();
  });

  test(
    "ksqlDB's table changes live with every digit, its query is listed and paused, and leaving ends the push query",
    async () => {
      const editor = page.getByRole("textbox", { name: "Statements" });
      const cells = () => page.getByRole("table", { name: "Result" }).locator("td").allInnerTexts();
      const patiently = { timeout: msMax };
      const pay = (key: string, total: string | null) =>
        lab.producer.send({ topic: "accounts", partition: 0, key, value: total && `{"total":${total}}` });
      await lab.admin.createTopic({ name: "accounts", partitions: 1 });
      await pay("ann", exactNumber);
      await pay("bob", "2");
      await pay("eve", '"much"');
      await visit("#/sql");
      await editor.fill(`SET 'auto.offset.reset' = 'earliest'; DEFINE source = 'accounts';
CREATE TABLE accounts (name STRING PRIMARY KEY, total BIGINT) WITH (KAFKA_TOPIC = 'accounts', VALUE_FORMAT = 'JSON');
CREATE TABLE copies AS SELECT name, totl FROM accounts;`);
      const runPlan = async (): Promise<void> => {
        await editor.press("Control+Enter");
        await page.getByText("A query writes into COPIES").waitFor();
        await page.getByRole("dialog").getByRole("button", { name: "Run" }).click();
      };
      await runPlan();
      expect(await page.locator(".editor .wrong").innerText()).toBe("totl");
      await editor.fill((await editor.inputValue()).replace("totl", "total"));
      await runPlan();
      await page.getByRole("button", { name: "COPIES", exact: true }).waitFor();
      await page.getByRole("button", { name: "Remove SOURCE" }).waitFor();

      await editor.fill(`SELECT * FROM \${source} `);
      await editor.pressSequentially("em");
      await page.getByRole("option", { name: "EMIT" }).waitFor();
      await page.keyboard.press("Tab");
      await page.keyboard.type(" CHANGES");
      await page.keyboard.press("Control+Enter");
      await expect.poll(cells, patiently).toEqual(["ann", exactNumber, "bob", "2"]);
      await pay("ann", null);
      await pay("bob", "3");
      await expect.poll(cells, patiently).toEqual(["bob", "3"]);
      await page.getByText("to a client").waitFor();
      expect(await accessibilityFindings(page)).toEqual([]);

      await page.getByRole("link", { name: /COPIES/ }).click();
      await page.getByText(/^1 time skipped/).waitFor();
      await page.getByRole("heading", { name: "Plan" }).waitFor();
      await page.getByRole("button", { name: /^Pause/ }).click();
      await page.getByRole("dialog").getByRole("button", { name: "Pause" }).click();
      await page.locator(".page-head", { hasText: "paused" }).waitFor();
      const listed = async () => (await new ConsoleClient(lab.url).get("api/ksql-queries")).rows;
      await expect.poll(listed, patiently).toMatchObject([{ state: "PAUSED", sources: ["ACCOUNTS"], sink: "COPIES" }]);
    },
    2 * msMax,
  );

  test("in the dark and on a narrow screen, nothing has to be scrolled sideways", async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.emulateMedia({ colorScheme: "dark" });
    await visit("#/topics/orders");
    await page.getByText("ord-239", { exact: true }).waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
    expect(await accessibilityFindings(page)).toEqual([]);
  });
});
