// Compares a screenshot of a page with a stored one. Before that, the page is rid of what differs from run to run: its text is drawn as bars in a font of our
// own, each number, time and id is replaced by one digit, and the lines of charts and the outputs' freshness are hidden.
// What remains is the layout, the colours and the length of each word.
// The stored screenshots have a quarter of the page's width and height, so each takes a few kilobytes.
import { readFileSync, writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { barFont } from "./bar-font.ts";

/** A pixel of the small screenshot differs if one of its colours differs by more than this, of 255. Browsers smooth edges in slightly different ways. */
const colourStepMax = 24;
/** So many pixels of the small screenshot may differ. A missing word of five letters is more. */
export const differingPixelsMax = 12;

const styles = `
  * { font-family: bars !important; font-synthesis: none !important; caret-color: transparent !important; }
  .chart *, figure .high, .spark, .strip svg, .meter i, .flow svg .dots, .station .complete { visibility: hidden !important; }`;

/** What changes from run to run, in the order in which it is replaced: temporary folders, ids, days, ages, and numbers with their units. */
const changing = [
  /\/\S*blumfeld-console-\S+/g,
  /(?<![\w-])(?=[\w-]*[A-Z\d])[\w-]{22,}/g,
  /\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun|yesterday)\b( \d+ [A-Z][a-z]+)?,? ?/g,
  /\b(just )?now\b|^–$/g,
  /\d[\d,.:]*( ?(ms|s|min|h|d|[kKMGT]?B|k|%)(?!\w))?( ago)?/g,
  /0( ?0)+/g,
];

const steady = `async (font) => {
  const bytes = Uint8Array.from(atob(font), (character) => character.charCodeAt(0));
  document.fonts.add(await new FontFace("bars", bytes).load());
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(${JSON.stringify(styles)});
  document.adoptedStyleSheets = [sheet];
  const replace = () => {
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const text = [${changing.join(", ")}].reduce((text, pattern) => text.replace(pattern, "0"), texts.currentNode.data);
      if (text !== texts.currentNode.data) texts.currentNode.data = text;
    }
  };
  new MutationObserver(replace).observe(document.body, { subtree: true, childList: true, characterData: true });
  replace();
}`;

/** Rids the page of what differs from run to run, until it is loaded again. */
export async function makeSteady(page: Page): Promise<void> {
  await page.evaluate(`(${steady})("${barFont().toString("base64")}")`);
}

/**
 * Runs in an empty page. Shrinks a screenshot, and counts the pixels in which it differs from the stored one. It also returns the small screenshot as lossless
 * WebP, with 16 levels of each colour, so that its file is small.
 */
const compare = `async (screenshot, stored) => {
  const pixelsOf = async (base64) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))]));
    const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
    context.drawImage(image, 0, 0);
    return context.getImageData(0, 0, image.width, image.height);
  };
  const large = await pixelsOf(screenshot);
  const small = new ImageData(large.width >> 2, large.height >> 2);
  for (let at = 0; at < small.data.length; at++) {
    const corner = 4 * (4 * Math.floor((at >> 2) / small.width) * large.width + 4 * ((at >> 2) % small.width)) + (at & 3);
    let sum = 0;
    for (let pixel = 0; pixel < 16; pixel++) sum += large.data[corner + 4 * ((pixel >> 2) * large.width + (pixel & 3))];
    small.data[at] = sum / 16;
  }
  const old = stored === null ? null : (await pixelsOf(stored)).data;
  let differing = 0;
  for (let at = 0; at < small.data.length; at += 4)
    if (old?.length !== small.data.length || [0, 1, 2].some((colour) => Math.abs(small.data[at + colour] - old[at + colour]) > ${colourStepMax})) differing++;
  for (let at = 0; at < small.data.length; at++) small.data[at] = Math.round(small.data[at] / 17) * 17;
  const canvas = new OffscreenCanvas(small.width, small.height);
  canvas.getContext("2d").putImageData(small, 0, 0);
  const webp = new Uint8Array(await (await canvas.convertToBlob({ type: "image/webp", quality: 1 })).arrayBuffer());
  return { differing, webp: btoa(String.fromCharCode(...webp)) };
}`;

export class Screenshots {
  /** The console's content security policy does not allow the comparison, so it runs on this empty page. */
  readonly #empty: Page;

  constructor(empty: Page) {
    this.#empty = empty;
  }

  async store(page: Page, file: string): Promise<void> {
    writeFileSync(file, (await this.#compare(page, null)).webp, "base64");
  }

  /** The number of pixels in which the page differs from the screenshot in the file. */
  async differingPixels(page: Page, file: string): Promise<number> {
    return (await this.#compare(page, readFileSync(file, "base64"))).differing;
  }

  async #compare(page: Page, stored: string | null): Promise<{ differing: number; webp: string }> {
    const screenshot = (await page.screenshot({ caret: "initial" })).toString("base64");
    return this.#empty.evaluate(`(${compare})("${screenshot}", ${JSON.stringify(stored)})`);
  }
}
