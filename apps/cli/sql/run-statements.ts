// Runs SQL statements one after the other and prints their results.
import { colors } from "../base/colors.ts";
import type { CliIo } from "../base/io.ts";
import { plainText } from "../base/plain-text.ts";
import { LiveTable } from "./live-table.ts";
import { jsonLine, tableLines } from "./result-text.ts";
import type { ShellSession, ShownPage } from "./shell-session.ts";

export interface ShowOptions {
  readonly json: boolean;
  readonly now: () => number;
}

/** Runs one statement and prints its result. `signal` ends a query before its last row, when the user no longer wants it. */
export async function runStatement(
  io: CliIo,
  session: ShellSession,
  statement: string,
  { json, now }: ShowOptions,
  signal: AbortSignal,
): Promise<void> {
  const started = now();
  const live = io.isTerminal && !json ? new LiveTable(io, now) : null;
  const widths: number[] = [];
  let rowCount = 0;
  let last: ShownPage | null = null;
  const stopped = new Promise<null>((resolve) => signal.addEventListener("abort", () => resolve(null), { once: true }));
  const pages = session.run(statement)[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await Promise.race([pages.next(), stopped]);
      if (next === null || next.done === true) break;
      const page = next.value;
      const isFirst = last === null;
      if (isFirst) for (const warning of page.warnings ?? []) io.error(`${colors.yellow("Warning:")} ${warning}\n`);
      last = page;
      rowCount += page.rows.length;
      if (!page.hasContent) continue;
      if (json) for (const row of page.rows) io.out(`${jsonLine(page.columns, row, page.hasChanges)}\n`);
      else if (live !== null && page.isQuery) live.change(page.columns, page.rows);
      else if (isFirst || page.rows.length > 0) {
        const lines = tableLines(page.columns, page.rows, { withKinds: page.hasChanges, widths, withHead: isFirst });
        io.out(`${lines.join("\n")}\n`);
      }
    }
  } finally {
    // Ends the query if it still runs. This is not awaited, because it may resolve only with the query's next row, which may never come.
    void pages.return?.()?.catch(() => {});
  }
  if (last?.isQuery === true) live?.end(last.columns);
  warnOfDropped(io, session);
  if (last === null || json) return;
  const took = `${((now() - started) / 1000).toFixed(2)} s`;
  if (!last.hasContent || (last.jobId !== null && !last.isQuery))
    io.error(`${colors.dim(last.jobId === null ? `OK · ${took}` : `Job ${last.jobId} runs · ${took}`)}\n`);
  else if (live === null || !last.isQuery)
    io.error(`${colors.dim(`${rowCount} ${rowCount === 1 ? "row" : "rows"} · ${took}`)}\n`);
}

/** Tells the user of the rows that jobs have dropped, and the values that they have changed, since the last warning. A result would otherwise look complete. */
export function warnOfDropped(io: CliIo, session: ShellSession): void {
  for (const { count, reason, sample, what } of session.takeDropped()) {
    const counted =
      what === "rows" ? `${count === 1 ? "row" : "rows"} left out` : `${count === 1 ? "value" : "values"} changed`;
    const text = `${count} ${counted}: ${reason}${sample === "" ? "" : `. The last one: ${sample}`}`;
    io.error(`${colors.yellow("Warning:")} ${plainText(text)}\n`);
  }
}
