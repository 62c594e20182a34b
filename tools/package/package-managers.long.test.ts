// Installs the tarballs with pnpm and both generations of Yarn, without `resolutions`, and runs a program with them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mustRun } from "@blumfeld/testing/commands/compat/runner/process.ts";
import {
  installedProject,
  installMsMax,
  npmInstall,
  tarballsFolder,
} from "@blumfeld/testing/support/installed-packages.ts";
import { writeInto } from "@blumfeld/testing/support/user-programs.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { version } from "./packages.ts";

const program = `import { Producer } from "@blumfeld/client";
import "@blumfeld/connectors";
import { startCluster } from "@blumfeld/testkit";
const cluster = await startCluster();
const { name } = await cluster.createTopic("orders");
const producer = cluster.producer();
const { offset } = await producer.send({ topic: name, value: "paid" });
console.log(\`offset \${offset}, one client: \${producer instanceof Producer}\`);
await cluster.close();
`;

let project: string;
let registry: URL;

beforeAll(async () => {
  project = await installedProject();
  registry = new URL((await mustRun("npm", ["config", "get", "registry"], { cwd: project })).trim());
}, installMsMax);

afterAll(() => rmSync(project, { recursive: true, force: true }));

test.each([
  ["pnpm@10", "pnpm", ["--store-dir", ".store", "--config.update-notifier=false"]],
  ["yarn@1.22.22", "yarn", ["--cache-folder", ".cache", "--non-interactive"]],
  ["@yarnpkg/cli-dist@4.19.0", "yarn", []],
])("%s installs packages that use each other", { timeout: installMsMax }, async (manager, command, flags) => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-manager-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  // Plug'n'Play resolves `import` only if the project or one of its dependencies has this type.
  const manifest = JSON.stringify({ type: "module" });
  writeInto(folder, { "tool/package.json": "{}", "user/package.json": manifest, "user/program.mjs": program });
  await npmInstall(join(folder, "tool"), [manager]);
  // Yarn 4 does not read npm's settings, and refuses those of Yarn 1.
  const env: Record<string, string> = manager.startsWith("@yarnpkg/")
    ? {
        YARN_ENABLE_TELEMETRY: "0",
        YARN_GLOBAL_FOLDER: join(folder, "global"),
        YARN_NPM_REGISTRY_SERVER: registry.href,
        YARN_UNSAFE_HTTP_WHITELIST: registry.hostname,
      }
    : { YARN_REGISTRY: registry.href };
  const run = (...args: string[]): Promise<string> =>
    mustRun(join(folder, "tool/node_modules/.bin", command), args, { cwd: join(folder, "user"), env });
  const tarballs = ["testkit", "connectors", "connect", "client"].map((name) =>
    join(project, tarballsFolder, `blumfeld-${name}-${version}.tgz`),
  );
  await run("add", ...flags, ...tarballs);
  expect(await run("node", "program.mjs")).toContain("offset 0, one client: true");
});
