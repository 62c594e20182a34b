// Raises a notice if at-least-once work starts again after it has written results beyond its stored position.
import type { InputMarks } from "./input-ledger.ts";
import type { NoticeBoard } from "./notice.ts";

/** A mark has the form of a position, of which only the offset is used here. */
const markOf = (isAhead: boolean) => ({
  topicId: "",
  partitionCount: 1,
  start: 0,
  offset: Number(isAhead),
  empty: null,
});

export class CrashWatch {
  readonly #board: Pick<NoticeBoard, "raise">;
  readonly #marks: InputMarks;
  readonly #name: string;

  /** `runner` tells the tasks or servers of one piece of work apart. */
  constructor(board: Pick<NoticeBoard, "raise">, marks: InputMarks, runner: string) {
    this.#board = board;
    this.#marks = marks;
    // No topic's name has a colon, so no partition's mark has this name.
    this.#name = `${runner}:ahead`;
  }

  /** Whether the work has results beyond its stored position, by what it has last said. */
  get isAhead(): boolean {
    return this.#marks.get(this.#name)?.offset === 1;
  }

  /** Call this before the work starts. `advice` is a sentence that says how to prevent further repeats. */
  async onStart(advice: string): Promise<void> {
    if (!this.isAhead) return;
    await this.#board.raise({
      subject: "repeats",
      kind: "doubtful",
      text: `Records may be repeated: this work was interrupted between two commits, and has begun again at the last one. Sums and counts of its output may be too high. ${advice}`,
    });
    this.onStored();
  }

  /** Call this when the work writes results. */
  onResults(): void {
    if (!this.isAhead) this.#marks.set(new Map([[this.#name, markOf(true)]]));
  }

  /** Call this when the stored position covers all results. */
  onStored(): void {
    if (this.isAhead) this.#marks.set(new Map([[this.#name, markOf(false)]]));
  }
}
