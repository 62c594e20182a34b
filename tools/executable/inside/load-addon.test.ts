// Tests which file each system loads an addon from, and what stays on the disk.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { loadAddon } from "./load-addon.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-addon-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const inspect = (path: string) => ({ path, text: readFileSync(path, "utf8"), inode: statSync(path).ino });
const load = (platform: string, text: string, index = 0, open = inspect) =>
  loadAddon({ index, bytes: Buffer.from(text) }, { platform, folder, open }) as ReturnType<typeof inspect>;

test.each(["linux", "darwin"])("on %s, each addon has a path of its own, and no file stays", (platform) => {
  const first = load(platform, "first");
  const second = load(platform, "second", 1);
  expect([first.text, second.text]).toEqual(["first", "second"]);
  expect(first.path).not.toBe(second.path);
  expect(() => load(platform, "third", 2, () => expect.fail("no library"))).toThrow("no library");
  expect(readdirSync(folder)).toEqual([]);
});

test("a Linux without /proc loads a temporary file", () => {
  const open = (path: string) => (path.startsWith("/proc/") ? expect.fail("no /proc") : inspect(path));
  expect(dirname(load("linux", "first", 0, open).path)).toBe(folder);
});

test("Windows writes each addon once, and again if its file is damaged", () => {
  const first = load("win32", "first");
  expect(dirname(first.path)).toBe(join(folder, "blumfeld", "addons"));
  expect(load("win32", "second").text).toBe("second");
  expect(load("win32", "first")).toEqual(first);
  writeFileSync(first.path, "fir");
  expect(load("win32", "first").text).toBe("first");
  expect(readdirSync(dirname(first.path))).toHaveLength(2);
});

test("Windows reports a file that it cannot replace, and leaves no draft", () => {
  const { path } = load("win32", "first");
  rmSync(path);
  mkdirSync(path);
  expect(() => load("win32", "first")).toThrow(/EISDIR|EPERM/);
  expect(readdirSync(dirname(path))).toEqual([basename(path)]);
});
