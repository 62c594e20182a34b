import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { waitFindings, waitRules } from "./waits.ts";

const findingsIn = (text: string, path = "platform/sql/new.ts") => waitFindings({ path, text });

test.each([
  ["const response = await fetch(url);", "callHttp"],
  ["const send = options.fetch ?? globalThis.fetch;", "callHttp"],
  ['import { Agent, request } from "node:https";', "callHttp"],
  ["const delayMs = Math.min(firstMs * 2 ** attempt, maxMs);", "backoffMs"],
  ["waitMs = Math.min(waitMs * 2, maxMs);", "backoffMs"],
  ["await new Promise((wake) => setTimeout(wake, 5));", "sleep"],
  ["await new Promise<void>((resolve) => {\n  this.timers.after(0, resolve);\n});", "sleep"],
  ['import { setTimeout } from "node:timers/promises";', "sleep"],
  ["this.#last = this.#last.then(work);", "OneAtATime"],
  ["last = (last ?? Promise.resolve()).then(work);", "OneAtATime"],
  ["const done = last.then(work);\nlast = done.catch(() => {});", "OneAtATime"],
  ['setFlagsFromString("--no-opt");', "decision record"],
  ["const { fd } = socket._handle;", "decision record"],
])("%s is refused in the product, but not in a test or a comment", (text, advice) => {
  expect(findingsIn(`// First line.\n${text}`)).toMatchObject([{ line: 2, message: expect.stringContaining(advice) }]);
  expect(findingsIn(text, "platform/sql/new.test.ts")).toEqual([]);
  expect(findingsIn(text.replace(/^/gm, "// "))).toEqual([]);
});

test("methods named fetch and other powers of two are accepted", () => {
  expect(findingsIn("return await store.fetch(key);\nconst limit = size * 2 ** bits;\nawait fetch();")).toEqual([]);
});

test("every exception names a path that exists", () => {
  const paths = waitRules.flatMap(({ exceptions }) => Object.keys(exceptions));
  expect(paths.filter((path) => !existsSync(new URL(`../../${path}`, import.meta.url)))).toEqual([]);
});
