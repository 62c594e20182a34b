// npm run check -- compat console: the web console in a browser. Each file of tests has a cluster, the console and a browser of its own.
// With BLUMFELD_PICTURES=1, the pictures of docs/start/console.md are written again. With BLUMFELD_SCREENSHOTS=1, the
// screenshots that the pages are compared with are written again.
import { requireBrowser } from "../../../support/console/browser.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests, testFileOf } from "../runner/vitest.ts";

export const consoleRun = "console";
/** The part of the run that is a system test too: each page at both widths, with its screenshot and axe-core. */
export const consolePagesRun = "console-pages";
/** The other parts of the run, each of which is short enough for a slice of CI. */
const longFilesByPart = {
  "console-records": ["records", "searching", "values", "changing"],
  "console-cluster": ["starting", "moving", "groups", "operating", "commands"],
  "console-services": ["services", "pipeline", "tables", "events", "connector-form", "sql"],
  "console-use": ["rights", "keyboard", "living", "many", "half-cluster"],
};
export const consoleParts = Object.keys(longFilesByPart);
const longFiles = Object.values(longFilesByPart).flat();
const deadlineMs = 3_600_000;

export async function runConsole(
  { say, verbose }: { verbose: boolean; say: (line: string) => void },
  names: ReadonlySet<string>,
): Promise<ClientReport> {
  const startedMs = performance.now();
  await requireBrowser();
  const pictures = process.env.BLUMFELD_PICTURES === "1" ? ["pictures"] : [];
  const filesByRun = {
    [consoleRun]: ["pages.system", ...[...longFiles, ...pictures].map((file) => `${file}.long`)],
    [consolePagesRun]: ["pages.system"],
    ...Object.fromEntries(
      Object.entries(longFilesByPart).map(([part, files]) => [part, files.map((file) => `${file}.long`)]),
    ),
  };
  const chosen = Object.entries(filesByRun).filter(([name]) => names.has(name));
  const files = [...new Set(chosen.flatMap(([, ofRun]) => ofRun))];
  const checks = await runTests({
    files: files.map((file) => testFileOf("console", file)),
    deadlineMs,
    print: (text) => verbose && say(text),
  });
  for (const check of checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  return {
    client: chosen[0]![0],
    outcomes: judge(checks, []),
    seconds: (performance.now() - startedMs) / 1000,
  };
}
