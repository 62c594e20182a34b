// Runs before each quick test file: measures the CPU time of its tests for cpu-rule.ts.
import { beforeAll } from "vitest";

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the names of fixtures from this pattern.
beforeAll(({}, file) => {
  const before = process.cpuUsage();
  return () => {
    const { system, user } = process.cpuUsage(before);
    file.meta.cpuSeconds = (system + user) / 1e6;
  };
});
