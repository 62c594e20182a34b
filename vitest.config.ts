import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

const suffixes = "**/*.{test,golden,sim}.ts";
const excluded = ["**/node_modules/**", "**/dist/**", "**/.work/**"];
/** Loading the modules of a test file takes as long as its tests. So the test files of these folders share processes, in which modules stay loaded. */
const together = [`{core,broker,client,platform,apps/cli}/${suffixes}`];
/** These test files are in the folders above, but each needs a process of its own, because it measures the memory of its process or replaces a module. */
const apart = [
  "client/share/acquired-records.test.ts",
  "platform/connectors/jdbc/dialect/postgresql.test.ts",
  "platform/connectors/jdbc/sink/connector.test.ts",
  "platform/connectors/mirror/maker/failed-start.test.ts",
];

export default defineConfig({
  test: {
    // These deadlines only end tests that hang. They are long, because no test may fail for a busy machine.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 20_000 } },
    pool: "forks",
    // Run at least two workers. On two cores the default would be one, but many tests only wait for time to pass.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    projects: [
      {
        extends: true,
        test: { name: "together", include: together, exclude: [...excluded, ...apart], isolate: false },
      },
      {
        extends: true,
        test: {
          name: "apart",
          include: [`{host,apps,testing,tools}/${suffixes}`, ...apart],
          exclude: [...excluded, `apps/cli/${suffixes}`],
          // Vitest runs the project "apart" after the project "together". If test files of the two projects took turns, each project would end the other's
          // workers.
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});
