// Tests what the page shows while a cluster lives: an empty broker gets its first record, a broker goes away and comes back, a topic is compacted. `npm run
// compat -- console` runs this test.
import { describe, expect, test } from "vitest";
import { closed, keys, labFor, patiently, testMsMax } from "./suite.ts";

describe("the page of a living cluster", { timeout: testMsMax }, () => {
  const lab = labFor({ isStored: true, broker: { "log.cleaner.backoff.ms": 200 } });

  test("check 3: on an empty broker three steps lead to the first record, and a step that is done elsewhere is ticked off", async () => {
    const { page } = await lab().open();
    await page.getByRole("heading", { name: "Three steps to the first record" }).waitFor();
    await lab().shell("blum topic create first --partitions 3");
    await page.locator(".first-steps li.done", { hasText: "Create a topic" }).waitFor();
    await page.getByRole("button", { name: "Send a record…" }).click();
    await page.getByLabel("Value", { exact: true }).fill("from the page");
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await closed(page);
    await page.getByRole("link", { name: "Follow first" }).click();
    await page.locator("td", { hasText: "from the page" }).waitFor();
    await lab().producer.send({ topic: "first", value: "from a program" });
    await page.locator("td", { hasText: "from a program" }).waitFor();
  });

  test("check 4: while the broker is away the page says since when and keeps what it showed; then it goes on by itself", async () => {
    const { page, faults } = await lab().open("#/topics/first?follow");
    await page.locator("td", { hasText: "from a program" }).waitFor();
    const start = await lab().stopBroker();
    await page.getByText(/No broker of .* has responded since \d\d:\d\d:\d\d/).waitFor();
    await page.locator("td", { hasText: "from a program" }).waitFor();
    await start();
    await page.getByText(/has responded since/).waitFor({ state: "detached" });
    await lab().producer.send({ topic: "first", value: "after the pause" });
    await page.locator("td", { hasText: "after the pause" }).waitFor();
    // The browser reports the status of every refused request as an error. Those sent while the broker was away were expected.
    expect(faults.splice(0).filter((fault) => !fault.includes("status of 50"))).toEqual([]);
  });

  test("check 28: offsets that compaction has left empty are named in the list", async () => {
    const configs = { "cleanup.policy": "compact", "segment.ms": "500", "min.cleanable.dirty.ratio": "0.001" };
    await lab().admin.createTopic({ name: "states", partitions: 1, configs });
    await lab().producer.send(
      Array.from({ length: 50 }, (_, at) => ({ topic: "states", key: "one", value: String(at) })),
    );
    const { page } = await lab().open("#/topics/states?from=oldest");
    const gap = page.getByText(/offsets of partition 0 without a record: compacted/);
    await expect
      .poll(async () => {
        await lab().producer.send({ topic: "states", key: "two", value: "x" });
        await page.reload();
        await page.locator("td .opener").first().waitFor();
        return gap.count();
      }, patiently)
      .toBeGreaterThan(0);
    // The list counts the records that it shows. The time strip knows only offsets, so it says "up to".
    await page.getByText("that is the end").waitFor();
    expect((await keys(page)).filter((key) => key === "one")).toHaveLength(1);
    const shown = Number(await page.locator("table").getAttribute("aria-rowcount")) - 1 - (await gap.count());
    await page.getByText(new RegExp(`^${shown} shown`)).waitFor();
    await expect.poll(() => page.getByRole("slider").getAttribute("aria-valuetext"), patiently).toContain("up to");
  });

  test("check 15: a tab that nobody sees asks for nothing", async () => {
    await lab().admin.createTopic({ name: "unseen", partitions: 1 });
    const { page } = await lab().open("#/topics/unseen?follow");
    const open = new Set<unknown>();
    page.on("request", (request) => open.add(request));
    page.on("requestfinished", (request) => open.delete(request));
    page.on("requestfailed", (request) => open.delete(request));
    await page.getByText("Following what is written").waitFor();
    await page.evaluate(`{
        Object.defineProperty(document, "visibilityState", { get: () => "hidden" });
        document.dispatchEvent(new Event("visibilitychange"));
      }`);
    await page.waitForTimeout(5_000);
    // The service reads records only while it answers a request. So without an open request it has no reader.
    await expect.poll(() => open.size, patiently).toBe(0);
    const asked: string[] = [];
    page.on("request", (request) => asked.push(request.url()));
    await page.waitForTimeout(12_000);
    expect(asked).toEqual([]);
  });

  test("check 8: while rates change for a minute, no row changes its place and nothing shifts", async () => {
    const names = ["rate-a", "rate-b", "rate-c", "rate-d"];
    const create = (some: readonly string[]) => lab().admin.createTopics(some.map((name) => ({ name, partitions: 1 })));
    await create(names.slice(0, 2));
    const { page } = await lab().open("#/topics?sort=-rate");
    const untilShown = async (name: string): Promise<void> => {
      await page.getByRole("link", { name }).waitFor();
      await expect.poll(() => page.locator("td .wait").count(), patiently).toBe(0);
      // A list may still be sorted again in its first three seconds.
      await page.waitForTimeout(3500);
    };
    await untilShown("rate-b");
    // Topics that appear later must keep their places too.
    await create(names.slice(2));
    await untilShown("rate-d");
    const places = (): Promise<unknown> =>
      page.evaluate(`[...document.querySelectorAll("h1, main input, main .button.main, th, td, .opener")].map((one) => {
        const { x, y, width, height } = one.getBoundingClientRect();
        return [one.matches(".opener") ? one.textContent : one.tagName, x, y, width, height].join(" ");
      })`);
    const before = await places();
    // Each topic in turn gets more records than all before it, so that each would come first in a list that sorts itself.
    for (let second = 0; second < 60; second++) {
      const turn = Math.floor(second / 15);
      await lab().producer.send(Array.from({ length: 5 * 4 ** turn }, () => ({ topic: names[turn]!, value: "x" })));
      await page.waitForTimeout(1000);
      expect(await places()).toEqual(before);
    }
    await page.getByRole("button", { name: /sort again/i }).click();
    await expect.poll(() => page.locator("td .opener").first().innerText(), patiently).toMatch(/rate-[cd]/);
  });
});
