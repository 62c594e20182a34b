// Tests how large the packages are in a user's project, with all that npm installs for them.
import { lstatSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  installedProject,
  installMsMax,
  npmInstall,
  tarballsFolder,
} from "@blumfeld/testing/support/installed-packages.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { version } from "./packages.ts";

let project: string;
beforeAll(async () => {
  project = await installedProject();
}, installMsMax);
afterAll(() => rmSync(project, { recursive: true, force: true }));

const blockBytes = 4096;

/** What `du` shows on ext4, computed so that it does not depend on the file system: whole blocks, and one for a folder. */
function bytesOf(path: string): number {
  const stats = lstatSync(path);
  if (!stats.isDirectory()) return Math.ceil(stats.size / blockBytes) * blockBytes;
  return readdirSync(path).reduce((sum, name) => sum + bytesOf(join(path, name)), blockBytes);
}

const megabytesIn = (folder: string): number => bytesOf(join(folder, "node_modules")) / 1e6;

test("all packages together take at most 100 MB on disk", () => {
  expect(megabytesIn(project)).toBeLessThanOrEqual(100);
});

test.each([
  ["blumfeld", 45],
  ["blumfeld-client", 8],
])("%s alone takes at most %i MB on disk", { timeout: installMsMax }, async (name, megabytesMax) => {
  const alone = mkdtempSync(join(tmpdir(), "blumfeld-size-"));
  onTestFinished(() => rmSync(alone, { recursive: true, force: true }));
  writeFileSync(join(alone, "package.json"), '{ "name": "user", "private": true }\n');
  await npmInstall(alone, [join(project, tarballsFolder, `${name}-${version}.tgz`)]);
  expect(megabytesIn(alone)).toBeLessThanOrEqual(megabytesMax);
});
