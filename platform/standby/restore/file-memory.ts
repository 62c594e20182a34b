// Bounds the memory of the files that a restore reads ahead. Large files are read into buffers that are used again,
// because new memory for each would keep the garbage collector busy.
import { type CallBounds, mebibyte } from "@blumfeld/core/base";
import type { PlannedFile } from "./history.ts";

const aheadBytesMax = 48 * mebibyte;
const largeBytesMin = 4 * mebibyte;
/** Room for a file of the usual size. A store allocates its own memory for a file that does not fit. */
const bufferBytesMax = 16 * mebibyte;
/** Room for a file's header, and for what encryption adds. */
const spareBytes = mebibyte;

const sizeOf = ({ bytes, otherBytes = 0 }: PlannedFile): number => bytes + otherBytes;

export class FileMemory {
  readonly bounds: CallBounds<PlannedFile> = {
    bytesMax: aheadBytesMax,
    bytesOf: (file) => Math.max(sizeOf(file), sizeOf(file) < largeBytesMin ? 0 : this.#bufferBytes),
  };
  readonly #bufferBytes: number;
  readonly #unused: Buffer[] = [];

  constructor(files: readonly PlannedFile[]) {
    const largest = files.reduce((most, file) => Math.max(most, sizeOf(file)), 0);
    this.#bufferBytes = Math.min(bufferBytesMax, largest + spareBytes);
  }

  /** Undefined for a small file. */
  take(file: PlannedFile): Buffer | undefined {
    if (sizeOf(file) < largeBytesMin) return undefined;
    return this.#unused.pop() ?? Buffer.allocUnsafeSlow(this.#bufferBytes);
  }

  giveBack(buffer: Buffer | undefined): void {
    if (buffer !== undefined) this.#unused.push(buffer);
  }
}
