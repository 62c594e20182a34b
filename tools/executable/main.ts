// npm run executable [-- FILE]: builds the blum command with Node.js and all dependencies as one executable for this platform. Default dist/blum. Uses
// Node.js's single executable applications (nodejs.org, "Single executable applications"): one CommonJS file and its assets, injected into a copy of Node.js.
// Writes the licences of everything in it to FILE.LICENSES.txt, which must be distributed with it.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Metafile } from "esbuild";
import { inject } from "postject";
import { threadEntries } from "../build/bundle-options.mjs";
import { buildConsole } from "../build/console.mjs";
import { section, thirdPartyLicenses } from "../build/third-party.mjs";
import { nativesInside } from "./natives.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
/** Node.js searches its binary for this text to see whether an application was injected. */
const sentinelFuse = "NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2";

const target = resolve(process.argv[2] ?? join(root, "dist", process.platform === "win32" ? "blum.exe" : "blum"));
const work = mkdtempSync(join(tmpdir(), "blumfeld-executable-"));
try {
  const assets = new Map<string, string>();
  const entryPoints = { blum: "tools/executable/entry.ts", ...threadEntries };
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    outdir: work,
    outExtension: { ".js": ".cjs" },
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node20",
    minify: true,
    logLevel: "error",
    metafile: true,
    define: { "import.meta.url": "__moduleUrl" },
    banner: { js: 'const __moduleUrl = require("node:url").pathToFileURL(__filename).href;' },
    plugins: [nativesInside(root, assets)],
  });
  for (const name of Object.keys(threadEntries)) assets.set(`${name}.cjs`, join(work, `${name}.cjs`));
  const page = await buildConsole(root, join(work, "console"));
  for (const name of page.names) assets.set(`console/${name}`, join(work, "console", name));
  const licenses = licensesText([metafile, page.metafile]);
  const main = join(work, "blum.cjs");
  const configuration = join(work, "configuration.json");
  const blob = join(work, "blum.blob");
  const options = { main, output: blob, disableExperimentalSEAWarning: true, assets: Object.fromEntries(assets) };
  writeFileSync(configuration, JSON.stringify(options));
  execFileSync(process.execPath, ["--experimental-sea-config", configuration], { stdio: "pipe" });
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(process.execPath, target);
  chmodSync(target, 0o755);
  const machO = process.platform === "darwin" ? { machoSegmentName: "NODE_SEA" } : {};
  await inject(target, "NODE_SEA_BLOB", await readFile(blob), { sentinelFuse, ...machO });
  writeFileSync(`${target.replace(/\.exe$/, "")}.LICENSES.txt`, licenses);
  process.stdout.write(`${target} (${(statSync(target).size / 1e6).toFixed(0)} MB, Node ${process.versions.node})\n`);
} finally {
  rmSync(work, { recursive: true, force: true });
}

function licensesText(metafiles: readonly Metafile[]): string {
  const own = ["NOTICE", "LICENSE"].map((name) => readFileSync(join(root, name), "utf8"));
  const node = section(`Node.js ${process.versions.node} (MIT, and the licences of its parts)`, nodeLicense());
  return [...own, thirdPartyLicenses(root, metafiles) + node].join("\n");
}

/** The licence file of the running Node.js, whose copy the executable is. */
function nodeLicense(): string {
  const folder = dirname(realpathSync(process.execPath));
  const places = ["LICENSE", "../LICENSE", "../share/doc/nodejs/copyright"].map((path) => join(folder, path));
  const found = places.find((path) => existsSync(path));
  if (found !== undefined) return readFileSync(found, "utf8");
  const address = `https://github.com/nodejs/node/blob/${process.version}/LICENSE`;
  process.stderr.write(`This Node.js has no licence file. Before you distribute the executable, add ${address}\n`);
  return `The licence of Node.js and of its parts is at ${address}`;
}
