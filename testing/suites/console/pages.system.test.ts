// Checks every page of the console, light and dark, wide and narrow: it must look like its stored screenshot, axe-core must find nothing, it must not have to
// be scrolled sideways, no link or button may be too small, and the content security policy must have nothing to report.

import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { fillAll, type ShownPage, show } from "../../commands/compat/console/every-page.ts";
import { differingPixelsMax, makeSteady, Screenshots } from "../../commands/compat/console/screenshots.ts";
import { labFor, patiently, testMsMax } from "../../commands/compat/console/suite.ts";
import { accessibilityFindings, stepMsMax } from "../../support/console/browser.ts";
import { letTimePass } from "../../support/real-time.ts";

const stored = fileURLToPath(new URL("../../commands/compat/console/screenshots", import.meta.url));
const isStoring = process.env.BLUMFELD_SCREENSHOTS === "1";

/** Finds links and buttons that are smaller than 24 × 24 pixels. WCAG 2.5.8 allows smaller ones only within text. */
const smallTargets = `[...document.querySelectorAll("button, a, input, select")].filter((element) => {
  const { width } = (element.closest("label.check") ?? element).getBoundingClientRect();
  const isShown = element.checkVisibility({ opacityProperty: true, visibilityProperty: true }) && width > 1;
  const target = element.closest("label, tr, li, p, .facts, .notice, dd, figcaption") ?? element;
  return isShown && Math.min(width, target.getBoundingClientRect().height) < 23.5;
}).map((element) => element.outerHTML.slice(0, 120))`;

/**
 * Waits until the page looks like the stored screenshot. If it does not within `waitMs`, returns a sentence that names a file with what the page looks like.
 */
async function differenceOf(screenshots: Screenshots, page: Page, name: string, waitMs = stepMsMax): Promise<string[]> {
  const untilMs = performance.now() + waitMs;
  for (;;) {
    const pixels = await screenshots.differingPixels(page, join(stored, `${name}.webp`));
    if (pixels <= differingPixelsMax) return [];
    if (performance.now() > untilMs) {
      const path = join(tmpdir(), `blumfeld-console-${name}.png`);
      await page.screenshot({ path, caret: "initial" });
      return [`${name}: ${pixels} pixels differ, see ${path}`];
    }
    await page.waitForTimeout(1000);
  }
}

describe("every page of the console", { timeout: 2 * testMsMax }, () => {
  let pages: readonly ShownPage[];
  const names = { "blumfeld.cluster.label": "shop", "blumfeld.cluster.environment": "test" };
  const lab = labFor({ console: names, services: ["registry", "connect", "sql"] }, async (started) => {
    pages = await fillAll(started);
  });

  async function open(colorScheme: "light" | "dark", width: number): Promise<Page> {
    return (await lab().open("#/", { colorScheme, viewport: { width, height: width < 640 ? 844 : 800 } })).page;
  }

  test.each([
    ["light", 1280],
    ["dark", 1280],
    ["light", 390],
    ["dark", 390],
  ] as const)("checks 54, 58 and 59: %s, %i pixels wide", async (colorScheme, width) => {
    const page = await open(colorScheme, width);
    const findings: string[] = [];
    for (const shown of pages) {
      const [name] = shown;
      await show(page, shown);
      for (const finding of await accessibilityFindings(page)) findings.push(`${name}: ${finding}`);
      const over = (await page.evaluate("document.documentElement.scrollWidth - innerWidth")) as number;
      if (over > 0) findings.push(`${name}: ${over} pixels wider than the window`);
      for (const target of (await page.evaluate(smallTargets)) as string[]) findings.push(`${name}: small: ${target}`);
    }
    expect(findings).toEqual([]);
  });

  test("check 59: at 400 % zoom nothing has to be scrolled sideways", async () => {
    const { page } = await lab().open("#/", { viewport: { width: 320, height: 256 } });
    for (const shown of pages) {
      await show(page, shown);
      expect(await page.evaluate("document.documentElement.scrollWidth"), shown[0]).toBe(320);
    }
  });

  test.each([
    ["light", 1280],
    ["dark", 390],
  ] as const)("%s and %i pixels wide, each page looks like its stored screenshot", async (colorScheme, width) => {
    const page = await open(colorScheme, width);
    await using empty = await lab().browser.newPage();
    const screenshots = new Screenshots(empty);
    await makeSteady(page);
    const differences: string[] = [];
    for (const shown of pages) {
      const name = `${shown[0]}-${width}`;
      await show(page, shown);
      if (isStoring) {
        await expect.poll(() => page.locator(".waiting, .wait").count(), patiently).toBe(0);
        await letTimePass(1000, "the page comes to rest before its picture is stored");
        mkdirSync(stored, { recursive: true });
        await screenshots.store(page, join(stored, `${name}.webp`));
      }
      // Once the test has failed, it waits only briefly for each further page, so that it can name all that differ.
      differences.push(...(await differenceOf(screenshots, page, name, differences.length > 0 ? 5000 : undefined)));
    }
    expect(differences.join("; ")).toBe("");
  });

  test("the comparison ignores another font and other numbers, and notices a missing word", async () => {
    const page = await open("light", 1280);
    await using empty = await lab().browser.newPage();
    const screenshots = new Screenshots(empty);
    await makeSteady(page);
    await show(page, pages.find(([name]) => name === "features")!);
    await page.evaluate(`document.documentElement.style.setProperty("--face", "serif")`);
    await page.evaluate(`document.querySelector(".lines li .muted").textContent = "of 12,345"`);
    expect(await differenceOf(screenshots, page, "features-1280")).toEqual([]);
    await page.evaluate(`document.querySelector(".lines li span:nth-child(2)").textContent = "0"`);
    expect(await screenshots.differingPixels(page, join(stored, "features-1280.webp"))).toBeGreaterThan(
      differingPixelsMax,
    );
  });
});
