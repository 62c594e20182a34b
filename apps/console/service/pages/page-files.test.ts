// Tests the page's HTML: its beginning is sent before the cluster has answered, and nothing in the answers can become markup.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { FirstAnswers } from "../../contract/index.ts";
import { PageFiles } from "./page-files.ts";

const manifest = Buffer.from('{"script":"main-X.js","styles":["main-X.css"]}');
const files = new PageFiles((name) => (name === "manifest.json" ? manifest : null));

test("the browser gets the script's name at once, and the first answers as text", async () => {
  let resolve: (answers: FirstAnswers | null) => void = () => {};
  const first = new Promise<FirstAnswers | null>((done) => {
    resolve = done;
  });
  const parts = (files.index("n0", first).body as AsyncIterable<string>)[Symbol.asyncIterator]();
  expect((await parts.next()).value).toContain('src="main-X.js"');
  const answers = { session: { principal: "User:</script><img src=x onerror=alert(1)>" }, overview: null };
  resolve(answers as unknown as FirstAnswers);
  const rest = String((await parts.next()).value);
  expect(rest.match(/<(?!\/?(script|body|html)\b)/g)).toBeNull();
  const [, json = ""] = /<script type="application\/json" id="first-answers">(.*?)<\/script>/.exec(rest) ?? [];
  expect(JSON.parse(json)).toEqual(answers);
});

test("the tab's icon is the project's mark", async () => {
  const parts = (files.index("n0", Promise.resolve(null)).body as AsyncIterable<string>)[Symbol.asyncIterator]();
  const [, icon = ""] = /rel="icon" href="data:image\/svg\+xml,([^"]*)"/.exec((await parts.next()).value) ?? [];
  const mark = readFileSync(new URL("../../../../docs/public/mark.svg", import.meta.url), "utf8");
  expect(decodeURIComponent(icon)).toBe(mark.trim());
});
