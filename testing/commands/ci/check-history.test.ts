import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { CheckHistory } from "./check-history.ts";

test("another clone sees when a check last ran and where it last passed, and an empty file counts as no run", () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-history-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, "cache", "checks");
  new CheckHistory("first", folder, () => 10).record("a/b.ts", true);
  new CheckHistory("second", folder, () => 20).record("a/b.ts", false);
  const history = new CheckHistory("third", folder);
  expect(history.lastRunOf("a/b.ts")).toEqual({ endedMs: 20, passedCommit: "first" });
  expect(history.lastRunOf("other")).toEqual({ endedMs: 0, passedCommit: null });
  writeFileSync(join(folder, readdirSync(folder)[0]!), "");
  expect(history.lastRunOf("a/b.ts").endedMs).toBe(0);
});
