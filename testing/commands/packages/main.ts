// npm run check -- packages: installs the packages as users do, in a project of its own, and uses them under Jest and
// in bundles of webpack and vite. publint and attw check them, and the installed command must serve the console's page.
// Fetches these tools from the registry.
// tools/package/package.system.test.ts covers esbuild and the types.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { consolePageFiles } from "../../../tools/package/console-page.ts";
import { publishedPackages } from "../../../tools/package/packages.ts";
import { readCommandLine } from "../../support/command-line.ts";
import { startCommand } from "../../support/service/started-command.ts";

const usage = `npm run check -- packages [options]
  --packages DIRECTORY  the output of \`npm run package\`, which is otherwise made again
`;
const { values } = readCommandLine(usage, { options: { packages: { type: "string" } } });
const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");
const folder = mkdtempSync(join(tmpdir(), "blumfeld-package-check-"));
const tools = [
  "jest@30.5.2",
  "webpack@5.114.1",
  "webpack-cli@6.0.1",
  "vite@7.3.8",
  "publint@0.3.25",
  "@arethetypeswrong/cli@0.18.5",
];

const jestTest = `const { Consumer, Producer } = require("@blumfeld/client");
const { startCluster } = require("@blumfeld/testkit");
require("@blumfeld/testkit/jest");
const { startBroker } = require("blumfeld");
test("a record is found", async () => {
  const cluster = await startCluster();
  const topic = await cluster.createTopic("orders");
  await cluster.producer().send({ topic: topic.name, key: "42", value: "x" });
  await expect(topic).toContainRecord({ key: "42" });
  await cluster.close();
});
test("a broker answers a producer", async () => {
  const broker = await startBroker({ storage: "memory", port: 0 });
  const producer = new Producer({ bootstrapServers: broker.bootstrap, compression: "snappy" });
  expect((await producer.send({ topic: "t", value: "x" })).offset).toBe(0);
  await producer.close();
  await broker.close();
  expect(typeof Consumer).toBe("function");
});
`;
const program = `import { Producer } from "@blumfeld/client";
import { Kafka } from "@blumfeld/kafkajs";
const producer = new Producer({ bootstrapServers: "127.0.0.1:1", compression: "snappy" });
producer.close().then(() => console.log("bundled", typeof Kafka));
`;
const webpackConfig = `module.exports = { mode: "production", target: "node", entry: "./program.mjs", output: { path: __dirname, filename: "webpacked.cjs" } };
`;
const viteConfig = `export default { build: { ssr: "program.mjs", outDir: "vite" }, ssr: { noExternal: true }, logLevel: "warn" };
`;

/** Throws an error with the command's output if the command fails or its output does not contain `wanted`. */
function run(name: string, command: string, args: readonly string[], wanted = "", cwd = folder): void {
  const { status, stderr, stdout } = spawnSync(command, args, { cwd, encoding: "utf8" });
  const output = `${stdout}${stderr}`;
  if (status !== 0 || !output.includes(wanted)) throw new Error(`${name}: exit code ${status}\n${output.slice(-3000)}`);
  process.stdout.write(`ok ${name}\n`);
}

/** Starts the command that is installed in `project`, and loads the console's page with its script and styles. */
async function openConsole(name: string, project: string): Promise<void> {
  const blum = join(project, "node_modules", ".bin", "blum");
  const { end, urls } = await startCommand(blum, project, [
    "--memory",
    "--listen",
    "0",
    "--with",
    "all",
    "--eager-services",
  ]);
  try {
    const types = await consolePageFiles(urls.console);
    if (!types.includes("text/javascript")) throw new Error(`${name}: the page names no script`);
    process.stdout.write(`ok ${name}\n`);
  } finally {
    await end("SIGTERM");
  }
}

try {
  const packed = resolve(values.packages ?? join(folder, "packages"));
  if (values.packages === undefined)
    run("packages", process.execPath, ["--import", "tsx", "tools/package/main.ts", packed], "", root);
  const tarballs = readdirSync(packed).filter((name) => name.endsWith(".tgz"));
  const paths = tarballs.map((name) => join(packed, name));
  writeFileSync(join(folder, "package.json"), '{ "name": "user", "private": true }\n');
  run("npm install", "npm", ["install", "--no-audit", "--no-fund", ...paths, ...tools]);
  await openConsole("blum start and its console", folder);
  writeFileSync(join(folder, "kafka.test.js"), jestTest);
  writeFileSync(join(folder, "program.mjs"), program);
  writeFileSync(join(folder, "webpack.config.js"), webpackConfig);
  writeFileSync(join(folder, "vite.config.mjs"), viteConfig);
  run(
    "jest",
    "npx",
    ["jest", "--roots", folder, "--testPathIgnorePatterns", "/packages/", "--modulePathIgnorePatterns", "/packages/"],
    "2 passed",
  );
  run("webpack", "npx", ["webpack"]);
  run("what webpack made", process.execPath, ["webpacked.cjs"], "bundled function");
  run("vite", "npx", ["vite", "build"]);
  run("what vite made", process.execPath, ["vite/program.mjs"], "bundled function");
  // Internal entries have no types, because only this project's bundles import them.
  const internal = publishedPackages.flatMap(({ internalEntries = {} }) => Object.keys(internalEntries));
  const untyped = ["--exclude-entrypoints", ...internal.map((as) => `./internal/${as.slice(2)}`)];
  for (const path of paths) {
    run(`publint ${basename(path)}`, "npx", ["publint", path, "--strict"]);
    // The ignored rule refuses entry points that exist only as ES modules. Those that extend Vitest have to be like that, because Vitest itself can only be
    // loaded as an ES module.
    run(`attw ${basename(path)}`, "npx", ["attw", path, "--ignore-rules", "cjs-resolves-to-esm", ...untyped]);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
