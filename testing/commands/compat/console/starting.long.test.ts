// Tests the two commands by which people open the console: `blum start`, which `npm start` runs, and `blum console` for a cluster of Apache Kafka. `npm run
// compat -- console` runs this test.
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { openPage, startBrowser, stepMsMax } from "../../../support/console/browser.ts";
import { buildPage } from "../../../support/console/lab.ts";
import { fillShop } from "../../../support/console/shop.ts";
import { projectDir } from "../runner/cache.ts";
import { startKafka } from "../runner/kafka.ts";
import { startProgram } from "../runner/process.ts";
import { clusterPages, show } from "./every-page.ts";
import { patiently, testMsMax, visit } from "./suite.ts";

/** Starts `blum` for the rest of the test. Returns the web addresses that it has printed when the first one appears. */
async function addressesPrintedBy(...words: string[]): Promise<string[]> {
  const addresses: string[] = [];
  const onLine = (line: string): void => void addresses.push(...(line.match(/http:\/\/[\d.:]+/g) ?? []));
  const program = startProgram(process.execPath, [join(projectDir, "bin/blum"), ...words], { onLine });
  onTestFinished(async () => {
    program.signal("SIGTERM");
    await program.ended;
  }, stepMsMax);
  await expect.poll(() => addresses.length, patiently).toBeGreaterThan(0);
  return addresses;
}

describe("opening the console", { timeout: testMsMax }, () => {
  let browser: Browser;
  beforeAll(async () => {
    await buildPage();
    browser = await startBrowser();
  }, testMsMax);
  afterAll(() => browser?.close(), stepMsMax);

  test("checks 1 and 2: `blum start` prints one address, which opens the overview with at most 300 KB and without a login", async () => {
    const addresses = await addressesPrintedBy("start", "--memory", "--listen", "127.0.0.1:0");
    const { page, faults, close } = await openPage(browser, addresses[0]!);
    const sizes: Promise<number>[] = [];
    page.on("requestfinished", (request) =>
      sizes.push(request.sizes().then(({ responseBodySize }) => responseBodySize)),
    );
    await page.goto(addresses[0]!);
    await page.getByRole("heading", { name: "Three steps to the first record" }).waitFor();
    const loadedBytes = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    expect(loadedBytes).toBeGreaterThan(10_000);
    expect(loadedBytes).toBeLessThanOrEqual(300_000);
    expect([addresses.length, await page.locator("dialog").count(), faults]).toEqual([1, 0, []]);
    await close();
  });

  test("check 5: `blum console` shows the same pages for Apache Kafka, and names what only Blumfeld can tell", async () => {
    const kafka = await startKafka({ jvmArguments: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"] });
    onTestFinished(async () => void (await kafka.stop()), stepMsMax);
    await fillShop(kafka.bootstrap);
    const [url = ""] = await addressesPrintedBy("console", "--bootstrap", kafka.bootstrap, "--port", "0");
    const { page, faults, close } = await openPage(browser, url);
    await page.goto(url);
    for (const shown of clusterPages) {
      await show(page, shown);
      expect(await page.locator(".notice.bad").allInnerTexts(), shown[0]).toEqual([]);
    }
    await visit(page, "#/cluster/features");
    await page.getByText(/Nobody records here who changes what\. Blumfeld's brokers do/).waitFor();
    expect(faults).toEqual([]);
    await close();
  });
});
