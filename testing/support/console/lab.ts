// What tests of the console's page need: a cluster, the console for this cluster, and a browser.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Browser, BrowserContextOptions } from "playwright-core";
import { buildConsole } from "../../../tools/build/console.mjs";
import { type OpenedPage, openPage, startBrowser } from "./browser.ts";
import { LabCluster, type LabOptions, startParts } from "./lab-cluster.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));

/** Builds the page if its source has changed since the last time. */
export async function buildPage(): Promise<void> {
  const changedMs = (file: string): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const source = join(root, "apps/console/page");
  const files = readdirSync(source, { recursive: true }).map((name) => join(source, String(name)));
  if (Math.max(...files.map(changedMs)) > changedMs(join(root, "dist/console/manifest.json"))) await buildConsole(root);
}

export class ConsoleLab extends LabCluster {
  readonly browser: Browser;
  readonly #pages: OpenedPage[] = [];

  private constructor(parts: Awaited<ReturnType<typeof startParts>>, browser: Browser) {
    super(parts);
    this.browser = browser;
  }

  static override async start(options: LabOptions = {}): Promise<ConsoleLab> {
    await buildPage();
    return new ConsoleLab(await startParts(options), await startBrowser());
  }

  /** Opens a page of the console in a new browser profile. `hash`: the page's address, which begins with `#`. */
  async open(hash = "#/", options: BrowserContextOptions = {}): Promise<OpenedPage> {
    const opened = await openPage(this.browser, this.url, options);
    this.#pages.push(opened);
    await opened.page.goto(`${this.url}/${hash}`);
    return opened;
  }

  /** Closes all pages, and returns what they have reported as wrong. */
  async closePages(): Promise<string[]> {
    const pages = this.#pages.splice(0);
    await Promise.all(pages.map((opened) => opened.close()));
    return pages.flatMap((opened) => opened.faults);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.browser.close();
    await super[Symbol.asyncDispose]();
  }
}
