import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fileRulesOf } from "../system/file-rules.ts";
import { createSecretFile, readSecretFile, replaceSecretFile } from "./secret-file.ts";

test.each([
  [createSecretFile, "first"],
  [replaceSecretFile, "second"],
])("a secret file is private, and only a replacement changes it (%#)", (write, text) => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-secret-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "key");
  write(path, "first");
  write(path, "second");
  expect([readSecretFile(path), readdirSync(folder)]).toEqual([text, ["key"]]);
  if (fileRulesOf().hasModes) expect(statSync(path).mode & 0o777).toBe(0o600);
});
