// Runs before each test file: measures the CPU time of its tests, for cpu-rule.ts and for CI's schedule.
import { readFileSync } from "node:fs";
import { beforeAll } from "vitest";

const ticksPerSecond = 100;

function childCpuSeconds(): number {
  if (process.platform !== "linux") return 0;
  const stat = readFileSync("/proc/self/stat", "utf8");
  // These are the fields cutime and cstime. The program's name before them may contain spaces.
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(13, 15);
  return (Number(user) + Number(system)) / ticksPerSecond;
}

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the names of fixtures from this pattern.
beforeAll(({}, file) => {
  const before = process.cpuUsage();
  const childrenBefore = childCpuSeconds();
  return () => {
    const { system, user } = process.cpuUsage(before);
    file.meta.cpuSeconds = (system + user) / 1e6;
    file.meta.childCpuSeconds = childCpuSeconds() - childrenBefore;
  };
});
