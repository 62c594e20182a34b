// What the test files of `npm run check -- compat console` share: a lab for each file, time limits, and steps that a person takes on many pages.
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import { stepMsMax } from "../../../support/console/browser.ts";
import { ConsoleLab } from "../../../support/console/lab.ts";
import type { LabOptions } from "../../../support/console/lab-cluster.ts";

export const testMsMax = 600_000;
/** The options of `expect.poll` for something that a page shows sooner or later. */
export const patiently = { timeout: stepMsMax, interval: 250 };

/**
 * Starts a lab before the tests of a `describe`, and lets `fill` prepare it. A test fails if one of its pages reports a fault. Returns a function that returns
 * the lab.
 */
export function labFor(options: LabOptions, fill?: (lab: ConsoleLab) => Promise<unknown>): () => ConsoleLab {
  let lab: ConsoleLab;
  beforeAll(async () => {
    lab = await ConsoleLab.start(options);
    await fill?.(lab);
  }, testMsMax);
  afterEach(async () => expect(await lab.closePages()).toEqual([]), stepMsMax);
  afterAll(() => lab?.[Symbol.asyncDispose](), 2 * stepMsMax);
  return () => lab;
}

/** Goes to another page of the console without loading it again, as a link does. */
export const visit = (page: Page, hash: string): Promise<unknown> =>
  page.evaluate(`location.hash = ${JSON.stringify(hash)}`);

/** Waits until no dialog is open. */
export const closed = (page: Page): Promise<void> => page.locator("dialog").waitFor({ state: "detached" });

const column = (page: Page, number: number): Promise<string[]> =>
  page.locator(`.records tbody tr:not(.thin):not(.space) td:nth-child(${number})`).allInnerTexts();

/** The keys in the list of a topic's records, from the top. */
export const keys = (page: Page): Promise<string[]> => column(page, 4);
export const values = (page: Page): Promise<string[]> => column(page, 5);
