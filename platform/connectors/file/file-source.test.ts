// Tests up to when the file source says that it is complete.
import { appendFileSync, mkdirSync, mkdtempSync, promises, renameSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordedFolderVariable, recordFolderPath } from "@blumfeld/host/disk";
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
  renameSync(file, `${file}.2`);
  rmSync(`${file}.2`);
  expect(await pollAt(7000)).toEqual([null, 6000]);
  expect(await pollAt(8000)).toEqual([null, 6000]);
});

test.for<[string, boolean]>([
  ["/dev/null", true],
  ["package.json", false],
])("%s hides its end: %s", async ([file, expected], { skip }) => {
  skip(process.platform === "win32" && file === "/dev/null");
  await using source = await startSource(fileStreamSource, { file, topic: "lines" });
  await source.task.poll();
  expect(source.task.isEndHidden).toBe(expected);
});

test("standard input is refused on a system that has no file for it", async () => {
  const stat = vi.spyOn(promises, "stat").mockRejectedValue({ code: "ENOENT" });
  syncBuiltinESMExports();
  onTestFinished(() => {
    stat.mockRestore();
    syncBuiltinESMExports();
  });
  await using source = await startSource(fileStreamSource, { topic: "lines" });
  await expect(source.task.poll()).rejects.toThrow("standard input cannot be read");
});

test("a missing file is awaited, unless its folder was moved", async () => {
  const root = mkdtempSync(join(tmpdir(), "moved-project-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  mkdirSync(join(root, "old", "data"), { recursive: true });
  recordFolderPath(join(root, "old", "data"));
  renameSync(join(root, "old"), join(root, "new"));
  recordFolderPath(join(root, "new", "data"));
  vi.stubEnv(recordedFolderVariable, join(root, "new", "data"));
  const poll = async (file: string, position: number) => {
    const stored = [{ partition: { filename: file }, offset: { position } }];
    await using source = await startSource(fileStreamSource, { file, topic: "lines" }, stored);
    return await source.task.poll();
  };
  const former = join(root, "old", "log");
  const other = join(root, "other", "log");
  await expect(poll(former, 0)).rejects.toThrow(former);
  await expect(poll(other, 2)).rejects.toThrow(other);
  expect(await Promise.all([poll(other, 0), poll(join(root, "log"), 2)])).toEqual([[], []]);
});
