// The settings that only the quick tests have. A change of vitest.config.ts makes `.ci/run all` repeat every check.
import { availableParallelism } from "node:os";
import { briefRunFlags } from "./brief-runs.ts";

/**
 * Loading a test file's modules takes as long as its tests, so files share processes. These need one of their own: they
 * measure its memory, replace a module, a method or the clock, or make Vitest load all modules again.
 */
export const quickApart = [
  "apps/cli/commands/fixture.test.ts",
  "apps/console/page/lib/first-answers.test.ts",
  "apps/console/page/records/reader.test.ts",
  "apps/server/no-native.test.ts",
  "apps/server/schema-validation/shared-records.test.ts",
  "broker/metadata/bootstrap-snapshot.test.ts",
  "host/disk/file-lock.test.ts",
  "host/disk/lock-liveness.test.ts",
  "host/disk/private-files.test.ts",
  "host/process/watch-restart.test.ts",
  "client/share/acquired-records.test.ts",
];

export const quickSettings = {
  // A worker waits for about a fifth of its time. Each further one compiles the same code again.
  maxWorkers: Math.min(availableParallelism() + 1, 12),
  execArgv: [
    ...briefRunFlags,
    "--disable-warning=KafkaClientWarning",
    // The tests' buffers count as growth of the small heap, so V8 would collect all garbage every few seconds.
    "--heap-growing-percent=200",
    "--min-semi-space-size=16",
  ],
};
