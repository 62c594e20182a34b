// Makes executables with Node.js's single executable applications: the program and the machine's addons are injected
// into a copy of Node.js (docs/decisions/0114).
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, sep } from "node:path";
import { inject } from "postject";
import { section } from "../build/third-party.mjs";
import { type AddonMachine, addonBinary, addonsFor, packagesInside } from "./addons.ts";
import type { PackageList } from "./inside/installed.ts";
import { fetchNode, releaseNodeVersion } from "./node-builds.ts";
import { bundleProgram, type Program } from "./program.ts";
import { canSignForMacos, signerMissing, signForMacos, withoutAuthenticode } from "./signatures.ts";
import { isSameMachine, licensesFile, machineOf, type Target, targetOf } from "./targets.ts";

/** The Node.js whose copy an executable is. */
export interface Runtime {
  readonly machine: AddonMachine;
  readonly version: string;
  readonly path: string;
  /** The same version for this machine. It writes the blob, whose format differs between versions. */
  readonly localPath: string;
}

export interface Executable {
  readonly file: string;
  readonly runtime: Runtime;
}

/** Node.js searches its binary for this text to see whether an application was injected. */
const sentinelFuse = "NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2";
const brokerRunMsMax = 60_000;

export function runningRuntime(): Runtime {
  const { arch, execPath, platform, report, versions } = process;
  const { header } = report.getReport() as { header: { glibcVersionRuntime?: string } };
  const isMusl = platform === "linux" && header.glibcVersionRuntime === undefined;
  return { machine: { platform, arch, isMusl }, version: versions.node, path: execPath, localPath: execPath };
}

export function pinnedRuntime(target: Target): Runtime {
  const machine = machineOf(target);
  if (machine.platform === "darwin" && !canSignForMacos()) throw new Error(signerMissing);
  return { machine, version: releaseNodeVersion, path: fetchNode(target), localPath: fetchNode(targetOf(process)) };
}

/** Writes each executable, and the file with its licences. */
export async function buildExecutables(root: string, executables: readonly Executable[]): Promise<void> {
  const work = fs.mkdtempSync(join(tmpdir(), "blumfeld-executable-"));
  try {
    const program = await bundleProgram(root, work);
    for (const { file, runtime } of executables) {
      // A build that fails must not leave a plain or unsigned Node.js under the executable's name.
      const draft = join(work, "blum");
      await writeExecutable(draft, runtime, blobOf(root, program, runtime, work));
      fs.mkdirSync(dirname(file), { recursive: true });
      // macOS remembers a file's signature, and kills a program that was overwritten in place.
      fs.rmSync(file, { force: true });
      fs.copyFileSync(draft, file);
      fs.chmodSync(file, 0o755);
      const heading = `Node.js ${runtime.version} (MIT, and the licences of its parts)`;
      fs.writeFileSync(licensesFile(file), program.licenses + section(heading, nodeLicense(runtime)));
    }
  } finally {
    fs.rmSync(work, { recursive: true, force: true });
  }
}

function blobOf(
  root: string,
  { folder, serverFolder }: Program,
  { localPath, machine }: Runtime,
  work: string,
): Buffer {
  const addons = addonsFor(root, machine);
  const list: PackageList = { bundles: packagesInside, addons: addons.map(({ name, version }) => ({ name, version })) };
  fs.writeFileSync(join(folder, "packages.json"), JSON.stringify(list));
  const files = fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => fs.statSync(join(folder, path)).isFile());
  const assets = Object.fromEntries([
    ...files.sort().map((path) => [path.replaceAll(sep, "/"), path]),
    ...addons.map((addon) => [`packages/${addon.name}.node`, addonBinary(root, addon, machine)]),
    // V8 accepts only code that the same build of Node.js has compiled.
    ...(isSameMachine(machine, process) ? compiledServer(root, serverFolder, localPath) : []),
  ]);
  const output = join(work, "blum.blob");
  const configuration = join(work, "configuration.json");
  const options = { main: "entry.cjs", output, disableExperimentalSEAWarning: true, assets };
  fs.writeFileSync(configuration, JSON.stringify(options));
  execFileSync(localPath, ["--experimental-sea-config", configuration], { cwd: folder, stdio: "pipe" });
  return fs.readFileSync(output);
}

/** Runs the broker once. Returns its bundle and its compiled code as assets, by their names. */
function compiledServer(root: string, folder: string, node: string): [name: string, path: string][] {
  const env = { ...process.env, NODE_OPTIONS: "", NODE_PATH: join(root, "node_modules") };
  const args = ["store-compiled.cjs", join(folder, "server.cjs")];
  try {
    execFileSync(node, args, { cwd: folder, env, stdio: "pipe", timeout: brokerRunMsMax });
  } catch (error) {
    // A build may run where no broker can start, for example without a network.
    process.stderr.write(`Compiled code was not stored, so blum takes longer to start: ${error}\n`);
    return [];
  }
  const names = fs.readdirSync(folder).filter((name) => name.startsWith("server.cjs"));
  return names.map((name) => [name, join(folder, name)]);
}

async function writeExecutable(file: string, { machine, path }: Runtime, blob: Buffer): Promise<void> {
  const node = fs.readFileSync(path);
  fs.writeFileSync(file, machine.platform === "win32" ? withoutAuthenticode(node) : node);
  await inject(file, "NODE_SEA_BLOB", blob, { sentinelFuse, machoSegmentName: "NODE_SEA" });
  if (machine.platform === "darwin") signForMacos(file);
}

/** The licence is the same for all machines. The npm packages for Windows lack it. */
function nodeLicense({ localPath, path, version }: Runtime): string {
  const places = [path, localPath].flatMap((node) =>
    ["LICENSE", "../LICENSE", "../share/doc/nodejs/copyright"].map((name) =>
      join(dirname(fs.realpathSync(node)), name),
    ),
  );
  const found = places.find((place) => fs.existsSync(place));
  if (found !== undefined) return fs.readFileSync(found, "utf8");
  const address = `https://github.com/nodejs/node/blob/v${version}/LICENSE`;
  process.stderr.write(`This Node.js has no licence file. Before you distribute the executable, add ${address}\n`);
  return `The licence of Node.js and of its parts is at ${address}`;
}
