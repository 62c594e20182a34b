// Starts and stops the machine of machine.sh, on which the deployment's tests have a real Docker, Kubernetes and systemd.
import { join } from "node:path";
import { cacheDir, inTurn, projectDir } from "../../runner/cache.ts";
import { requireProgram } from "../../runner/debian.ts";
import { mustRun } from "../../runner/process.ts";

export const machineScript = join(import.meta.dirname, "machine.sh");
export const machineDir = join(cacheDir, "machine");
/** The last release, from which the tests upgrade. */
export const lastRelease = { commit: "684ed252c", version: "0.5.0" } as const;

const stepMsMax = 30 * 60_000;
const step = (...args: string[]): Promise<string> =>
  mustRun("bash", [machineScript, ...args], { cwd: projectDir, env: { MACHINE: machineDir }, deadlineMs: stepMsMax });

/** Boots the machine with this checkout's image. `body` gets the command that runs a program in the machine's network. */
export async function withMachine<Result>(
  needs: { readonly kubernetes: boolean },
  body: (through: readonly string[]) => Promise<Result>,
): Promise<Result> {
  if (process.platform !== "linux" || process.getuid?.() !== 0)
    throw new Error("the machine with Docker needs root on Debian; other users can run deploy-files");
  await requireProgram("dpkg-scanpackages", ["--version"], "dpkg-dev");
  return inTurn("machine", async () => {
    // A run that was killed has left its machine behind.
    await step("halt");
    await step("prepare");
    if (needs.kubernetes) await step("prepare-kubernetes");
    try {
      await step("boot", String(process.pid));
      if (needs.kubernetes) await step("build-release", lastRelease.commit, `blumfeld:${lastRelease.version}`);
      await step("build");
      return await body(["nsenter", "--target", (await step("pid")).trim(), "--net"]);
    } finally {
      await step("halt");
    }
  });
}
