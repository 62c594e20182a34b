// Shows a progress bar while a node opens its partitions, but only at a terminal, and only if the start takes long.

import type { CliIo } from "@blumfeld/terminal/io";
import type { SingleBar } from "cli-progress";

/** The progress bar appears only if the node's start takes longer than this. */
export const barDelayMs = 500;

export interface Progress {
  readonly loaded: number;
  readonly total: number;
  readonly checkedBytes?: number;
  readonly bytesToCheck?: number;
}

export class LoadingBar {
  readonly #io: CliIo;
  readonly #startedMs = performance.now();
  #bar: SingleBar | null = null;
  #loading = false;
  #ended = false;

  constructor(io: CliIo) {
    this.#io = io;
  }

  /**
   * Shows how many partitions have been opened. If the broker has to check its logs first, as after an unclean shutdown, shows how many bytes have been
   * checked.
   */
  show(progress: Progress): void {
    if (this.#ended || !this.#io.isTerminal || performance.now() - this.#startedMs < barDelayMs) return;
    const { checkedBytes = 0, bytesToCheck = 0, loaded } = progress;
    const areBytes = bytesToCheck > 0;
    const total = areBytes ? megabytes(bytesToCheck) : progress.total;
    const value = areBytes ? megabytes(checkedBytes) : loaded;
    const payload = { unit: areBytes ? "MB" : "partitions" };
    if (this.#bar !== null) {
      this.#bar.setTotal(total);
      this.#bar.update(value, payload);
    } else if (!this.#loading) {
      this.#loading = true;
      void import("cli-progress").then(({ default: { Presets, SingleBar } }) => {
        if (this.#ended) return;
        this.#bar = new SingleBar(
          { format: "checking logs {bar} {value} of {total} {unit}, {eta_formatted} left", clearOnComplete: true },
          Presets.shades_classic,
        );
        this.#bar.start(total, value, payload);
      });
    }
  }

  end(): void {
    this.#ended = true;
    this.#bar?.stop();
  }
}

function megabytes(bytes: number): number {
  return Math.ceil(bytes / 1e6);
}
