// Tests what is in the installed tarballs and in dist/: READMEs, licences, and dependencies that match the code.
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { tarballOf } from "@blumfeld/core/base";
import { projectDir } from "@blumfeld/testing/commands/compat/runner/cache.ts";
import { installedProject, installMsMax } from "@blumfeld/testing/support/installed-packages.ts";
import { printedBy, writeInto } from "@blumfeld/testing/support/user-programs.ts";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { packageOf } from "./declarations.ts";
import { publishedPackages } from "./packages.ts";
import { packedFile } from "./packed-commonjs.ts";

let project: string;
beforeAll(async () => {
  project = await installedProject();
}, installMsMax);
afterAll(() => rmSync(project, { recursive: true, force: true }));

const names = publishedPackages.map(({ name }) => name);
const readTextFile = (...path: string[]): string => readFileSync(join(...path), "utf8");
const folderOf = (name: string): string => join(project, "node_modules", name);
const filesIn = (folder: string, kind: RegExp): string[] =>
  readdirSync(folder).flatMap((file) => (kind.test(file) ? [join(folder, file)] : []));

/**
 * The source files in a package's bundles, by the names that esbuild gives the functions that wrap them. It wraps every
 * CommonJS file, and in the packed CommonJS copy every file that has a constant or a class.
 */
function wrappedFiles(name: string): string[] {
  const folder = join(folderOf(name), "lib");
  const code = filesIn(folder, /\.[cm]js$/).map((file) => readTextFile(file));
  const packed = join(folder, packedFile);
  if (existsSync(packed)) code.push(brotliDecompressSync(readFileSync(packed)).toString());
  const wrappers = code.flatMap((text) => [...text.replaceAll("\\\n", "").matchAll(/"([\w@./-]+\.[cm]?[jt]s)"\(/g)]);
  return wrappers.map(([, path]) => path!);
}

/** The folders of the packages that these paths lie in, such as `node_modules/pg`. */
function packageFolders(paths: Iterable<string>): Set<string> {
  return new Set(Array.from(paths).flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
}

/** The packages that have no heading in the folder's third-party licences, or whose licence file is not in them. */
function withoutNotice(folder: string, bundled: Iterable<string>): string[] {
  const notices = readTextFile(folder, "THIRD-PARTY-LICENSES.txt");
  return Array.from(bundled).filter((path) => {
    const { license, name, version } = JSON.parse(readTextFile(projectDir, path, "package.json"));
    const texts = filesIn(join(projectDir, path), /^(licen[cs]e|notice)(\.\w+)?$/i).map((file) => readTextFile(file));
    const wanted = [
      `\n${name} ${version} (${license})\n`,
      ...texts.map((text) => text.replaceAll("\r\n", "\n").trim()),
    ];
    return !wanted.every((text) => notices.includes(text));
  });
}

test("LICENSE is the whole Apache License", () => {
  const text = readTextFile(projectDir, "LICENSE");
  for (const part of ["(a) You must give", "(d) If the Work includes", "APPENDIX: How to apply"])
    expect(text).toContain(part);
});

// The bundles are judged by their code, and not by the metafiles from which the notices are made.
test.each(publishedPackages)("$name has a README, our licence, and a notice for each bundled package", (wanted) => {
  const folder = folderOf(wanted.name);
  expect(readTextFile(folder, "README.md")).toMatch(
    new RegExp(`^# ${wanted.name}\n.*npm install .*${tarballOf(wanted.name)}`, "s"),
  );
  for (const file of ["LICENSE", "NOTICE"]) expect(readTextFile(folder, file)).toBe(readTextFile(projectDir, file));
  const bundled = packageFolders(wrappedFiles(wanted.name));
  // The page and the threads are minified, so they have no such names.
  if (wanted.hasConsolePage === true) bundled.add("node_modules/preact");
  if (wanted.threads !== undefined) bundled.add("node_modules/@bufbuild/protobuf");
  if (wanted.name === "blumfeld") expect(bundled.size).toBeGreaterThan(50);
  expect(withoutNotice(folder, bundled)).toEqual([]);
});

test("dist/ has a notice for each package that its source maps name", () => {
  const dist = join(projectDir, "dist");
  const sources = filesIn(dist, /\.map$/).flatMap((file): string[] => JSON.parse(readTextFile(file)).sources);
  const bundled = packageFolders(sources.map((path) => path.replace(/^\.\.\//, ""))).add("node_modules/preact");
  expect(bundled.size).toBeGreaterThan(50);
  expect(withoutNotice(dist, bundled)).toEqual([]);
  // This package has no licence file, and a part under a second licence, whose text is in that part's source.
  expect(readTextFile(dist, "THIRD-PARTY-LICENSES.txt")).toContain("Copyright 2008 Google Inc.");
});

// All tarballs are installed together, so a package would also find the dependencies of the others.
test.each(names)("%s declares every package that it imports", async (name) => {
  const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
    readTextFile(folderOf(name), "package.json"),
  );
  const declared = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
  const entryPoints = filesIn(join(folderOf(name), "lib"), /\.mjs$/);
  const scan = { bundle: true, format: "esm", outdir: "unused", write: false } as const;
  const { metafile } = await build({ ...scan, entryPoints, external: ["*"], metafile: true, logLevel: "error" });
  const paths = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  const imported = paths.filter((path) => !path.startsWith("."));
  expect(imported).not.toEqual([]);
  expect(imported.filter((one) => !isBuiltin(one) && !declared.includes(packageOf(one)))).toEqual([]);
});

// A connector's code is loaded only when its task starts. This finds an import that would fail then.
test("every module of every package loads", async () => {
  const files = names
    .flatMap((name) => filesIn(join(folderOf(name), "lib"), /\.mjs$/))
    .filter((file) => !/testkit.lib.(vitest|jest)\.mjs$/.test(file));
  expect(files.length).toBeGreaterThan(200);
  const program = `import { pathToFileURL } from "node:url";
    for (const file of ${JSON.stringify(files)}) await import(pathToFileURL(file));
    console.log("loaded");`;
  writeInto(project, { "load.mjs": program });
  const quiet = { AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true" };
  expect(await printedBy(project, ["load.mjs"], quiet)).toBe("loaded\n");
});

test("the connectors have no copy of the client or of Connect's classes", () => {
  const files = wrappedFiles("@blumfeld/connectors");
  expect(files).toContain("platform/connectors/index.ts");
  expect(files.filter((path) => /^(client|platform\/connect)\//.test(path))).toEqual([]);
  expect(existsSync(join(folderOf("@blumfeld/connectors"), "node_modules", "@blumfeld"))).toBe(false);
});

test.each([
  ["ES modules", []],
  ["CommonJS", ["--no-experimental-require-module"]],
])(
  "as %s, the entries of @blumfeld/connect share their classes, and a worker runs the connectors",
  async (_, flags) => {
    const program = `const { DataError, startConnect } = require("@blumfeld/connect");
    const { connectors } = require("@blumfeld/connectors");
    (async () => {
      const broker = await require("blumfeld").startBroker({ storage: "memory", port: 0 });
      const worker = await startConnect({ bootstrapServers: broker.bootstrap, port: 0, plugins: connectors });
      const listed = await (await fetch(worker.url + "/connector-plugins")).json();
      console.log(DataError === require("@blumfeld/connect/data").DataError, listed.length === connectors.length);
      await worker.close();
      await broker.close();
    })();`;
    writeInto(project, { "worker.cjs": program });
    expect(await printedBy(project, [...flags, "worker.cjs"])).toBe("true true\n");
  },
);
