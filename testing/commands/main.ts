// npm run check -- NAME [OPTIONS]: starts the program in a folder of testing/commands. Without a name it lists them.
import { fileURLToPath } from "node:url";
import { hastenHousekeeping } from "../support/eager-housekeeping.ts";
import { seededChecks } from "./seeded/checks.ts";
import { killTests } from "./seeded/kill-tests.ts";
import { checkSummaries } from "./summaries.ts";

const [name = "--help"] = process.argv.splice(2, 1);
if (Object.hasOwn(checkSummaries, name)) {
  const eagerCommands = [...seededChecks.map(({ words }) => words), ...killTests.map(({ short }) => short)];
  if (eagerCommands.some((command) => command.split(" ")[0] === name)) hastenHousekeeping();
  const program = new URL(`${name}/main.ts`, import.meta.url);
  process.argv[1] = fileURLToPath(program);
  await import(program.href);
} else {
  const rows = Object.entries(checkSummaries).map(([command, summary]) => `  ${command.padEnd(18)}${summary}\n`);
  const usage = `npm run check -- NAME [OPTIONS]\n${rows.join("")}`;
  if (name === "--help") process.stdout.write(usage);
  else {
    process.stderr.write(`There is no check named ${name}.\n\n${usage}`);
    process.exitCode = 2;
  }
}
