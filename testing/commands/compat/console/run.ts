// npm run compat -- console: the web console in a browser. Each file of tests has a cluster, the console and a browser of its own.
// With BLUMFELD_PICTURES=1, the pictures of docs/console.md are written again. With BLUMFELD_SCREENSHOTS=1, the
// screenshots that the pages are compared with are written again.
import { requireBrowser } from "../../../support/console/browser.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";

export const consoleRun = "console";
/** The part of the run that is a system test too: each page at both widths, with its screenshot and axe-core. */
export const consolePagesRun = "console-pages";
const longFiles = [
  "starting",
  "records",
  "searching",
  "values",
  "groups",
  "operating",
  "changing",
  "commands",
  "services",
  "pipeline",
  "tables",
  "events",
  "connector-form",
  "sql",
  "rights",
  "keyboard",
  "living",
  "many",
  "half-cluster",
];
const deadlineMs = 3_600_000;

export async function runConsole(
  { say, verbose }: { verbose: boolean; say: (line: string) => void },
  names: ReadonlySet<string>,
): Promise<ClientReport> {
  const startedMs = performance.now();
  await requireBrowser();
  const isWhole = names.has(consoleRun);
  const pictures = process.env.BLUMFELD_PICTURES === "1" ? ["pictures"] : [];
  const files = ["pages.system", ...(isWhole ? [...longFiles, ...pictures] : []).map((file) => `${file}.long`)];
  const checks = await runTests({
    files: files.map((file) => `testing/commands/compat/console/${file}.test.ts`),
    deadlineMs,
    print: (text) => verbose && say(text),
  });
  for (const check of checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  return {
    client: isWhole ? consoleRun : consolePagesRun,
    outcomes: judge(checks, []),
    seconds: (performance.now() - startedMs) / 1000,
  };
}
