// npm run package [-- DIRECTORY]: builds the npm packages, each as a folder and a tarball, in DIRECTORY. Default dist/packages.

import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { assemble } from "./assemble.ts";
import { emitDeclarations } from "./declarations.ts";
import { publishedEntries, publishedPackages, version } from "./packages.ts";
import { writeTarball } from "./tarball.ts";

// esbuild and TypeScript 7 are Go programs. By default they spend a quarter of their time on collecting garbage.
process.env.GOGC ??= "800";
process.env.GOMEMLIMIT ??= "1500MiB";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const target = resolve(parseArgs({ allowPositionals: true }).positionals[0] ?? join(root, "dist", "packages"));
const emission = emitDeclarations(root, publishedEntries());
const folderOf = (name: string): string => join(target, name.replace("@", "").replace("/", "-"));
// Every file of a release is named after the project's version, also that of a package with its own version.
const tarballOf = (name: string): string => `${folderOf(name)}-${version}.tgz`;
// esbuild bundles one package while this process packs another. More at once would only take memory.
const waiting = publishedPackages.values();
const packWaiting = async (): Promise<void> => {
  for (const wanted of waiting) {
    await assemble(root, wanted, emission, folderOf(wanted.name));
    await writeTarball(folderOf(wanted.name), tarballOf(wanted.name));
  }
};
await Promise.all([emission, packWaiting(), packWaiting()]);
for (const { name } of publishedPackages) process.stdout.write(`${tarballOf(name)}\n`);
