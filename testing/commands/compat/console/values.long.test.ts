// Tests how the console shows keys, values and headers, and the files that it makes of them. `npm run check -- compat console` runs this test.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Consumer, Producer } from "@blumfeld/client";
import type { Locator, Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { exactNumber, fillShop, markup } from "../../../support/console/shop.ts";
import { show } from "./every-page.ts";
import { closed, keys, labFor, patiently, testMsMax, values } from "./suite.ts";

describe("values in the console", { timeout: testMsMax }, () => {
  const lab = labFor({ broker: { "transaction.state.log.min.isr": 1 } }, ({ bootstrapServers }) =>
    fillShop(bootstrapServers, 120),
  );

  /** Clicks something that saves a file. Returns the file's path. */
  async function saved(page: Page, control: Locator): Promise<string> {
    const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
    const path = join(lab().folder, download.suggestedFilename());
    await download.saveAs(path);
    return path;
  }

  async function downloaded(topic: string, format: RegExp): Promise<string> {
    const { page } = await lab().open(`#/topics/${topic}`);
    await page.getByRole("button", { name: "Download" }).click();
    return saved(page, page.getByRole("menuitem", { name: format }));
  }

  /** The records of a topic as a consumer gets them, partition after partition, with all bytes in hexadecimal. */
  async function consumed(topic: string): Promise<unknown[]> {
    await using consumer = new Consumer({ bootstrapServers: lab().bootstrapServers, autoOffsetReset: "earliest" });
    await consumer.assignTopics([topic]);
    const hex = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString("hex");
    const records = [];
    for await (const batch of consumer.batches({ until: "end" }))
      for (const { headers, key, offset, partition, timestamp, value } of batch)
        records.push({
          partition,
          offset,
          timestamp,
          key: hex(key),
          value: hex(value),
          headers: headers.map((one) => [one.key, hex(one.value)]),
        });
    return records.sort((one, other) => one.partition - other.partition);
  }

  test("check 20: a number beyond 2^53 is shown, copied, filtered and sent again with exactly its digits", async () => {
    const value = `{"id":${exactNumber}}`;
    await lab().admin.createTopic({ name: "exact", partitions: 1 });
    await lab().producer.send([value, '{"id":9007199254740992}'].map((one) => ({ topic: "exact", value: one })));
    const { page } = await lab().open("#/topics/exact", { permissions: ["clipboard-read", "clipboard-write"] });
    await page.getByLabel("Filter records").fill(`value.id == ${exactNumber}`);
    await page.keyboard.press("Enter");
    await page.getByText("1 record found").waitFor();
    expect(await values(page)).toEqual([value]);
    await page.locator("td .opener").click();
    await page.getByRole("button", { name: "Copy value" }).click();
    await expect.poll(() => page.evaluate("navigator.clipboard.readText()"), patiently).toBe(value);
    await page.getByRole("button", { name: "Edit and send…" }).click();
    const field = page.getByRole("dialog").getByLabel("Value", { exact: true });
    await field.fill((await field.inputValue()).replace("{", '{"again":true,'));
    await page
      .getByText(/blum produce/)
      .filter({ hasText: "again" })
      .waitFor();
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await closed(page);
    expect((await consumed("exact"))[2]).toMatchObject({
      value: Buffer.from(`{"again":true,"id":${exactNumber}}`).toString("hex"),
    });
  });

  test("check 21: no value, an empty value and the text null look different, and a tombstone says that it deletes its key", async () => {
    const { page } = await lab().open("#/topics/odd");
    await expect.poll(async () => (await values(page)).slice(2, 5), patiently).toEqual(["null", "no value", "(empty)"]);
    expect(await page.locator("td:nth-child(5) i").allInnerTexts()).toEqual(["no value", "(empty)"]);
    const compacted = await lab().open("#/topics/users");
    await expect.poll(() => values(compacted.page), patiently).toContain("no value: deletes its key");
  });

  test("check 24: a link shows a key as bytes in another browser if that was chosen", async () => {
    const { page } = await lab().open("#/topics/odd?open=0@3", { permissions: ["clipboard-read", "clipboard-write"] });
    await page.getByTitle("Key: read it as").click();
    await page.getByRole("menuitemradio", { name: "Bytes", exact: true }).click();
    await expect.poll(() => keys(page), patiently).toContain("74 65 78 74");
    await page.getByRole("button", { name: "Copy link" }).click();
    await page.getByText("Link copied").waitFor();
    const other = await lab().open(new URL((await page.evaluate("navigator.clipboard.readText()")) as string).hash);
    await other.page.locator(".panel .text", { hasText: "74 65 78 74" }).waitFor();
    await expect.poll(() => keys(other.page), patiently).toContain("74 65 78 74");
  });

  test("check 25: a value of 50 MB has its row, its first part opens, and it is saved byte for byte", async () => {
    await lab().admin.createTopic({ name: "large", partitions: 1, configs: { "max.message.bytes": "60000000" } });
    const value = Buffer.alloc(50_000_000, "0123456789 abcdef\n");
    await using sender = new Producer({
      bootstrapServers: lab().bootstrapServers,
      requestBytesMax: 60_000_000,
      bufferBytes: 120_000_000,
    });
    await sender.send({ topic: "large", key: "big", value });
    const { page } = await lab().open("#/topics/large");
    await page.locator("td", { hasText: "50.0 MB" }).waitFor();
    await page.locator("td .opener").click();
    await page.getByRole("button", { name: "Show more of 50.0 MB" }).waitFor();
    await page.locator(".panel .text", { hasText: "0123456789 abcdef" }).waitFor();
    const digest = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");
    expect(digest(readFileSync(await saved(page, page.getByRole("link", { name: "Save" }))))).toBe(digest(value));
  });

  test("check 26: markup as key, value, header, client id and group name is text on every page that shows them", async () => {
    const names = { groupId: markup, clientId: markup };
    await using consumer = new Consumer({ bootstrapServers: lab().bootstrapServers, ...names, autoCommit: false });
    await lab().admin.alterGroupOffsets(markup, [{ topic: "odd", partition: 0, offset: 0 }]);
    consumer.subscribe(["odd"]);
    await expect.poll(async () => (await consumer.poll(1000)).length, patiently).toBeGreaterThan(0);
    const { page } = await lab().open("#/topics");
    const group = `#/group?id=${encodeURIComponent(markup)}`;
    for (const [hash, place] of [
      ["#/topics", "td a"],
      ["#/topics/odd?open=0@0", ".records td:nth-child(4)"],
      ["#/topics/odd?open=0@0", ".records td:nth-child(5)"],
      ["#/topics/odd?open=0@0", ".panel dt"],
      ["#/topics/odd?open=0@0", ".panel dd"],
      ["#/topics/odd/used-by", ".card a"],
      ["#/find?q=onerror&in=odd", "td"],
      ["#/groups", "td .opener"],
      ["#/", ".card a"],
      [group, "h1"],
      [group, ".lines li"],
    ] as const) {
      await show(page, [hash, hash, `${place}:has-text(${JSON.stringify(markup)})`]);
      expect(await page.locator("main img, dialog img").count(), hash).toBe(0);
    }
    await page.getByRole("button", { name: "Move offsets…" }).click();
    await page.getByText(`A member runs: ${markup}`).waitFor();
    expect(await page.locator("main img, dialog img").count()).toBe(0);
  });

  test("check 29: records of a committed, an aborted and an open transaction are marked, and the open one is named where readers wait", async () => {
    await lab().admin.createTopic({ name: "booked", partitions: 1 });
    await using booking = new Producer({
      bootstrapServers: lab().bootstrapServers,
      transactionalId: "booking",
      transactionTimeoutMs: testMsMax,
    });
    await booking.initTransactions();
    for (const value of ["one", "two", "three"]) {
      const transaction = await booking.beginTransaction();
      await booking.send({ topic: "booked", value });
      if (value === "one") await transaction.commit();
      if (value === "two") await transaction.abort();
    }
    const { page } = await lab().open("#/topics/booked");
    await page.getByText(/Readers of committed records wait at 0 @ 4 for the transaction booking/).waitFor();
    await expect
      .poll(() => values(page), patiently)
      .toEqual(
        [/^open transaction\s*three$/, /^aborted\s*two$/, /committed\s*one$/].map((text) =>
          expect.stringMatching(text),
        ),
      );
  });

  test("check 33: in a CSV file, the key =1+1 is text and the value -5 is a number", async () => {
    await lab().admin.createTopic({ name: "sheet", partitions: 1 });
    await lab().producer.send({ topic: "sheet", key: "=1+1", value: "-5" });
    const [titles, cells] = readFileSync(await downloaded("sheet", /^CSV/), "utf8")
      .split("\r\n")
      .map((line) => line.split(","));
    // Spreadsheets take a cell that begins with an apostrophe as text.
    expect(["key", "value"].map((title) => cells![titles!.indexOf(title)])).toEqual(["'=1+1", "-5"]);
  });

  test.each([
    ["odd", 1],
    ["orders", 12],
  ])("check 34: `blum produce` makes an exact copy of the topic %s from its JSON Lines", async (topic, partitions) => {
    const headers = [
      { key: "bytes", value: Buffer.from([0xff, 0]) },
      { key: "none", value: null },
    ];
    await lab().producer.send({ topic, key: Buffer.from([0xfe]), value: ' {"spaced" : 1.0}\n', headers });
    const file = await downloaded(topic, /^JSON Lines/);
    await lab().admin.createTopic({ name: `${topic}-copy`, partitions });
    await lab().shell(`blum produce ${topic}-copy --input json < '${file}'`);
    const original = await consumed(topic);
    expect(original.length).toBeGreaterThan(6);
    expect(await consumed(`${topic}-copy`)).toEqual(original);
  });
});
