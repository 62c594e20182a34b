// The tiers of tests: "quick" is `npm test`, "system" is `npm run test:system`, and "long" is started by `npm run compat`.
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { TestReporter } from "./testing/support/test-reporter.ts";

const suffixes = "**/*.{test,golden,sim}.ts";
const excluded = ["**/node_modules/**", "**/dist/**", "**/.work/**"];
const long = ["**/*.long.test.ts"];
const system = ["**/*.system.test.ts", `testing/suites/!(whole)/${suffixes}`];
const notQuick = [...excluded, ...long, ...system];

/** Loading a test file's modules takes as long as its tests. So the files of these folders share processes. */
const together = [`{core,host,broker,client,platform,apps}/${suffixes}`];
/** These files of the folders above need a process of their own: they measure its memory, or replace a module or the clock. */
const apart = [
  "apps/console/page/lib/first-answers.test.ts",
  "apps/console/page/records/reader.test.ts",
  "apps/server/no-native.test.ts",
  "apps/server/schema-validation/shared-records.test.ts",
  "apps/server/schema-validation/stuck-check.test.ts",
  "host/disk/file-lock.test.ts",
  "host/transport/tcp-network.test.ts",
  "client/share/acquired-records.test.ts",
  "platform/connectors/jdbc/dialect/postgresql.test.ts",
  "platform/connectors/jdbc/sink/connector.test.ts",
  "platform/connectors/mirror/maker/failed-start.test.ts",
];
/** The same for the system tests. The hostile suite measures the CPU time and the memory of its process. */
const systemApart = [
  "apps/server/delayed-delivery.system.test.ts",
  "host/security/identity-provider.system.test.ts",
  "testing/suites/client/missing-codecs.test.ts",
  `testing/suites/{data-dirs,hostile}/${suffixes}`,
  "tools/package/command.system.test.ts",
];

/** Many tests wait for timers and sockets, so there are more workers than cores. */
const workers = (more: number): number => Math.min(availableParallelism() + more, 12);
/** Some system tests take 45 s on a quiet machine. */
const systemTimeouts = { testTimeout: 240_000, hookTimeout: 240_000 };
const resultsFile = process.env.BLUMFELD_TEST_RESULTS;

// Each project has its own `groupOrder`. If the files of two projects took turns, each would end the other's workers.
const projects = [
  {
    name: "quick-together",
    include: together,
    exclude: [...notQuick, ...apart],
    isolate: false,
    maxWorkers: workers(1),
  },
  {
    name: "quick-apart",
    include: [`{testing,tools}/${suffixes}`, ...apart],
    exclude: notQuick,
    maxWorkers: workers(1),
  },
  {
    name: "system-together",
    include: system,
    exclude: [...excluded, ...systemApart],
    isolate: false,
    maxWorkers: workers(2),
    ...systemTimeouts,
  },
  { name: "system-apart", include: systemApart, exclude: excluded, maxWorkers: workers(2), ...systemTimeouts },
  ...(process.env.BLUMFELD_LONG_TESTS === "1" ? [{ name: "long", include: long, exclude: excluded }] : []),
];

export default defineConfig({
  test: {
    // These timeouts only end tests that hang. They are long, because no test may fail on a busy machine.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 20_000 } },
    pool: "forks",
    reporters: [new TestReporter(), ...(resultsFile === undefined ? [] : (["json"] as const))],
    outputFile: resultsFile,
    projects: projects.map((test, groupOrder) => ({ extends: true, test: { ...test, sequence: { groupOrder } } })),
  },
});
