// Gives a test a user's project: a folder outside the clone in which npm has installed the packed tarballs. Packing and
// installing happen once for each state of the sources, also across processes; each test gets a copy of the result.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cachedInClone, projectDir } from "../commands/compat/runner/cache.ts";
import { mustRun } from "../commands/compat/runner/process.ts";
import { briefRunFlags } from "./brief-runs.ts";

/** The folder of an installed project that holds the tarballs, to which its package.json refers. */
export const tarballsFolder = ".tarballs";

/** A time limit for the hook or test that calls `installedProject`, which may have to pack and install first. */
export const installMsMax = 900_000;

/**
 * Returns a new project that has nothing but the installed packages. The caller removes the folder. Files below
 * node_modules are hard links into the cache, so they may be deleted or replaced but not written to.
 */
export async function installedProject(): Promise<string> {
  return copyOf(await installation(sourcesHash()));
}

/**
 * Like `installedProject`, with what a developer installs beside the packages: TypeScript, tsx, Vitest, the libraries
 * that the manual and the examples import, and @blumfeld/kafkajs under the name `kafkajs`.
 */
export async function developerProject(): Promise<string> {
  return copyOf(await developerInstallation());
}

/** Packs and installs all that the projects are copied from. Returns its folder in the cache. */
export async function developerInstallation(): Promise<string> {
  const hash = sourcesHash();
  const base = await installation(hash);
  return cachedInClone("installed-packages-and-tools", hash, async (folder) => {
    copyTree(base, folder);
    const kafkajs = readdirSync(join(folder, tarballsFolder)).find((name) => name.startsWith("blumfeld-kafkajs-"));
    const others = [...developerTools.map(withLockedVersion), "@opentelemetry/api@1.9.0"];
    await npmInstall(folder, [`kafkajs@file:${tarballsFolder}/${kafkajs}`, ...others]);
  });
}

const developerTools = [
  ...["typescript", "tsx", "vitest", "@types/node", "libsql", "pg", "@types/pg", "@aws-sdk/client-s3", "hyparquet"],
  ...["@nestjs/common", "@nestjs/core", "@nestjs/microservices", "reflect-metadata", "rxjs"],
];

function withLockedVersion(name: string): string {
  const { packages } = JSON.parse(readFileSync(join(projectDir, "package-lock.json"), "utf8"));
  return `${name}@${packages[`node_modules/${name}`].version}`;
}

function installation(hash: string): Promise<string> {
  return cachedInClone("installed-packages", hash, async (folder) => {
    const packed = join(folder, tarballsFolder);
    const pack = [...briefRunFlags, "--import", "tsx", "tools/package/main.ts", packed];
    await mustRun(process.execPath, pack, { cwd: projectDir });
    for (const name of readdirSync(packed)) if (!name.endsWith(".tgz")) rmSync(join(packed, name), { recursive: true });
    writeFileSync(join(folder, "package.json"), '{ "name": "user", "private": true, "type": "module" }\n');
    await npmInstall(
      folder,
      readdirSync(packed).map((name) => `./${tarballsFolder}/${name}`),
    );
  });
}

/** `--prefix` keeps npm from taking the folder for a part of the clone's workspaces, below which the cache lies. */
export async function npmInstall(folder: string, packages: readonly string[]): Promise<void> {
  const flags = ["--prefix", folder, "--prefer-offline", "--no-audit", "--no-fund"];
  await mustRun("npm", ["install", ...flags, ...packages], { cwd: folder });
}

const sources = [
  ...["core", "host", "broker", "client", "platform", "apps", "tools/build", "tools/package"],
  ...["LICENSE", "NOTICE", "package.json", "package-lock.json", "tsconfig.json"],
  "testing/support/installed-packages.ts",
];

/** A hash of the Node.js version and of every file that goes into the tarballs, committed or not. */
function sourcesHash(): string {
  const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ...sources];
  const paths = execFileSync("git", list, { cwd: projectDir, encoding: "utf8", maxBuffer: 1 << 26 }).split("\0");
  const hash = createHash("sha256").update(process.version);
  for (const path of paths.sort()) {
    if (path === "" || /\.(test|golden|sim|fuzz|bench)\.ts$/.test(path) || !existsSync(join(projectDir, path)))
      continue;
    hash.update(`${path}\0`).update(readFileSync(join(projectDir, path)));
  }
  return hash.digest("hex");
}

function copyOf(installed: string): string {
  const project = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-project-")));
  copyTree(installed, project);
  return project;
}

/** The files that npm writes in place are copied. The others are linked where the file system allows it. */
function copyTree(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const source = join(from, entry.name);
    const target = join(to, entry.name);
    if (entry.name === ".complete") continue;
    if (entry.isDirectory()) copyTree(source, target);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(source), target);
    else if (/^\.?package(-lock)?\.json$/.test(entry.name)) copyFileSync(source, target);
    else linkOrCopy(source, target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    // The temporary folder is on another file system than the cache, or on one without hard links.
    copyFileSync(source, target);
  }
}
