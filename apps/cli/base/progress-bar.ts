// Shows the progress of long work: as a bar at a terminal, and otherwise as a line on standard error now and then.
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import progress, { type SingleBar } from "cli-progress";

const barDelayMs = 500;
const barWidth = 24;
const lineEveryMs = 10_000;

/** `total` is null if it is unknown. `text` takes the place of the percentage and the time that is left. */
export type ShowProgress = (done: number, total: number | null, text?: string) => void;

interface ProgressOptions {
  readonly isShown?: boolean;
  readonly nowMs?: () => number;
}

/** For commands that show progress only to a person. */
export const onlyAtTerminal = (io: CliIo, flags: { readonly json?: boolean }): ProgressOptions => ({
  isShown: io.isTerminal && flags.json !== true,
});

export async function withProgress<Result>(
  io: CliIo,
  title: string,
  work: (show: ShowProgress) => Promise<Result>,
  { isShown = true, nowMs = () => performance.now() }: ProgressOptions = {},
): Promise<Result> {
  let dueMs = nowMs() + (io.isTerminal ? barDelayMs : lineEveryMs);
  let bar: SingleBar | undefined;
  const show: ShowProgress = (done, total, text) => {
    if (!isShown || nowMs() < dueMs) return;
    if (!io.isTerminal) {
      dueMs = nowMs() + lineEveryMs;
      const percentage = `${Math.floor((100 * done) / (total || 1))} %`;
      return io.error(`${plainText(title)}: ${plainText(text ?? percentage)}\n`);
    }
    const head = total === null ? "{title}:" : "{title} {bar}";
    const tail = text === undefined ? "{percentage} %, {eta_formatted} left" : "{text}";
    const payload = { format: `${head} ${tail}`, title: plainText(title), text: plainText(text ?? "") };
    if (bar === undefined) {
      bar = createBar(io);
      bar.start(total ?? 0, done, payload);
    } else {
      bar.setTotal(total ?? 0);
      bar.update(done, payload);
    }
  };
  try {
    return await work(show);
  } finally {
    bar?.stop();
  }
}

function createBar(io: CliIo): SingleBar {
  return new progress.SingleBar(
    {
      format: (options, state, payload) =>
        progress.Format.Formatter({ ...options, format: payload.format }, state, payload),
      stream: { isTTY: true, columns: io.columnCount - 1, write: (text) => io.error(text) },
      barsize: barWidth,
      // This cuts long lines. The default turns the terminal's wrapping off, which would outlast a Ctrl+C.
      linewrap: true,
      clearOnComplete: true,
    },
    progress.Presets.shades_classic,
  );
}

/** Shows how many rows have been read, with a bar as long as the estimate holds. */
export function showRows(show: ShowProgress, doing: string, rows: number, estimate: number | null): void {
  const start = `${doing}: ${rows.toLocaleString("en-US")}`;
  if (!estimate || estimate < rows) show(rows, null, `${start} rows`);
  else show(rows, estimate, `${start} of about ${estimate.toLocaleString("en-US")} rows`);
}
