// Tests the picture of the pipeline: with the demo, whose parts docs/start/demo.md lists, and with 500 nodes.
import { describe, expect, test } from "vitest";
import { accessibilityFindings, openPage, startBrowser } from "../../../support/console/browser.ts";
import { ConsoleClient } from "../../../support/console/console-client.ts";
import { startDemo } from "./demo.ts";
import { labFor, patiently, testMsMax, visit } from "./suite.ts";

test("the demo's link shows its parts, which the keyboard can follow", { timeout: testMsMax }, async () => {
  await using demo = await startDemo();
  await using browser = await startBrowser();
  expect(demo.link).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#\/pipeline$/);
  const { faults, page } = await openPage(browser, demo.link);
  await page.goto(demo.link);
  const client = new ConsoleClient(new URL(demo.link).origin);
  const links = async (): Promise<string[]> => {
    const { edges, nodes } = await client.get("api/pipeline");
    const names = new Map(nodes.map(({ id, kind, name }) => [id, kind === "producer" ? kind : `${kind} ${name}`]));
    return edges.map(({ from, to }) => `${names.get(from)} > ${names.get(to)}`).sort();
  };
  await expect
    .poll(links, patiently)
    .toEqual([
      "connector payment-archive > file archive.jsonl",
      "connector payment-archive > topic payments-dlq",
      "connector payment-import > topic payments",
      "connector revenue-export > file revenue.jsonl",
      "file payments.jsonl > connector payment-import",
      "job revenue-by-city > topic revenue-by-city",
      "producer > topic orders",
      "streams bestsellers > topic bestsellers",
      "topic orders > group billing",
      "topic orders > job revenue-by-city",
      "topic orders > streams bestsellers",
      "topic payments > connector payment-archive",
      "topic revenue-by-city > connector revenue-export",
    ]);
  await page.getByRole("link", { name: /consumer group billing.*lag.*behind.*From orders/ }).waitFor();
  await page.getByRole("link", { name: /topic payments-dlq.*dead letter/ }).waitFor();
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await accessibilityFindings(page)).toEqual([]);
  }

  await page.getByRole("link", { name: /^topic revenue-by-city/ }).focus();
  await page.keyboard.press("ArrowLeft");
  await page.keyboard.press("Enter");
  await page.locator(".graph .node").nth(5).waitFor();
  const isWhole = "(({ clientWidth, scrollWidth }) => scrollWidth <= clientWidth)(document.querySelector('.graph'))";
  await expect.poll(() => page.evaluate(isWhole), patiently).toBe(true);

  await visit(page, "#/pipeline?q=billing");
  const shown = () => page.locator(".station:not(.is-producer) strong").allInnerTexts();
  await expect.poll(shown, patiently).toEqual(["orders", "billing"]);
  expect(faults).toEqual([]);
});

describe("a pipeline of 500 nodes", { timeout: testMsMax }, () => {
  const topics = Array.from({ length: 200 }, (_, at) => `topic-${at}`);
  // Each group reads two topics, so that all nodes are connected.
  const lab = labFor({}, async ({ admin }) => {
    await admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
    for (let at = 0; at < 300; at++) {
      const read = [topics[at % 200]!, topics[(at + 1 + 7 * Math.floor(at / 200)) % 200]!];
      await admin.alterGroupOffsets(
        `group-${at}`,
        read.map((topic) => ({ topic, partition: 0, offset: 0 })),
      );
    }
  });

  test("opens with less than a second of the browser's work", async () => {
    const client = new ConsoleClient(lab().url);
    await expect.poll(async () => (await client.get("api/pipeline")).nodes.length, patiently).toBe(500);
    const { page } = await lab().open("#/nowhere");
    await page.locator(".empty").waitFor();
    // The verdict is on the thread's CPU time, which other programs on the machine do not add to.
    const session = await page.context().newCDPSession(page);
    await session.send("Performance.enable", { timeDomain: "threadTicks" });
    const workMs = async (): Promise<number> =>
      (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration")!.value * 1000;
    const beforeMs = await workMs();
    const tookMs = (await page.evaluate(`new Promise((resolve) => {
      const startedMs = performance.now();
      const look = () => document.querySelectorAll(".station").length < 500
        ? requestAnimationFrame(look)
        : requestAnimationFrame(() => resolve(performance.now() - startedMs));
      location.hash = "#/pipeline";
      look();
    })`)) as number;
    const usedMs = (await workMs()) - beforeMs;
    process.stdout.write(
      `500 nodes: shown after ${Math.round(tookMs)} ms, with ${Math.round(usedMs)} ms of work in the browser\n`,
    );
    expect(usedMs).toBeLessThan(1000);
  });
});
