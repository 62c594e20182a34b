// The indexes on disk outlast their tasks, belong to one task at a time, and go when they are suspect or unused.
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { openIndexStore } from "./index-store.ts";

const key = Buffer.from("key");
let folder: string;
const pathOf = (name: string): string => join(folder, readdirSync(folder)[0]!, `${name}0`);

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "index-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Opens the index, leaves the key in it, and returns whether it was there before. */
async function hadKey(name: string, isTrusted = true): Promise<boolean> {
  const { close, store } = openIndexStore(folder, name);
  const isThere = store.get(key) !== null;
  store.put(key, Buffer.of(1));
  store.commit();
  await close(isTrusted);
  return isThere;
}

test("an index is there after a restart, unless its task has failed", async () => {
  expect([await hadKey("a"), await hadKey("a", false), await hadKey("a")]).toEqual([false, true, false]);
});

test("a task gets another folder while a replaced one has the first, which stays however old it is", async () => {
  await hadKey("a");
  const replaced = openIndexStore(folder, "a");
  utimesSync(pathOf("a"), 0, 0);
  expect(await hadKey("a")).toBe(false);
  await replaced.close(true);
  expect(existsSync(pathOf("a"))).toBe(true);
});

test("a damaged index begins empty", async () => {
  await hadKey("a");
  for (const file of readdirSync(pathOf("a")).map((name) => join(pathOf("a"), name)))
    writeFileSync(file, Buffer.alloc(statSync(file).size, "x"));
  expect(await hadKey("a")).toBe(false);
});

test("an index that nobody has used for long is removed when another is opened", async () => {
  for (const name of ["old", "recent"]) await hadKey(name);
  utimesSync(pathOf("old"), 0, 0);
  await hadKey("a");
  expect(["old", "recent"].map((name) => existsSync(pathOf(name)))).toEqual([false, true]);
});
