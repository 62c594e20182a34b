// Tests a job that continues after its project's folder was moved.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordedFolderVariable, recordFolderPath } from "@blumfeld/host/disk";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileSink, type FileWriting } from "./file-sink.ts";
import type { FileTable } from "./file-table.ts";

const sinkAt = (path: string) => new FileSink({ path } as FileTable, {} as FileWriting, "part", () => 0);

test("a restarted sink names its former folder instead of creating it again, but takes a new path", async () => {
  const root = mkdtempSync(join(tmpdir(), "sql-moved-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const path = join(root, "old", "out");
  const sink = sinkAt(path);
  await sink.open(null);
  const prepared = await sink.prepare();
  await sinkAt(path).open(prepared);
  renameSync(join(root, "old"), join(root, "new"));
  await expect(sinkAt(path).open(prepared)).rejects.toThrow(`${path} no longer exists`);
  expect(existsSync(path)).toBe(false);
  await sinkAt(join(root, "other", "out")).open(prepared);
});

test("a new sink creates any folder but the project's former one", async () => {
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
  const path = join(root, "old", "out");
  await expect(sinkAt(path).open(null)).rejects.toThrow(`${path} no longer exists`);
  await sinkAt(join(root, "ol", "out")).open(null);
});
