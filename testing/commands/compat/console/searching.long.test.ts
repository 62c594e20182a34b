// Tests searches in the console: in a topic with a million records, and in several topics at once. `npm run check -- compat console` runs this test.

import type { RecordsRequest } from "@blumfeld/console/contract";
import type { Page, Request } from "playwright-core";
import { describe, expect, test } from "vitest";
import { ConsoleClient } from "../../../support/console/console-client.ts";
import { keys, labFor, patiently, testMsMax } from "./suite.ts";

const recordCount = 1_000_000;

/** Lets the page send the first request of a search, and holds all later ones back. So a test can act in the middle of a search on a machine of any speed. */
async function holdAfterFirstAnswer(page: Page): Promise<{ readonly held: Promise<Request> }> {
  const isLater = (body: RecordsRequest): boolean => body.position !== undefined;
  await page.route("**/api/records", (route) =>
    isLater(route.request().postDataJSON()) ? undefined : route.continue(),
  );
  return {
    held: page.waitForRequest((request) => request.url().endsWith("api/records") && isLater(request.postDataJSON())),
  };
}

async function search(page: Page, text: string): Promise<void> {
  await page.getByLabel("Filter records").fill(text);
  await page.keyboard.press("Enter");
}

/** Presses "Continue" until the search has read everything. On a slow machine, a search stops by itself several times. */
async function goOnToTheEnd(page: Page): Promise<void> {
  const goOn = page.getByRole("button", { name: "Continue" });
  while ((await page.getByRole("meter").count()) > 0) {
    if (await goOn.isVisible()) await goOn.click();
    await page.waitForTimeout(250);
  }
}

const searchedShare = async (page: Page): Promise<number> =>
  Number(await page.getByRole("meter").getAttribute("aria-valuenow"));

describe("searching in the console", { timeout: testMsMax }, () => {
  const lab = labFor({}, async ({ admin, producer }) => {
    await admin.createTopic({ name: "million", partitions: 4 });
    for (let from = 0; from < recordCount; from += 10_000)
      await producer.send(
        Array.from({ length: 10_000 }, (_, index) => {
          const at = from + index;
          return { topic: "million", partition: at % 4, key: `k-${at}`, value: at % 200_000 === 7 ? "rare" : "x" };
        }),
      );
  });

  test("check 16: a search for one key shows its progress, is stopped, goes on after a reload where it stopped, and its hit opens", async () => {
    const { page } = await lab().open("#/topics/million");
    await page.locator("td .opener").first().waitFor();
    const { held } = await holdAfterFirstAnswer(page);
    await search(page, 'key.toUpperCase().trim() == "K-4711"');
    const stoppedAt = (await held).postDataJSON().position;
    await page.getByText(/back to \d/).waitFor();
    expect(await searchedShare(page)).toBeLessThan(100);
    await page.getByRole("button", { name: /^Stop/ }).click();
    await page.waitForURL(/stopped=/);
    await page.unrouteAll();
    await page.reload();
    await page.getByText("This search was stopped before").waitFor();
    const [resumed] = await Promise.all([
      page.waitForRequest("**/api/records"),
      page.getByRole("button", { name: "Continue" }).click(),
    ]);
    expect(resumed.postDataJSON().position).toBe(stoppedAt);
    await expect
      .poll(async () => (await keys(page)).length > 0 || (await searchedShare(page)) > 0, patiently)
      .toBe(true);
    await goOnToTheEnd(page);
    expect(await keys(page)).toEqual(["k-4711"]);
    await page.locator("td .opener").click();
    await page.getByRole("heading", { name: "3 @ 1,177" }).waitFor();
  });

  test('check 17: "nothing found" appears only after everything was read', async () => {
    const { page } = await lab().open("#/topics/million");
    await page.locator("td .opener").first().waitFor();
    const { held } = await holdAfterFirstAnswer(page);
    await search(page, 'key.toUpperCase().trim() == "ABSENT"');
    await held;
    const nothing = page.getByText(/nothing found/i);
    expect(await nothing.count()).toBe(0);
    await page.getByRole("button", { name: /^Stop/ }).click();
    await page.getByRole("button", { name: "Continue" }).waitFor();
    expect(await nothing.count()).toBe(0);
    await page.unrouteAll();
    await goOnToTheEnd(page);
    expect(await nothing.allInnerTexts()).toEqual(["Nothing found: everything was read"]);
  });

  test("check 18: a limit counts hits and not what was read: of five hits, three come first and two when the search goes on", async () => {
    const client = new ConsoleClient(lab().url);
    const request: RecordsRequest = { topics: ["million"], back: true, filter: { text: "rare" }, isSearch: true };
    const first: string[] = [];
    let position: string | undefined;
    // An answer ends after a second even if it has fewer hits than its limit. The page then asks for the hits that are still missing, and so does this loop.
    while (first.length < 3) {
      const { end, rows } = await client.records({ ...request, position, limit: 3 - first.length });
      expect(end.isComplete).toBe(false);
      first.push(...rows.map(({ key }) => key!.text));
      position = end.position;
    }
    const rest = await client.allRecords({ ...request, position, limit: 3 });
    expect([first, rest.map(({ key }) => key!.text)]).toEqual([
      ["k-800007", "k-600007", "k-400007"],
      ["k-200007", "k-7"],
    ]);
  });

  test("check 19: an order is found in three topics, in the order of time, each hit with its topic, partition and offset", async () => {
    const topics = ["orders", "payments", "letters"];
    await lab().admin.createTopics(topics.map((name) => ({ name, partitions: 3 })));
    const nowMs = Date.now();
    await lab().producer.send([
      { topic: "orders", partition: 1, key: "ord-4710", value: "{}", timestamp: nowMs - 5000 },
      { topic: "orders", partition: 1, key: "ord-4711", value: "{}", timestamp: nowMs - 4000 },
      { topic: "letters", partition: 0, value: "x", headers: { order: "ord-4711" }, timestamp: nowMs - 3000 },
      { topic: "payments", partition: 2, value: '{"orderId":"ord-4711"}', timestamp: nowMs - 2000 },
      { topic: "orders", partition: 1, key: "ord-4711", value: "{}", timestamp: nowMs - 1000 },
    ]);
    const { page } = await lab().open("#/find");
    await page.getByRole("searchbox", { name: "Find" }).fill("ord-4711");
    await page.getByRole("combobox", { name: "in" }).fill(topics.join(","));
    await page.getByRole("searchbox", { name: "Find" }).press("Enter");
    await page.getByText("4 records found").waitFor();
    const rows = await page.locator("tbody tr[data-row]").allInnerTexts();
    expect(rows.map((row) => row.split("\t").slice(1, 5).join(" "))).toEqual([
      "orders 1 2 key",
      "payments 2 0 value.orderId",
      "letters 0 0 header order",
      "orders 1 1 key",
    ]);
  });
});
