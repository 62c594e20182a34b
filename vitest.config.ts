// The tiers of tests: "quick" is `npm test`, "system" is `npm run test:system`, and "long" is started by `npm run check -- compat`.

import { existsSync, rmSync, statfsSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { defineConfig } from "vitest/config";
import { briefRunFlags, optimizerFlags } from "./testing/support/brief-runs.ts";
import { BundledTests } from "./testing/support/bundled-tests.ts";
import { plainExports } from "./testing/support/plain-exports.ts";
import { plainImports } from "./testing/support/plain-imports.ts";
import { quickApart, quickSettings } from "./testing/support/quick-tier.ts";
import { LongestFirst } from "./testing/support/test-order.ts";
import { TestReporter } from "./testing/support/test-reporter.ts";

const suffixes = "**/*.{test,golden,sim}.ts";
const excluded = ["**/node_modules/**", "**/dist/**", "**/.work/**"];
const long = ["**/*.long.test.ts"];
const system = ["**/*.system.test.ts"];
const quick = [`{core,host,broker,client,platform,apps,testing,tools,examples}/${suffixes}`];
const notQuick = [...excluded, ...long, ...system];

/**
 * The system tests that need a process of their own. The hostile suite measures the CPU time and the memory of its
 * process, so V8 keeps its defaults here.
 */
const systemApart = [
  "apps/server/delayed-delivery.system.test.ts",
  "host/security/identity-provider.system.test.ts",
  "host/transport/tcp-network.system.test.ts",
  "platform/connect/data/known-by-mark.system.test.ts",
  "platform/connectors/jdbc/dialect/postgresql.system.test.ts",
  "platform/connectors/jdbc/sink/connector.system.test.ts",
  "platform/connectors/mirror/maker/failed-start.system.test.ts",
  "testing/commands/sim/simulation.system.test.ts",
  "testing/suites/client/missing-codecs.system.test.ts",
  "testing/suites/{data-dirs,hostile}/**/*.system.test.ts",
  "tools/package/command.system.test.ts",
];

/** Many tests wait for timers and sockets, so there are more workers than cores. With still more, some time out. */
const usualWorkers = Math.min(availableParallelism() + 2, 12);
/** A project's own number would override the command line's. */
const givenWorkers = /--max-?workers[= ](\d+)(?!\S)/i.exec(process.argv.join(" "))?.[1];
/** Some system tests take 45 s on a quiet machine. */
const systemTimeouts = { testTimeout: 240_000, hookTimeout: 240_000 };
const resultsFile = process.env.BLUMFELD_TEST_RESULTS;

function hasRoom(folder: string): boolean {
  if (!existsSync(folder)) return false;
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize > 2 * 1024 ** 3;
}

/**
 * The projects of a run share the modules that Vite has transformed. The next run does not get them, because Vitest's
 * cache would not notice that an import now leads to another file. They are thousands of files, which a disk may take
 * ten seconds to write and remove, so they lie in memory if there is room.
 */
const modulesFolder = join(
  hasRoom("/dev/shm") ? "/dev/shm" : tmpdir(),
  `blumfeld-modules-${process.pid}-${Math.round(performance.timeOrigin)}`,
);
process.once("exit", () => rmSync(modulesFolder, { recursive: true, force: true }));

// This process transforms every module, and the workers wait for it.
for (const flag of optimizerFlags) setFlagsFromString(flag);
// esbuild is a Go program. Most of what it allocates stays until the bundles are written, so it may collect less often.
process.env.GOGC ??= "400";
// Many tests make the mistakes about which a client without a logger warns.
const execArgv = [...briefRunFlags, "--disable-warning=KafkaClientWarning"];

// The two projects of a tier have one `groupOrder`, so that no worker waits for the end of the first.
const quickTier = {
  ...quickSettings,
  maxWorkers: Number(givenWorkers ?? quickSettings.maxWorkers),
  sequence: { groupOrder: 0 },
};
const systemTier = { maxWorkers: Number(givenWorkers ?? usualWorkers), sequence: { groupOrder: 1 }, ...systemTimeouts };
const longTier = { name: "long", include: long, exclude: excluded, sequence: { groupOrder: 2 } };
const projects = [
  { name: "quick-apart", include: quickApart, exclude: notQuick, ...quickTier },
  { name: "quick-together", include: quick, exclude: [...notQuick, ...quickApart], isolate: false, ...quickTier },
  { name: "system-apart", include: systemApart, exclude: excluded, ...systemTier },
  {
    name: "system-together",
    include: system,
    exclude: [...excluded, ...systemApart],
    isolate: false,
    execArgv,
    ...systemTier,
  },
  ...(process.env.BLUMFELD_LONG_TESTS === "1" ? [longTier] : []),
];

const bundledTests = new BundledTests();

export default defineConfig({
  plugins: [plainImports, plainExports],
  test: {
    // These timeouts only end tests that hang. They are long, because no test may fail on a busy machine.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 20_000 } },
    // A test that starts Vitest itself must not report its files as this run's.
    // With MSYSTEM, hints are quoted as for Git Bash on Windows, so tests expect one text on every system.
    env: { BLUMFELD_REPORT_FILES: "", MSYSTEM: "MINGW64" },
    pool: "forks",
    setupFiles: ["testing/support/test-setup.ts", "testing/support/cpu-time-setup.ts"],
    reporters: [bundledTests, new TestReporter(), ...(resultsFile === undefined ? [] : (["json"] as const))],
    outputFile: resultsFile,
    sequence: { sequencer: LongestFirst },
    experimental: { fsModuleCache: true, fsModuleCachePath: modulesFolder },
    projects: projects.map((test) => ({ extends: true, test, plugins: [bundledTests.plugin] })),
  },
});
