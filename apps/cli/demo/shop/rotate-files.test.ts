import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { rotateFiles } from "./rotate-files.ts";

test("a full input is renamed, and full outputs are emptied", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const afterRotation = (bytesMax: number) => {
    rotateFiles(folder, bytesMax);
    return readdirSync(folder)
      .sort()
      .map((name) => `${name}=${readFileSync(join(folder, name))}`);
  };
  expect(afterRotation(1)).toEqual([]);
  for (const name of ["archive", "payments", "revenue"]) writeFileSync(join(folder, `${name}.jsonl`), "{}");
  expect(afterRotation(3)).toEqual(["archive.jsonl={}", "payments.jsonl={}", "revenue.jsonl={}"]);
  expect(afterRotation(2)).toEqual(["archive.jsonl=", "payments.jsonl.1={}", "revenue.jsonl="]);
});
