// Tests the folder that the services have beside the broker's data.
import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { openServicesFolder } from "./services-folder.ts";

test("a new cluster in the same data directory does not get the old one's jobs, and the user is told once", () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-services-folder-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const data = join(root, "data");
  mkdirSync(data);
  const old = openServicesFolder(data, "old");
  expect(old).toEqual({ path: join(root, "data-services", "old"), warnings: [] });
  if (process.platform !== "win32") expect(statSync(old.path).mode & 0o077).toBe(0);
  mkdirSync(join(old.path, "sql", "0".repeat(32)), { recursive: true });
  expect(openServicesFolder(data, "new").warnings).toEqual([expect.stringContaining(old.path)]);
  expect(openServicesFolder(data, "new").warnings).toEqual([]);
});
