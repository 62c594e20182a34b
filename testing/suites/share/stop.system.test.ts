// A broker must stop within 2 s while a share group is being initialized, and must leave nothing open that keeps its process alive.
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const stopMsMax = 2000;
const program = fileURLToPath(new URL("stop-process.ts", import.meta.url));

test.each([
  ["its state topic is being made", "free"],
  ["its state topic cannot be made", "blocked"],
])("%s", async (_name, how) => {
  const args = ["--import", "tsx", program, how, `${stopMsMax}`];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 55_000, killSignal: "SIGKILL" });
  const [phase, waitedMs] = stdout.trim().split(" ");
  expect(phase).toBe("closed");
  expect(Number(waitedMs)).toBeLessThan(stopMsMax);
});
