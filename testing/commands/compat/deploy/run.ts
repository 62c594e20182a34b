// npm run check -- compat deploy: checks the files of deploy/ with the real tools, and runs them under a real
// Docker, Kubernetes and systemd, on the machine of machine/machine.sh.

import { readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { cached } from "../runner/cache.ts";
import { type Check, judge } from "../runner/checks.ts";
import { fetchFromConda } from "../runner/conda.ts";
import { requireProgram } from "../runner/debian.ts";
import { mustRun, run } from "../runner/process.ts";
import { pythonEnvironment } from "../runner/python.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";
import { machineDir, withMachine } from "./machine/machine.ts";
import { fetchTestcontainersPrograms } from "./testcontainers-programs.ts";

/** Starts nothing, and so needs no root. */
export const deployFilesRun = "deploy-files";
export const deployRuns = [
  deployFilesRun,
  "deploy-image",
  "deploy-docker",
  "deploy-systemd",
  "deploy-compose",
  "deploy-testcontainers",
  "deploy-chart",
  "deploy-kubernetes",
  "deploy-alerts",
  "deploy-release",
];

const runsOnHost = [deployFilesRun, "deploy-release"];

/** Each release of this package from PyPI has the schemas of all Kubernetes versions. */
const validator = "kubernetes-validate==1.37.0";

const fetchValidator = (): Promise<string> => pythonEnvironment("kubernetes-validate", [validator]);

/** Unpacks Debian's package, because installing it would start a server. */
async function fetchPrometheus(): Promise<string> {
  const folder = await cached("prometheus", "debian", async (cwd) => {
    if ((await run("apt-get", ["download", "prometheus"], { cwd })).code !== 0) {
      await mustRun("apt-get", ["update", "-q"]);
      await mustRun("apt-get", ["download", "prometheus"], { cwd });
    }
    await mustRun("dpkg", ["-x", readdirSync(cwd).find((name) => name.endsWith(".deb"))!, "."], { cwd });
  });
  return join(folder, "usr", "bin");
}

export async function runDeploy(names: ReadonlySet<string>, say: (line: string) => void): Promise<ClientReport> {
  const startedMs = performance.now();
  const has = (pattern: RegExp): boolean => [...names].some((name) => pattern.test(name));
  const prometheus = await fetchPrometheus();
  const helm = await fetchFromConda("helm", "kubernetes-helm=4");
  const compose = await fetchFromConda("docker-compose", "docker-compose");
  const PATH = [process.env.PATH, prometheus, helm, compose, await fetchValidator()].join(delimiter);
  await requireProgram("systemd-analyze", ["--version"], "systemd");
  await requireProgram("kcat", ["-V"], "kcat");
  const testcontainers = has(/testcontainers/) ? await fetchTestcontainersPrograms() : null;
  const test = (chosen: readonly string[], through: readonly string[] = []): Promise<Check[]> =>
    runTests({
      files: chosen.map((name) => `testing/commands/compat/deploy/${name.replace("deploy-", "")}.long.test.ts`),
      through,
      env: {
        PATH,
        MACHINE: machineDir,
        DEPLOY_PROMETHEUS: prometheus,
        DEPLOY_TESTCONTAINERS: JSON.stringify(testcontainers),
        KUBECONFIG: "/dev/null",
      },
      deadlineMs: 90 * 60_000,
      print: say,
    });
  const onHost = [...names].filter((name) => runsOnHost.includes(name));
  const inMachine = [...names].filter((name) => !runsOnHost.includes(name));
  const needs = { kubernetes: has(/chart|kubernetes/) };
  const checks = [
    ...(onHost.length === 0 ? [] : await test(onHost)),
    ...(inMachine.length === 0 ? [] : await withMachine(needs, (through) => test(inMachine, through))),
  ];
  return { client: "deploy", outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
