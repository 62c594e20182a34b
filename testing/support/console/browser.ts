// A browser for tests of the console's page: Debian's Chromium, or another one on the PATH, with an empty profile. Every fault that a page reports is
// kept: errors of scripts, refusals of the content security policy, requests to other hosts.
import { accessSync, constants, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { type Browser, type BrowserContextOptions, type CDPSession, chromium, type Page } from "playwright-core";
import { installFromDebian } from "../../commands/compat/runner/debian.ts";

/** How long a test waits for one thing on a page. It is long, so that a busy machine fails no test. */
export const stepMsMax = 60_000;
const names = ["chromium", "chromium-browser", "google-chrome"];

/** The path of a browser, or null where there is none. */
function findBrowser(): string | null {
  for (const folder of (process.env.PATH ?? "").split(delimiter)) {
    for (const name of names) {
      const path = join(folder, name);
      try {
        accessSync(path, constants.X_OK);
        return path;
      } catch {
        // There is no such program in this folder, so try the next one.
      }
    }
  }
  return null;
}

/** Returns the path of a browser. Installs Debian's Chromium if the PATH has none. */
export async function requireBrowser(): Promise<string> {
  if (findBrowser() === null) await installFromDebian(["chromium"]);
  const path = findBrowser();
  if (path === null) throw new Error(`no browser on the PATH (${names.join(", ")})`);
  return path;
}

export async function startBrowser(): Promise<Browser> {
  const executablePath = await requireBrowser();
  const quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"];
  return chromium.launch({ executablePath, args: ["--headless", "--disable-gpu", "--disable-quic", ...quiet] });
}

export interface OpenedPage {
  readonly page: Page;
  /** What the page has reported as wrong so far. */
  readonly faults: string[];
  close(): Promise<void>;
}

/** Opens a page in a browser with a new profile. `url`: the console's address. If the page sends a request to another host, that counts as a fault. */
export async function openPage(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<OpenedPage> {
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    reducedMotion: "reduce",
    timezoneId: "Europe/Vienna",
    ...options,
  });
  context.setDefaultTimeout(stepMsMax);
  const page = await context.newPage();
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(`error: ${error.message}`));
  page.on("console", (message) => {
    if (message.type() === "error") faults.push(`console: ${message.text()}`);
  });
  const { host } = new URL(url);
  page.on("request", (request) => {
    const asked = new URL(request.url());
    if (asked.protocol.startsWith("http") && asked.host !== host) faults.push(`request to ${asked.host}`);
  });
  return { page, faults, close: () => context.close() };
}

const toWebP = `async (png) => {
  const image = await createImageBitmap(await (await fetch(png)).blob());
  const canvas = new OffscreenCanvas(image.width, image.height);
  canvas.getContext("2d").drawImage(image, 0, 0);
  const reader = new FileReader();
  reader.readAsDataURL(await canvas.convertToBlob({ type: "image/webp", quality: 0.9 }));
  await new Promise((resolve) => { reader.onload = resolve; });
  return reader.result;
}`;

/** A picture of what the page shows, as WebP. That takes about half the space of Playwright's own pictures. */
export async function pictureOf(page: Page): Promise<Buffer> {
  const png = `data:image/png;base64,${(await page.screenshot()).toString("base64")}`;
  // The console's content security policy does not allow this script, so it runs on an empty page.
  const empty = await page.context().newPage();
  const webp = (await empty.evaluate(`(${toWebP})(${JSON.stringify(png)})`)) as string;
  await empty.close();
  return Buffer.from(webp.slice(webp.indexOf(",") + 1), "base64");
}

const axeSource = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const rules = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];
/** A session keeps its isolated world as long as the document stays, so axe-core is loaded and compiled only once. */
const sessions = new WeakMap<Page, CDPSession>();

/**
 * Runs axe-core on the page as it is now, and returns what it finds. The script runs in an isolated world, so that the page's content security policy stays as
 * strict as it is for users.
 */
export async function accessibilityFindings(page: Page): Promise<string[]> {
  const session = sessions.get(page) ?? (await page.context().newCDPSession(page));
  sessions.set(page, session);
  const { frameTree } = await session.send("Page.getFrameTree");
  const world = { frameId: frameTree.frame.id, worldName: "axe" };
  const { executionContextId: contextId } = await session.send("Page.createIsolatedWorld", world);
  const { result } = await session.send("Runtime.evaluate", { expression: "typeof globalThis.axe?.run", contextId });
  if (result.value !== "function") await session.send("Runtime.evaluate", { expression: axeSource, contextId });
  // Every rule still runs on every element. With `resultTypes`, axe-core makes no selectors for those that pass.
  const options = { runOnly: rules, resultTypes: ["violations"] };
  const expression = `axe.run(document, ${JSON.stringify(options)}).then(({ violations }) =>
    violations.flatMap(({ id, nodes }) => nodes.map((node) => id + ": " + node.target.join(" ") + ": " + node.failureSummary)))`;
  const answer = await session.send("Runtime.evaluate", {
    expression,
    contextId,
    awaitPromise: true,
    returnByValue: true,
  });
  return answer.result.value as string[];
}
