// Stores a notice when work drops nearly all its records. Its evidence forgets that at a restart.
import type { NoticeBoard } from "./notice.ts";

export class DropNotice {
  readonly #board: Pick<NoticeBoard, "raise" | "list">;
  readonly #nextStep: string;
  #droppedCount = 0;

  /** `nextStep`: a sentence that says where the user finds the reasons. */
  constructor(board: Pick<NoticeBoard, "raise" | "list">, nextStep: string) {
    this.#board = board;
    this.#nextStep = nextStep;
  }

  /** Takes the evidence's `droppedInBulk`. A dismissed notice returns only if more records are dropped. */
  async update(droppedCount: number): Promise<void> {
    const isDue = droppedCount > this.#droppedCount;
    // A notice about late or skipped records already says the same, and more exactly.
    if (isDue && !this.#board.list().some(({ subject }) => /^(dropped|late|skipped)\b/.test(subject))) {
      const text = `Nearly all records of some time were faulty or late, and at least ${droppedCount} were dropped. ${this.#nextStep}`;
      await this.#board.raise({ subject: "dropped", kind: "missing", text });
    }
    this.#droppedCount = droppedCount;
  }
}
