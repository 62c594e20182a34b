// Tests how a person reads records in the console: in both directions through a topic, by time, and by links. `npm run check -- compat --
// console` runs this test.
import { describe, expect, test } from "vitest";
import { exactNumber, fillShop } from "../../../support/console/shop.ts";
import { closed, keys, labFor, patiently, testMsMax, visit } from "./suite.ts";

/**
 * Runs in the page. Scrolls the list of records to one end, and returns the key in each row in the order in which the rows came into view. `step` is 1 for
 * downwards and -1 for upwards; `last` is the key at which the list ends.
 */
const scrollThrough = `async (step, last) => {
  const seen = new Map();
  for (;;) {
    const rows = [...document.querySelectorAll(".records tr[data-row]")];
    for (const row of step > 0 ? rows : rows.reverse()) seen.set(row.dataset.row + " " + row.cells[3].textContent, row.cells[3].textContent);
    if (rows.some((row) => row.cells[3].textContent === last)) return [...seen.values()];
    const edge = rows.at(-1).getBoundingClientRect().top;
    scrollBy(0, step > 0 ? edge : edge - innerHeight + 100);
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
}`;

describe("records in the console", { timeout: testMsMax }, () => {
  const lab = labFor({}, ({ bootstrapServers }) => fillShop(bootstrapServers));

  test("from a time in the middle, the button above the list adds the newer records and keeps the view in its place", async () => {
    const from = new Date(Date.now() - 600_000).toISOString();
    const { page } = await lab().open(`#/topics/orders?from=${from}&back`);
    await page.locator("td .opener").first().waitFor();
    const [first = ""] = await keys(page);
    const row = page.locator("tr", { hasText: first });
    const top = (await row.boundingBox())!.y;
    await page.getByRole("button", { name: /^Newer than/ }).click();
    const next = `ord-${Number(first.slice(4)) + 1}`;
    await page.getByText(next, { exact: true }).waitFor();
    await expect.poll(async () => Math.abs((await row.boundingBox())!.y - top), patiently).toBeLessThan(2);
  });

  test("MessagePack, CBOR and Protobuf are read without a schema when the user says so", async () => {
    await lab().admin.createTopics([{ name: "packed", partitions: 1 }]);
    const values = ["82a7636f6d70616374c3a6736368656d6100", "a26161016162820203", "089601"];
    await lab().producer.send(values.map((value) => ({ topic: "packed", value: Buffer.from(value, "hex") })));
    const { page } = await lab().open("#/topics/packed");
    for (const [offset, name, text] of [
      [0, "MessagePack", '"compact": true'],
      [1, "CBOR", '"a": 1'],
      [2, "Protobuf without a schema", '"1": 150'],
    ] as const) {
      await visit(page, `#/topics/packed?open=0@${offset}`);
      await page.getByRole("heading", { name: `0 @ ${offset}` }).waitFor();
      await page.getByTitle("Value: read it as").click();
      await page.getByRole("menuitemradio", { name }).click();
      await page.locator(".panel .text", { hasText: text }).waitFor();
    }
  });

  test("check 14: held while following: nothing is lost, and the page says how many are newer", async () => {
    await lab().admin.createTopics([{ name: "live", partitions: 3 }]);
    const { page } = await lab().open("#/topics/live?follow", { viewport: { width: 1280, height: 1800 } });
    await page.getByText("Following what is written").waitFor();
    const write = (from: number, to: number) =>
      lab().producer.send(
        Array.from({ length: to - from }, (_, index) => ({ topic: "live", key: `n${from + index}`, value: "x" })),
      );
    await write(0, 5);
    await expect.poll(() => keys(page), patiently).toHaveLength(5);
    await page.keyboard.press(" ");
    await write(5, 30);
    await page.getByText("Held, 25 newer").waitFor();
    expect(await keys(page)).toHaveLength(5);
    await page.keyboard.press(" ");
    await expect.poll(() => keys(page), patiently).toHaveLength(30);
    expect(new Set(await keys(page)).size).toBe(30);
  });

  test("checks 31 and 32: a link shows the same records elsewhere and later, and no namesake", async () => {
    const { page } = await lab().open("#/topics/payments");
    await page.getByText("ord-1101", { exact: true }).first().waitFor();
    const before = await keys(page);
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.keyboard.press("y");
    await page.getByText("Link copied").waitFor();
    const link = (await page.evaluate("navigator.clipboard.readText()")) as string;
    await lab().producer.send(
      Array.from({ length: 1000 }, (_, index) => ({ topic: "payments", key: `later-${index}`, value: "x" })),
    );
    const elsewhere = await lab().open(new URL(link).hash);
    await elsewhere.page.getByText("ord-1101", { exact: true }).first().waitFor();
    expect(await keys(elsewhere.page)).toEqual(before);
    const foreign = await lab().open(new URL(link).hash.replace(/cluster=[^&]+/, "cluster=another"));
    await foreign.page.getByText("This link was made for another cluster").waitFor();
    const namesake = await lab().open(new URL(link).hash.replace(/id=[^&]+/, "id=AAAAAAAAAAAAAAAAAAAAAA"));
    await namesake.page.getByText("This is another topic payments").waitFor();
  });

  test("check 27: a record that is sent again keeps its digits and both of its headers", async () => {
    const { page } = await lab().open("#/topics/orders?open=3@10");
    await page.locator(".panel .headers").waitFor();
    const value = await page.locator(".panel .shown").nth(1).locator(".text").innerText();
    await page.keyboard.press("e");
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await closed(page);
    // The page now shows the copied record. The copy's key decides its partition, so the copy need not be in the partition of the original.
    await expect.poll(() => page.url(), patiently).toMatch(/open=\d+@100$/);
    await page.getByRole("heading", { name: /@ 100$/ }).waitFor();
    expect(await page.locator(".panel .shown").nth(1).locator(".text").innerText()).toBe(value);
    expect(value).toContain(String(BigInt(exactNumber) + 123n));
    expect(await page.locator(".panel dt, .panel dd").allInnerTexts()).toEqual(["trace", "a123", "trace", "b123"]);
  });

  test("check 30: Kafka's own topic of offsets reads as groups and topics", async () => {
    const { page } = await lab().open("#/topics/__consumer_offsets");
    await page.locator("td", { hasText: "billing" }).first().waitFor();
    await page.locator("td", { hasText: "orders" }).first().waitFor();
  });

  test("check 11: 10,000 records, scrolled to the beginning and back, are each shown once in each direction", async () => {
    await lab().admin.createTopic({ name: "long", partitions: 12 });
    const startMs = Date.now() - 10_000_000;
    const sent = Array.from({ length: 10_000 }, (_, at) => `k${at}`);
    await lab().producer.send(
      sent.map((key, at) => ({ topic: "long", key, partition: at % 12, timestamp: startMs + at * 1000, value: "x" })),
    );
    const { page } = await lab().open("#/topics/long");
    await page.getByText("k9999", { exact: true }).waitFor();
    expect(await page.evaluate(`(${scrollThrough})(1, "k0")`)).toEqual([...sent].reverse());
    await page.keyboard.press("End");
    await page.getByText("that is the beginning").waitFor();
    expect(await page.evaluate(`(${scrollThrough})(-1, "k9999")`)).toEqual(sent);
  });

  test("check 12: a click on the time strip and a typed time lead to the right record, in UTC and in local time", async () => {
    await lab().admin.createTopic({ name: "clock", partitions: 3 });
    // The topic has one record for each minute of the last 30 hours. A record's key is its time in UTC.
    const nowMs = Math.floor(Date.now() / 60_000) * 60_000;
    const times = Array.from({ length: 1800 }, (_, at) => nowMs - (1799 - at) * 60_000);
    await lab().producer.send(
      times.map((timestamp, at) => ({
        topic: "clock",
        key: new Date(timestamp).toISOString(),
        partition: at % 3,
        timestamp,
        value: "x",
      })),
    );
    const { page } = await lab().open("#/topics/clock", { timezoneId: "Asia/Tokyo" });
    const firstKey = async (): Promise<string> => (await keys(page))[0] ?? "";
    await page.locator(".strip rect").first().waitFor();
    const strip = page.getByRole("slider");
    await strip.click({ position: { x: (await strip.boundingBox())!.width / 3, y: 20 } });
    await page.getByRole("button", { name: /, back$/ }).waitFor();
    const chosenMs = Date.parse(new URLSearchParams(page.url().split("?")[1]).get("from")!);
    expect(Math.abs(chosenMs - times[600]!)).toBeLessThan(2 * 3_600_000);
    await expect.poll(firstKey, patiently).toBe(new Date(times.findLast((atMs) => atMs <= chosenMs)!).toISOString());

    const goToTime = async (): Promise<void> => {
      await page.keyboard.press("t");
      await page.getByRole("textbox", { name: "Time" }).fill("14:03");
      await page.getByRole("button", { name: "Go", exact: true }).click();
    };
    await goToTime();
    await expect.poll(firstKey, patiently).toMatch(/T05:03:00/);
    await page.getByTitle("Time zone of the page").click();
    await page.getByRole("menuitemradio", { name: "UTC", exact: true }).click();
    await goToTime();
    await expect.poll(firstKey, patiently).toMatch(/T14:03:00/);
  });

  test("check 14: scrolling away while following holds the list, and the page says how many are newer", async () => {
    const write = (count: number) =>
      lab().producer.send(Array.from({ length: count }, () => ({ topic: "scrolled", key: "k", value: "x" })));
    await lab().admin.createTopic({ name: "scrolled", partitions: 1 });
    await write(80);
    const { page } = await lab().open("#/topics/scrolled?follow");
    await page.locator("td .opener").first().waitFor();
    await write(1);
    await page.getByText("1 arrived").waitFor();
    await page.mouse.move(600, 500);
    await page.mouse.wheel(0, 900);
    await page.getByText("Held", { exact: true }).waitFor();
    await write(7);
    const bar = page.getByText("Held, 7 newer");
    await bar.waitFor();
    expect((await bar.boundingBox())!.y).toBeGreaterThan(0);
  });

  test("check 13: of 5,000 records a second for a minute, each is shown or named as passed by", async () => {
    await lab().admin.createTopic({ name: "flood", partitions: 3 });
    // The page follows the topic from the moment at which it has read the newest records. They do not count as arrived.
    await lab().producer.send({ topic: "flood", value: "before" });
    const { page } = await lab().open("#/topics/flood?follow");
    await page.locator("td .opener").first().waitFor();
    await lab().producer.send({ topic: "flood", value: "first" });
    await page.getByText("1 arrived").waitFor();
    const startedMs = performance.now();
    for (let tick = 1; tick <= 600; tick++) {
      await lab().producer.send(
        Array.from({ length: 500 }, (_, at) => ({ topic: "flood", key: `k${at}`, value: `${tick}` })),
      );
      await page.waitForTimeout(Math.max(0, startedMs + tick * 100 - performance.now()));
    }
    const counted = async (): Promise<number> => {
      const counts = (await page.getByText(/^[\d,]+ arrived/).innerText()).match(/\d[\d,]*/g)!;
      return counts.reduce((sum, text) => sum + Number(text.replaceAll(",", "")), 0);
    };
    await expect.poll(counted, patiently).toBe(300_001);
  });
});
