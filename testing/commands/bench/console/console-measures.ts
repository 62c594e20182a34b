// npm run check -- bench console: measures the web console in a browser, for a cluster with many topics and groups. The
// console is a process of its own, so that its memory can be measured separately. The page itself notes when it has
// drawn something, because this process, which also runs the broker, may notice it late.
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import type { CDPSession, Page } from "playwright-core";
import { openPage, startBrowser } from "../../../support/console/browser.ts";
import type { Figure } from "../measure.ts";
import { residentMegabytes } from "../process-figures.ts";
import { startServiceProcess } from "../service-process.ts";

const partitionsOfTopic = 5;
/** There is one group for so many topics, which reads one of them. */
const topicsOfGroup = 5;
/** The connection of Lighthouse's profile for desktops and laptops: 10 Mbit/s, and 40 ms for a request and its answer. */
const laptop = { offline: false, latency: 40, downloadThroughput: 1.25e6, uploadThroughput: 1.25e6 };
const unlimited = { offline: false, latency: 0, downloadThroughput: -1, uploadThroughput: -1 };

/**
 * Runs in the page before its own script. Keeps the time when the page has drawn the first frame with something from the cluster, and with the list of topics
 * after a click. Both are in milliseconds since the page was opened, or since the click.
 */
const noteTimes = `{
  const drawn = { first: null, list: null };
  window.drawn_ = drawn;
  let clickedMs = null;
  addEventListener("click", (event) => { clickedMs ??= event.timeStamp; }, true);
  const note = (name, sinceMs) => requestAnimationFrame(() => setTimeout(() => { drawn[name] ??= performance.now() - sinceMs; }));
  new MutationObserver(() => {
    if (drawn.first === null && document.querySelector(".overview .card") !== null) note("first", 0);
    if (drawn.list === null && clickedMs !== null && document.querySelector("td .opener") !== null) note("list", clickedMs);
  }).observe(document, { subtree: true, childList: true });
}`;

/** The first two figures belong to acceptance check 2, the next two to check 6, and the two about following to check 13. */
export const consoleFigures: readonly Figure[] = [
  { name: "loaded for the first page", unit: "KB", better: "lower", bound: 300 },
  { name: "first words from the cluster", unit: "ms", better: "lower", bound: 1000 },
  { name: "list of all topics, after the click", unit: "ms", better: "lower", bound: 1000 },
  { name: "a key in its filter", unit: "ms of CPU time", better: "lower", bound: 50 },
  { name: "frames while following 5,000 records/s", unit: "frames/s", better: "higher", least: 50 },
  { name: "growth of the page's memory meanwhile", unit: "MB", better: "lower", bound: 50 },
  { name: "memory of the service", unit: "MB", better: "lower" },
];

/** Measures the console's page for a cluster with `topicCount` topics. Returns a value for each of `consoleFigures`. */
export async function measureConsole(topicCount: number, followSeconds: number): Promise<number[]> {
  const broker = await startBroker({ storage: "memory", port: 0 });
  const service = await startServiceProcess("console", broker.bootstrap);
  const browser = await startBrowser();
  try {
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    const names = Array.from({ length: topicCount }, (_, index) => `topic-${String(index).padStart(5, "0")}`);
    for (let at = 0; at < names.length; at += 500)
      await admin.createTopics(names.slice(at, at + 500).map((name) => ({ name, partitions: partitionsOfTopic })));
    await createGroups(admin, names);

    const { page } = await openPage(browser, service.url);
    const session = await page.context().newCDPSession(page);
    let loadedBytes = 0;
    await page.addInitScript(noteTimes);
    await session.send("Network.enable");
    await session.send("Network.emulateNetworkConditions", laptop);
    session.on("Network.loadingFinished", ({ encodedDataLength }) => {
      loadedBytes += encodedDataLength;
    });
    await page.goto(service.url);
    const firstMs = await drawnMs(page, "first");
    const firstKb = loadedBytes / 1000;
    await session.send("Network.emulateNetworkConditions", unlimited);
    await page.getByRole("link", { name: "Topics" }).first().click();
    const listMs = await drawnMs(page, "list");
    await page.getByRole("link", { name: names[0]! }).waitFor();
    const keyMs = await keyCost(page, session);
    const { frames, growthMb } = await follow(page, broker.bootstrap, service.url, followSeconds);
    return [firstKb, firstMs, listMs, keyMs, frames, growthMb, residentMegabytes(service.pid)];
  } finally {
    await browser.close();
    await service[Symbol.asyncDispose]();
    await broker.close();
  }
}

/** Creates groups that have read nothing of their topic yet. */
async function createGroups(admin: Admin, topics: readonly string[]): Promise<void> {
  const read = topics.filter((_, at) => at % topicsOfGroup === 0);
  for (let at = 0; at < read.length; at += 50)
    await Promise.all(
      read.slice(at, at + 50).map((topic) => {
        const offsets = Array.from({ length: partitionsOfTopic }, (_, partition) => ({ topic, partition, offset: 0 }));
        return admin.alterGroupOffsets(`readers-of-${topic}`, offsets);
      }),
    );
}

async function drawnMs(page: Page, what: "first" | "list"): Promise<number> {
  for (;;) {
    const ms = (await page.evaluate(`window.drawn_.${what}`)) as number | null;
    if (ms !== null) return ms;
    await delay(50);
  }
}

/** Types letters into the page's filter. Returns the CPU time that the page's main thread needs for one letter, as a median. */
async function keyCost(page: Page, session: CDPSession): Promise<number> {
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const spentMs = async (): Promise<number> => {
    const { metrics } = await session.send("Performance.getMetrics");
    return 1000 * (metrics.find(({ name }) => name === "TaskDuration")?.value ?? 0);
  };
  await page.getByLabel("Filter topics").focus();
  const costs: number[] = [];
  for (const letter of "topic-012") {
    const before = await spentMs();
    await page.keyboard.press(letter);
    await delay(100);
    costs.push((await spentMs()) - before);
  }
  return costs.sort((a, b) => a - b)[costs.length >> 1]!;
}

/** Writes 5,000 records a second to a topic that the page follows. Counts the frames that the page draws meanwhile. */
async function follow(
  page: Page,
  bootstrapServers: string,
  url: string,
  seconds: number,
): Promise<{ frames: number; growthMb: number }> {
  const topic = "topic-00000";
  const usedBytes = (): Promise<number> => page.evaluate("performance.memory.usedJSHeapSize");
  await using producer = new Producer({ bootstrapServers });
  await page.goto(`${url}/?follow#/topics/${topic}?follow`);
  await page.getByText("Following what is written").waitFor();
  const beforeBytes = await usedBytes();
  await page.evaluate(
    "window.frames_ = 0; const count = () => { window.frames_++; requestAnimationFrame(count); }; requestAnimationFrame(count);",
  );
  const startedMs = performance.now();
  for (let tick = 1; tick <= seconds * 10; tick++) {
    await producer.send(
      Array.from({ length: 500 }, (_, index) => ({
        topic,
        key: `k${index}`,
        value: `{"tick":${tick},"index":${index}}`,
      })),
    );
    await delay(Math.max(0, startedMs + tick * 100 - performance.now()));
  }
  const frames = ((await page.evaluate("window.frames_")) as number) / ((performance.now() - startedMs) / 1000);
  return { frames, growthMb: Math.max(0, (await usedBytes()) - beforeBytes) / 1e6 };
}
