// Tests our tarballs by what the system's tar unpacks.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeFiles } from "./declarations.ts";
import { writeTarball } from "./tarball.ts";

async function unpacked(files: Readonly<Record<string, string>>): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-tarball-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFiles(join(folder, "source"), new Map(Object.entries(files)));
  await writeTarball(join(folder, "source"), join(folder, "one.tgz"));
  execFileSync("tar", ["-xzf", "one.tgz"], { cwd: folder });
  return join(folder, "package");
}

test("files of any length arrive under their names, and only commands are executable", async () => {
  const files = { empty: "", "bin/run": "a".repeat(512), [`types/deep/${"n".repeat(100)}`]: "é".repeat(257) };
  const folder = await unpacked(files);
  for (const [path, text] of Object.entries(files)) expect(readFileSync(join(folder, path), "utf8")).toBe(text);
  expect(["empty", "bin/run"].map((path) => statSync(join(folder, path)).mode & 0o100)).toEqual([0, 0o100]);
});

test("a name that does not fit is refused", async () => {
  await expect(unpacked({ ["n".repeat(101)]: "" })).rejects.toThrow("tar allows 100 bytes for a name");
});
