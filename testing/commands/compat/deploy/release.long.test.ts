// Makes a release in a clone of the last commit, and checks its files.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { projectDir } from "../runner/cache.ts";
import { mustRun } from "../runner/process.ts";

test("a release has one version everywhere, notes and checksums", { timeout: 1_800_000 }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), "blumfeld-release-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const shell = (script: string): Promise<string> =>
    mustRun("sh", ["-ec", script, projectDir], { cwd, deadlineMs: 1_500_000 });
  await shell('git clone -q "$0" .; cp -al "$0/node_modules" . || cp -an "$0/node_modules" .');
  await expect(shell("npm run -s release -- 0.0.1")).rejects.toThrow("is not above the current version");
  await shell("npm run -s release -- 99.1.0");
  await expect(shell("npm run -s release")).rejects.toThrow("the working tree has changes");
  const printed = await shell(
    "git add -A; git -c user.name=test -c user.email=test@localhost commit -qm Release; npm run -s release",
  );
  expect(printed).toContain("Do not distribute them until");
  const folder = join(cwd, "dist/release/99.1.0");
  expect(readdirSync(folder).filter((name) => !name.includes("99.1.0"))).toEqual(["NOTES.md", "SHA256SUMS"]);
  expect(readFileSync(join(folder, "NOTES.md"), "utf8")).toMatch(/^## 99\.1\.0\n/);
  const executable = `blum-99.1.0-${process.platform}-${process.arch}`;
  const checked = await shell(`cd dist/release/99.1.0; sha256sum -c SHA256SUMS
    tar -xzf ${executable}.tar.gz; ${executable}/blum --version
    tar -xzOf blumfeld-99.1.0.tgz package/package.json; helm template a blumfeld-chart-99.1.0.tar.gz | grep image:`);
  for (const text of ["NOTES.md: OK", "\n99.1.0\n", '"version": "99.1.0"', "blumfeld:99.1.0"])
    expect(checked).toContain(text);
});
