// Tests up to when the file source says that it is complete.
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { fileStreamSource } from "./file-source.ts";

test("the time follows the lines of a growing file, and waits for a file that has replaced it", async () => {
  const folder = mkdtempSync(join(tmpdir(), "file-source-"));
  const now = vi.spyOn(Date, "now");
  onTestFinished(() => {
    now.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, "log");
  writeFileSync(file, "a\nb\n");
  await using source = await startSource(fileStreamSource, { file, topic: "lines", "batch.size": "1" });
  const pollAt = async (nowMs: number) => {
    now.mockReturnValue(nowMs);
    const [record] = await source.task.poll();
    return [record?.value ?? null, source.task.completeUpToMs!()];
  };
  expect(await pollAt(1000)).toEqual(["a", null]);
  expect(await pollAt(2000)).toEqual(["b", null]);
  appendFileSync(file, "c\n");
  renameSync(file, `${file}.1`);
  writeFileSync(file, "d\n");
  expect(await pollAt(3000)).toEqual(["c", 1000]);
  expect(await pollAt(4000)).toEqual([null, 1000]);
  expect(await pollAt(5000)).toEqual(["d", 1000]);
  expect(await pollAt(6000)).toEqual([null, 5000]);
  rmSync(file);
  expect(await pollAt(7000)).toEqual([null, 6000]);
  expect(await pollAt(8000)).toEqual([null, 6000]);
});

test.each([
  ["/dev/null", true],
  ["package.json", false],
])("%s hides its end: %s", async (file, expected) => {
  await using source = await startSource(fileStreamSource, { file, topic: "lines" });
  await source.task.poll();
  expect(source.task.isEndHidden).toBe(expected);
});
