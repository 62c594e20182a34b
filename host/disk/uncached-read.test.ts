import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FileDisk } from "./index.ts";

test("an uncached read returns the open file's bytes at any position, also when another file has its name", async () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-uncached-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const content = Buffer.alloc(1_200_001, "0123456789abc");
  const file = new FileDisk().open(join(root, "file"), "create");
  file.write([content], 0);
  const check = async (position: number, length: number): Promise<void> => {
    const target = Buffer.alloc(length);
    const count = await file.readUncached!(target, position);
    expect(target.subarray(0, count).equals(content.subarray(position, position + length))).toBe(true);
  };
  await check(4095, 2);
  await check(7, 1_300_000);
  await check(1_200_005, 9);
  // On Windows, a deleted file may keep its name while it is open.
  renameSync(file.path, join(root, "former"));
  await check(1, 9);
  writeFileSync(file.path, "another file");
  await check(1, 9);
  file.close();
});
