// npm run check -- NAME [OPTIONS]: starts the program in a folder of testing/commands. Without a name it lists them.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundled } from "../support/bundle-cache.ts";
import { hastenHousekeeping } from "../support/eager-housekeeping.ts";
import { seededChecks } from "./seeded/checks.ts";
import { killTests } from "./seeded/kill-tests.ts";
import { checkSummaries } from "./summaries.ts";

const cleanupMs = 10_000;

/** The bundle gets a process without tsx, whose loader would take longer than the loading itself. */
async function runBundleOf(source: string): Promise<number> {
  const bundles = await bundled(join(import.meta.dirname, "..", ".."), [source]);
  const child = spawn(process.execPath, [bundles.get(source)!, ...process.argv.slice(2)], { stdio: "inherit" });
  // A terminal signals both processes, and a second signal would interrupt the check's cleanup.
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.on(signal, () => setTimeout(() => child.kill(signal), cleanupMs).unref());
  const [code, signal] = await once(child, "exit");
  return code ?? 128 + constants.signals[signal as NodeJS.Signals];
}

const [name = "--help"] = process.argv.splice(2, 1);
if (Object.hasOwn(checkSummaries, name)) {
  const eagerCommands = [...seededChecks.map(({ words }) => words), ...killTests.map(({ short }) => short)];
  if (eagerCommands.some((command) => command.split(" ")[0] === name)) hastenHousekeeping();
  const source = join(import.meta.dirname, name, "main.ts");
  // A bench takes minutes, and one more process would be among those that it measures.
  if (name === "bench" || process.env.BLUMFELD_UNBUNDLED === "1") {
    process.argv[1] = source;
    await import(pathToFileURL(source).href);
  } else process.exitCode = await runBundleOf(source);
} else {
  const rows = Object.entries(checkSummaries).map(([command, summary]) => `  ${command.padEnd(18)}${summary}\n`);
  const usage = `npm run check -- NAME [OPTIONS]\n${rows.join("")}`;
  if (name === "--help") process.stdout.write(usage);
  else {
    process.stderr.write(`There is no check named ${name}.\n\n${usage}`);
    process.exitCode = 2;
  }
}
