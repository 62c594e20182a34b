// Tests the console for people who use no mouse, a screen reader, or no motion. `npm run check -- compat console` runs this test.
import type { Locator, Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { fillShop } from "../../../support/console/shop.ts";
import { closed, labFor, patiently, testMsMax, visit } from "./suite.ts";

/** Runs in the page. Says why a person could not see where the focus is; empty if the element has a ring, is in the window, and nothing covers it. */
const focusTrouble = `(() => {
  const element = document.activeElement;
  const { x, y, width, height } = element.getBoundingClientRect();
  const style = getComputedStyle(element);
  const name = element.outerHTML.slice(0, 100);
  if (style.outlineStyle === "none" || parseFloat(style.outlineWidth) < 2) return "no ring: " + name;
  return element.contains(document.elementFromPoint(x + width / 2, y + height / 2)) ? "" : "covered: " + name;
})()`;
const tabsMax = 60;

const hasFocus = async (page: Page, target: Locator): Promise<boolean> =>
  (await target.and(page.locator(":focus")).count()) === 1;

/** Presses Tab until the target has the focus. The focus has to be visible at every stop. */
async function tabTo(page: Page, target: Locator): Promise<void> {
  await target.waitFor();
  for (let count = 0; count < tabsMax && !(await hasFocus(page, target)); count++) {
    await page.keyboard.press("Tab");
    expect(await page.evaluate(focusTrouble)).toBe("");
  }
  expect(await hasFocus(page, target)).toBe(true);
}

/** Types into the palette, and chooses its first entry once that is the expected one. */
async function choose(page: Page, text: string, entry: string): Promise<void> {
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search, or say what to do" }).waitFor();
  await page.keyboard.type(text);
  await page.getByRole("option", { name: entry, exact: true, selected: true }).waitFor();
  await page.keyboard.press("Enter");
}

describe("the console for everybody", { timeout: testMsMax }, () => {
  const lab = labFor({}, ({ bootstrapServers }) => fillShop(bootstrapServers));

  async function overview(reducedMotion: "reduce" | "no-preference" = "reduce"): Promise<Page> {
    const { page } = await lab().open("#/", { reducedMotion });
    await page.getByRole("heading", { name: /needs? attention/ }).waitFor();
    return page;
  }

  test("check 57: why a group is behind is answered by keyboard alone", async () => {
    const page = await overview();
    await choose(page, "bill", "billing");
    await page.locator(".answer", { hasText: /behind: nobody/ }).waitFor();
    await tabTo(page, page.getByRole("link", { name: "orders-11" }));
  });

  test("check 57: where an order went is answered by keyboard alone", async () => {
    const page = await overview();
    await choose(page, "ord-1100", 'Find "ord-1100" in all records');
    await page.getByText("2 records found").waitFor();
    await tabTo(page, page.locator("td .opener").first());
    await page.keyboard.press("Enter");
    await page.locator(".panel .text", { hasText: '"amount": 33.5' }).waitFor();
  });

  test("check 57: a group is made to read the last two hours again by keyboard alone, and the focus returns after the dialog", async () => {
    const page = await overview();
    await choose(page, "bill", "billing");
    await page.locator(".answer").waitFor();
    const opener = page.getByRole("button", { name: "Move offsets…" });
    await tabTo(page, opener);
    await page.keyboard.press("Enter");
    await page.getByText("First to be read").waitFor();
    await page.keyboard.press("Escape");
    await closed(page);
    expect([await hasFocus(page, opener), await page.evaluate(focusTrouble)]).toEqual([true, ""]);
    await page.keyboard.press("Enter");
    await page.getByText("First to be read").waitFor();
    await tabTo(page, page.getByRole("button", { name: "Move", exact: true }));
    await page.keyboard.press("Enter");
    await closed(page);
    expect(await hasFocus(page, opener)).toBe(true);
    expect(new Set((await lab().admin.listGroupOffsets("billing")).map(({ offset }) => offset))).toEqual(new Set([0]));
  });

  test("check 60: each chart has a sentence for screen readers", async () => {
    const page = await overview();
    await page.getByRole("figure", { name: /records a second are written now, .* are read\./ }).waitFor();
    await visit(page, "#/group?id=billing");
    await page.getByRole("figure", { name: /^The group was up to [\d,]+ records behind in the last hour/ }).waitFor();
    await visit(page, "#/topics/orders");
    const strip = page.getByRole("slider", { name: /Records over time/ });
    await expect.poll(() => strip.getAttribute("aria-valuetext"), patiently).toMatch(/ to .*: up to [\d,]+ records$/);
  });

  test.each([
    ["no-preference", true],
    ["reduce", false],
  ] as const)(
    "check 60: with prefers-reduced-motion: %s, it is %s that something moves",
    async (reducedMotion, isMoving) => {
      const page = await overview(reducedMotion);
      // An animation without a duration only delays something, and moves nothing.
      await page.evaluate(`for (const type of ["animationstart", "transitionrun"])
      addEventListener(type, ({ target }) => {
        const { animationDuration, transitionDuration } = getComputedStyle(target);
        window.hasMoved ||= parseFloat(animationDuration) > 0 || parseFloat(transitionDuration) > 0;
      }, true)`);
      await choose(page, "bill", "billing");
      await page.getByRole("button", { name: "Move offsets…" }).click();
      await page.getByText("--duration").waitFor();
      await page.getByRole("combobox", { name: "To" }).selectOption({ label: "the beginning" });
      await page.getByText("--to earliest").waitFor();
      await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))");
      expect(await page.evaluate("window.hasMoved === true")).toBe(isMoving);
    },
  );
});
