// npm run check -- NAME [OPTIONS]: starts the program in a folder of testing/commands. Without a name it lists them.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundled } from "../support/bundle-cache.ts";
import { hastenHousekeeping } from "../support/eager-housekeeping.ts";
import { seededChecks } from "./seeded/checks.ts";
import { killTests } from "./seeded/kill-tests.ts";
import { checkSummaries } from "./summaries.ts";

const [name = "--help"] = process.argv.splice(2, 1);
if (Object.hasOwn(checkSummaries, name)) {
  const eagerCommands = [...seededChecks.map(({ words }) => words), ...killTests.map(({ short }) => short)];
  if (eagerCommands.some((command) => command.split(" ")[0] === name)) hastenHousekeeping();
  const source = join(import.meta.dirname, name, "main.ts");
  const root = join(import.meta.dirname, "..", "..");
  const program = process.env.BLUMFELD_UNBUNDLED === "1" ? source : (await bundled(root, [source])).get(source)!;
  // Some checks start themselves again, in a namespace or on another version of Node.
  process.argv[1] = program;
  await import(pathToFileURL(program).href);
} else {
  const rows = Object.entries(checkSummaries).map(([command, summary]) => `  ${command.padEnd(18)}${summary}\n`);
  const usage = `npm run check -- NAME [OPTIONS]\n${rows.join("")}`;
  if (name === "--help") process.stdout.write(usage);
  else {
    process.stderr.write(`There is no check named ${name}.\n\n${usage}`);
    process.exitCode = 2;
  }
}
