// Finds whole lines in the bytes of a file that may still grow. Lines end with \n, \r\n or \r, as in Kafka's file connector. Opens no file.
import { isAscii } from "node:buffer";

const newline = 0x0a;
const carriageReturn = 0x0d;
const nothing = Buffer.alloc(0);

export interface Line {
  readonly text: string;
  /** The position in the file after the line and its line break. */
  readonly position: number;
}

export class LineReader {
  /** Bytes that are read and not yet returned as lines. They begin at `#position`. */
  #rest: Buffer = nothing;
  /**
   * The bytes of `#rest`, each as one character. Searching and slicing a text costs a fraction of a call of Buffer's native code, which each line would
   * otherwise need twice.
   */
  #restText = "";
  /** Whether `#rest` has only ASCII, so that a slice of `#restText` is the text of a line. */
  #isAscii = true;
  #position: number;
  /** Whether any \r was read. Only then can a line end with \r or \r\n, and a \r at the end of the bytes may be the first half of \r\n. */
  #hasReturns = false;

  constructor(position: number) {
    this.#position = position;
  }

  /** Where the next bytes have to be read from. */
  get readPosition(): number {
    return this.#position + this.#rest.length;
  }

  get restBytes(): number {
    return this.#rest.length;
  }

  /** Adds the next bytes of the file. They must not be changed afterwards. */
  add(bytes: Buffer): void {
    this.#isAscii = (this.#isAscii || isAscii(this.#rest)) && isAscii(bytes);
    this.#restText += bytes.toString("latin1");
    this.#rest = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes]);
    this.#hasReturns ||= bytes.includes(carriageReturn);
  }

  /** Returns up to `countMax` whole lines. */
  take(countMax: number): Line[] {
    const rest = this.#rest;
    const restText = this.#restText;
    const lines: Line[] = [];
    let start = 0;
    // The positions of the next \n and the next \r. Each is searched for again only when the loop has passed it. A search for each line would read the same
    // bytes again and again.
    let newlineAt = restText.indexOf("\n");
    let returnAt = this.#hasReturns ? restText.indexOf("\r") : -1;
    while (lines.length < countMax) {
      if (newlineAt >= 0 && newlineAt < start) newlineAt = restText.indexOf("\n", start);
      if (returnAt >= 0 && returnAt < start) returnAt = restText.indexOf("\r", start);
      const isReturn = returnAt >= 0 && (newlineAt < 0 || returnAt < newlineAt);
      const end = isReturn ? returnAt : newlineAt;
      if (end < 0 || (isReturn && end === rest.length - 1)) break;
      const next = rest[end] === carriageReturn && rest[end + 1] === newline ? end + 2 : end + 1;
      const text = this.#isAscii ? restText.slice(start, end) : rest.toString("utf8", start, end);
      lines.push({ text, position: this.#position + next });
      start = next;
    }
    // Once all bytes that were read have been returned as lines, `#rest` no longer refers to them. Their memory can then be reused.
    this.#rest = start === rest.length ? nothing : rest.subarray(start);
    this.#restText = restText.slice(start);
    this.#position += start;
    return lines;
  }
}
