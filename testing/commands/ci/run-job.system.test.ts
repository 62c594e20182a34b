import { expect, test } from "vitest";
import { isAlive } from "../../support/service/started-command.ts";
import { runJob } from "./run-job.ts";

const runCommand = (command: string, deadlineMs?: number) =>
  runJob([{ name: "check", stage: "long", command }], { deadlineMs, env: { BLUMFELD_SEED: "7" } });

test("a check that is stopped fails, even if it then exits with 0", async () => {
  const { reasons, results } = await runCommand("trap 'exit 0' TERM; sleep 600 & wait", 200);
  expect(results).toMatchObject([{ passed: 0, failed: 1 }]);
  expect(reasons).toEqual([expect.stringContaining("no end after")]);
});

test("a check gets the run's seed, and its CPU time includes that of its children", async () => {
  const { output, results } = await runCommand(`echo $BLUMFELD_SEED; node -e 'while (process.cpuUsage().user < 3e5);'`);
  expect(output.trim()).toBe("7");
  expect(results).toMatchObject([{ passed: 1, failed: 0 }]);
  expect(results[0]!.cpuSeconds).toBeGreaterThanOrEqual(0.29);
});

test("a server that a check leaves behind in another process group is ended", async () => {
  const { output } = await runCommand("echo $(setsid --fork bash -c 'echo $$; exec sleep 600 >&- 2>&-')");
  expect(Number(output)).toBeGreaterThan(1);
  await expect.poll(() => isAlive(Number(output))).toBe(false);
});
