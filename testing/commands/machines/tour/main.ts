// The tour of the installed packages. It is bundled into a user's project, and needs only Node there.
import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type StopName, stops } from "./stops.ts";
import { Terminal } from "./terminal.ts";

/** The file tour.json beside the bundle. */
export interface TourPlan {
  /** Default: all. */
  readonly stops?: readonly StopName[];
  /** Where the data is kept. Default: in the project. */
  readonly folder?: string;
  /** An executable, which is used instead of the installed command. */
  readonly executable?: string;
  /** A runtime, which runs the installed command instead of Node. */
  readonly runtime?: string;
}

const stopMsMax = 480_000;

function installedCommand(): string {
  const folder = dirname(dirname(createRequire(import.meta.url).resolve("blumfeld")));
  return join(folder, JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).bin.blum);
}

const plan: TourPlan = JSON.parse(readFileSync("tour.json", "utf8"));
const command =
  plan.executable === undefined ? [plan.runtime ?? process.execPath, installedCommand()] : [plan.executable];
process.stdout.write(`Node ${process.version} on ${process.platform} ${process.arch}\n`);
for (const name of plan.stops ?? (Object.keys(stops) as StopName[])) {
  const terminal = new Terminal(command, resolve(plan.folder ?? ".", "Café data", name));
  mkdirSync(terminal.folder, { recursive: true });
  const startedMs = performance.now();
  try {
    const hang = sleep(stopMsMax).then(() => Promise.reject(new Error(`it has not ended in ${stopMsMax / 1000} s`)));
    await Promise.race([stops[name](terminal), hang]).finally(() => terminal.kill());
    process.stdout.write(`ok    ${name} (${Math.round((performance.now() - startedMs) / 1000)} s)\n`);
  } catch (error) {
    process.stdout.write(`FAIL  ${name}: ${(error as Error).stack}\n${terminal.serverOutput.slice(-3000)}\n`);
    process.exitCode = 1;
  }
}
process.exit();
