// `blum top`: shows the current traffic of a cluster.

import type { Admin } from "@blumfeld/client";
import { within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { colors } from "@blumfeld/terminal/colors";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type Figures, figuresOf } from "../top/figures.ts";
import { type Sample, takeSample } from "../top/sample.ts";
import { openTerminal, type TopTerminal } from "../top/terminal.ts";
import { draw, onKey, pages, rowCountOf, type ViewState, viewAtStart, wholePage } from "../top/view.ts";

interface TopFlags extends ConnectionFlags {
  readonly interval: string;
  readonly metrics?: string;
  readonly internal?: boolean;
  readonly once?: boolean;
}

const examples = `
Keys: q quits; tab or t g p b change the page (topics, groups, partitions, brokers); ← → choose the column to sort by, r reverses the order; ↑ ↓ scroll;
space pauses the display.

Examples:
  blum top
  blum top --metrics 127.0.0.1:9400       bytes too, which only a broker's metrics tell
  blum top --once                         one look, as tables
  blum top --json | jq .recordsIn         a line for each look

Works with any Kafka cluster: records in are what topics grew by, records out what groups have committed. Nothing is changed.`;

export function createTopCommand(io: CliIo): Command {
  return withConnection(new Command("top").description("Watch a cluster: throughput, groups and their lag, brokers."))
    .option("-i, --interval <seconds>", "the time between two updates", "2")
    .option("--metrics <host:port,…>", "the brokers' metrics pages, for rates in bytes")
    .option("--internal", "include internal topics")
    .option("--once", "print once, then exit")
    .addHelpText("after", examples)
    .action((flags: TopFlags) => top(io, flags));
}

async function top(io: CliIo, flags: TopFlags): Promise<void> {
  const intervalMs = Number(flags.interval) * 1000;
  if (!(intervalMs >= 100 && intervalMs <= 3_600_000))
    throw new CliFailure(
      `--interval ${flags.interval} is not between 0.1 and 3600 seconds`,
      "write it as -i 2",
      exitCode.usage,
    );
  await withAdmin(io, flags, async (admin) => {
    const looks = new Looks(io, admin, flags, intervalMs);
    const stopListening = io.onStopSignal(() => looks.stop());
    try {
      if (flags.once === true || (flags.json !== true && !(io.isTerminal && process.stdin.isTTY)))
        await lookOnce(io, looks, flags);
      else if (flags.json === true) await looks.each((figures) => io.out(`${JSON.stringify(figures)}\n`));
      else await watch(looks, openTerminal(process.stdin, process.stdout));
    } finally {
      stopListening();
    }
  });
}

async function lookOnce(io: CliIo, looks: Looks, flags: TopFlags): Promise<void> {
  await looks.each((figures) => {
    report(io, flags, figures, () => pages.map((page) => wholePage(figures, page)).join("\n"));
    looks.stop();
  });
}

/** Takes a sample of the cluster at regular intervals. Computes rates from each sample and the one before it. */
class Looks {
  readonly #look: () => Promise<Sample>;
  readonly #intervalMs: number;
  #isStopped = false;
  #onStopped: () => void = () => {};
  readonly #stopped = new Promise<null>((resolve) => {
    this.#onStopped = () => resolve(null);
  });

  constructor(io: CliIo, admin: Admin, flags: TopFlags, intervalMs: number) {
    const metrics = flags.metrics?.split(",") ?? [];
    this.#look = () => takeSample(admin, io, flags, { withInternal: flags.internal === true, metrics });
    this.#intervalMs = intervalMs;
  }

  stop(): void {
    this.#isStopped = true;
    this.#onStopped();
  }

  /**
   * Takes samples until `stop` is called. Calls `first` with the figures of the first sample, which have no rates yet, and `on` with those of each later
   * sample. If a later sample fails, calls `onProblem` with the error's message and continues. Throws the error if the first sample fails or if there is no
   * `onProblem`.
   */
  async each(
    on: (figures: Figures) => void,
    first: (figures: Figures) => void = () => {},
    onProblem: ((message: string) => void) | null = null,
  ): Promise<void> {
    let before: Sample | null = null;
    while (!this.#isStopped) {
      const startMs = performance.now();
      const look = this.#look();
      // If sampling stops while this sample is being taken, nobody waits for the sample any more. It may then fail because the connections close. Ignore that
      // error.
      look.catch(() => {});
      try {
        const sample = await Promise.race([look, this.#stopped]);
        if (sample === null) return;
        (before === null ? first : on)(figuresOf(before, sample));
        before = sample;
      } catch (error) {
        if (before === null || onProblem === null) throw error;
        onProblem((error as Error).message);
      }
      await within(systemTimers, this.#intervalMs - (performance.now() - startMs), this.#stopped);
    }
  }
}

async function watch(looks: Looks, terminal: TopTerminal): Promise<void> {
  let state: ViewState = viewAtStart;
  let figures: Figures | null = null;
  let problem: string | null = null;
  const show = (): void => terminal.show(draw(figures, state, terminal.size, { mark: colors.inverse, problem }));
  const take = (next: Figures): void => {
    problem = null;
    if (!state.isPaused) figures = next;
    show();
  };
  // Show the error and continue to take samples, because people often watch a broker restart.
  const onProblem = (message: string): void => {
    problem = message;
    show();
  };
  terminal.onKey((key) => {
    const next = onKey(state, key, rowCountOf(terminal.size));
    if (next === null) return looks.stop();
    state = next;
    show();
  });
  terminal.onResize(show);
  try {
    show();
    await looks.each(take, take, onProblem);
  } finally {
    terminal.close();
  }
}
