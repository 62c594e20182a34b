// Tests the console's page with thousands of topics: the list, its filter, and what the page shows while the service is
// still reading. `npm run check -- bench -- console` measures how fast the page is. `npm run check -- compat console`
// runs this test.
import { describe, expect, test } from "vitest";
import { labFor, patiently, testMsMax } from "./suite.ts";

const topics = 10_000;
const names = Array.from({ length: topics }, (_, index) => `topic-${String(index).padStart(5, "0")}`);

describe("a cluster with many topics", { timeout: testMsMax }, () => {
  const lab = labFor({}, async ({ admin }) => {
    for (let at = 0; at < topics; at += 500)
      await admin.createTopics(names.slice(at, at + 500).map((name) => ({ name, partitions: 1 })));
  });

  test("check 7: scrolled to the last topic, the document has few rows; Back shows the same place", async () => {
    const { page } = await lab().open("#/topics");
    await page.getByText("10,000 shown").waitFor();
    await page.keyboard.press("End");
    const last = page.getByRole("link", { name: "topic-09999" });
    await last.waitFor();
    expect(await page.locator("tr").count()).toBeLessThan(100);
    expect(await page.locator("table").getAttribute("aria-rowcount")).toBe("10001");
    const top = await page.evaluate("scrollY");
    await last.click();
    await page.getByText("No records here").waitFor();
    await page.goBack();
    await last.waitFor();
    await expect.poll(() => page.evaluate("scrollY"), patiently).toBe(top);
  });

  test("check 6: the filter narrows the list with each key, and the address keeps it", async () => {
    const { page } = await lab().open("#/topics");
    await page.getByText("10,000 shown").waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("0299");
    // The filter finds eleven topics: the one with the number 00299, and those from 02990 to 02999.
    await page.getByText("11 shown").waitFor();
    expect(page.url()).toContain("q=0299");
    await page.keyboard.press("Control+k");
    await page.keyboard.type("01234\n");
    await page.getByText("No records here").waitFor();
    expect(page.url()).toContain("/topics/topic-01234");
  });

  test("what the service is still reading looks like loading, and neither empty nor wrong", async () => {
    const { page, faults } = await lab().open("#/");
    let isReading = true;
    const error = { code: "READING", message: "this is still being read", nextStep: "it comes by itself" };
    const list = { version: "first.0", isWhole: true, rows: { name: [] }, gone: [], atMs: 0, mayHaveMore: false };
    const unread = { ...list, isFilling: true, errors: [{ ...error, fields: ["name"] }] };
    await page.route(/api\/(changes|topics)\b/, (route) => {
      if (!isReading) return route.continue();
      if (route.request().url().includes("api/topics")) return route.fulfill({ json: unread });
      return route.fulfill({ status: 503, json: error });
    });
    /** Waits until the page has sent two requests for this path. By the time of the second one, the page has shown the answer to the first. */
    const isAskedTwice = async (path: RegExp): Promise<void> => {
      for (let count = 0; count < 2; count++) await page.waitForRequest(path);
    };
    await Promise.all([isAskedTwice(/api\/changes/), page.reload()]);
    const changes = page.locator(".card", { has: page.getByRole("heading", { name: "Changes" }) });
    expect([await changes.locator(".waiting").count(), await changes.locator(".notice").count()]).toEqual([1, 0]);
    await page.getByRole("link", { name: "Topics" }).first().click();
    await isAskedTwice(/api\/topics/);
    expect(await page.getByText("No topics yet").count()).toBe(0);
    isReading = false;
    await page.getByText("10,000 shown").waitFor();
    expect(faults.splice(0).filter((fault) => !fault.includes("503"))).toEqual([]);
  });

  test("check 60: the table tells a screen reader which row of how many it is in, although most rows are not in the document", async () => {
    const { page } = await lab().open("#/topics");
    await page.getByText("10,000 shown").waitFor();
    await page.evaluate("scrollTo(0, 4010 * 32)");
    const row = page.getByRole("row").filter({ has: page.getByRole("link", { name: "topic-04010" }) });
    // Screen readers count the row of the columns' titles too.
    expect(await row.getAttribute("aria-rowindex")).toBe("4012");
    expect(await page.getByRole("table", { name: "Topics" }).getAttribute("aria-rowcount")).toBe("10001");
  });

  test("check 9: of 2,000 groups, the overview names the one that has waited longest, although others have more records to read", async () => {
    const { admin, producer } = lab();
    const read = names.slice(0, 2000);
    const waitedMs = (topic: string): number => (topic === "topic-01234" ? 7_200_000 : 0);
    await producer.send(
      read.flatMap((topic) =>
        Array.from({ length: waitedMs(topic) > 0 ? 1 : 3 }, () => ({
          topic,
          value: "x",
          timestamp: Date.now() - waitedMs(topic),
        })),
      ),
    );
    for (let at = 0; at < read.length; at += 50)
      await Promise.all(
        read
          .slice(at, at + 50)
          .map((topic) => admin.alterGroupOffsets(`readers-of-${topic}`, [{ topic, partition: 0, offset: 0 }])),
      );
    const { page } = await lab().open("#/");
    const first = page.locator(".card", { hasText: "Furthest behind" }).locator("li a").first();
    await expect.poll(() => first.allInnerTexts(), { timeout: 240_000 }).toEqual(["readers-of-topic-01234"]);
  });
});
