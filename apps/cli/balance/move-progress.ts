// Shows how far moves are: as a progress bar on a terminal, and elsewhere as a line now and then.
import { durationText } from "@blumfeld/operations/base/duration-text";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import type { CliIo } from "@blumfeld/terminal/io";

const lineEveryMs = 10_000;
const barWidth = 20;
const eraseLine = "\r\u001b[K";

export class MoveProgress {
  readonly #io: CliIo;
  readonly #beganMs = performance.now();
  #lineAtMs = lineEveryMs;
  #most = { partitions: 1, bytes: 0 };

  constructor(io: CliIo) {
    this.#io = io;
  }

  /** Takes what is left to move. */
  show(partitions: number, bytes: number): void {
    const most = { partitions: Math.max(this.#most.partitions, partitions), bytes: Math.max(this.#most.bytes, bytes) };
    this.#most = most;
    const done = 1 - (bytes > 0 ? bytes / most.bytes : partitions / most.partitions);
    const elapsedMs = performance.now() - this.#beganMs;
    const time = done > 0 ? `, about ${durationText((elapsedMs * (1 - done)) / done)}` : "";
    const text = `left to move: ${partitions} partitions, ${bytesText(bytes)}${time}`;
    const bar = "█".repeat(Math.round(done * barWidth)).padEnd(barWidth, "░");
    if (this.#io.isTerminal) this.#io.error(eraseLine + `${bar} ${text}`.slice(0, this.#io.columnCount - 1));
    else if (elapsedMs >= this.#lineAtMs) {
      this.#lineAtMs = elapsedMs + lineEveryMs;
      this.#io.error(`${text}\n`);
    }
  }

  end(): void {
    if (this.#io.isTerminal) this.#io.error(eraseLine);
  }
}
