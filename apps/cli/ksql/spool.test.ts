import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileRulesOf } from "@blumfeld/host/system";
import { processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test } from "vitest";
import { Spool } from "./spool.ts";

test("a spool file is private, and begins empty each time", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-spool-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "statements");
  for (const text of ["first", "second"]) new Spool(processIo, path).write(text);
  expect(readFileSync(path, "utf8")).toBe("second");
  if (fileRulesOf().hasModes) expect(statSync(path).mode & 0o777).toBe(0o600);
});
