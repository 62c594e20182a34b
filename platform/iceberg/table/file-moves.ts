// Tells a table's key index where this process's merges have put the rows of their files. Losing a move is harmless,
// because the index then reads the keys of the merged file.
import { sum } from "@blumfeld/core/base";

export interface MovedFile {
  readonly path: string;
  /** A 1 for each row that was not copied. */
  readonly omitted: Uint8Array;
  /** The position of its first copied row in the output. The others follow in their order. */
  readonly start: number;
}

export interface FileMove {
  readonly inputs: readonly MovedFile[];
  readonly outputPath: string;
}

/** Each row of a waiting move takes a byte. */
export const waitingRowsMax = 16_000_000;

export class FileMoves {
  /** Null until an index has asked, so that a table without keys collects nothing. */
  #waiting: FileMove[] | null = null;
  #rowCount = 0;

  add(move: FileMove): void {
    this.#rowCount += sum(move.inputs, ({ omitted }) => omitted.length);
    if (this.#rowCount <= waitingRowsMax) this.#waiting?.push(move);
  }

  /** The moves since the last call, the oldest first. */
  take(): readonly FileMove[] {
    const moves = this.#waiting ?? [];
    this.#waiting = [];
    this.#rowCount = 0;
    return moves;
  }
}
