// npm run compat -- console: the web console in a browser. Each file of tests has a cluster, the console and a browser of its own; `npm test` leaves
// them out because they take minutes. With BLUMFELD_PICTURES=1, the pictures of docs/console.md are written anew. With BLUMFELD_SCREENSHOTS=1, the
// screenshots that the pages are compared with are written anew.
import { findBrowser, noBrowser } from "../../../support/console/browser.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests } from "../runner/vitest.ts";

export const consoleRun = "console";
const files = [
  "starting",
  "pages",
  "records",
  "searching",
  "values",
  "groups",
  "changing",
  "commands",
  "services",
  "sql",
  "rights",
  "keyboard",
  "living",
  "many",
  "half-cluster",
  "pictures",
];
const deadlineMs = 3_600_000;

export async function runConsole({
  say,
  verbose,
}: {
  verbose: boolean;
  say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  if (findBrowser() === null) throw new Error(noBrowser);
  const checks = await runTests({
    files: files.map((file) => `testing/commands/compat/console/${file}.test.ts`),
    env: { BLUMFELD_CONSOLE: "1", BLUMFELD_PICTURES: process.env.BLUMFELD_PICTURES ?? "" },
    deadlineMs,
    print: (text) => verbose && say(text),
  });
  for (const check of checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  return { client: consoleRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
