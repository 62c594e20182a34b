// Finds the objects in a stream of JSON objects, one after another with or without white space between them. It only looks for where an object
// ends; JsonReader finds out whether it is valid.
import { ByteCollector } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";
import { problemAtByte } from "./json-reader.ts";

const quote = 0x22;
const backslash = 0x5c;
/** Some programs write this mark at the beginning of a text in UTF-8. It is skipped there. */
const byteOrderMark = [0xef, 0xbb, 0xbf];
/** The end of a text is searched byte by byte up to this length, and then with `Buffer.indexOf`, which is faster only for long texts. */
const shortLength = 64;

/**
 * Called with objects that follow each other, perhaps with white space between them. `ends`: for each object, the position after it in `bytes`. `before`: how
 * many bytes of the stream come before `bytes`.
 */
export type OnObjects = (bytes: Buffer, ends: readonly number[], before: number) => void;

export class ObjectSplitter {
  /** The bytes of the incomplete object that arrived in earlier chunks. */
  readonly #held = new ByteCollector();
  #depth = 0;
  #isText = false;
  /** Whether the previous chunk ended with a backslash inside a text, so that the next byte is escaped. */
  #isEscaped = false;
  /** How many bytes of the stream came before the current chunk. */
  #before = 0;
  /** The position of the next backslash in the current chunk, as the last search has found it; the chunk's length if there is none. */
  #backslashAt = -1;

  /** How many bytes of an incomplete object are kept until the rest of it arrives. */
  get heldBytes(): number {
    return this.#held.length;
  }

  /**
   * Calls back with the objects that the chunk completes. The bytes are a view of the chunk. Only an object that has begun in an earlier chunk is copied, and
   * is passed on in a call of its own. Throws a JsonProblem if something else than an object begins, or if an object is too large. The objects before that are
   * passed on first.
   */
  push(chunk: Buffer, onObjects: OnObjects): void {
    /** `first`: where the first object that is wholly in the chunk begins. `ends`: the ends of all such objects, counted from `first`. */
    let first = 0;
    const ends: number[] = [];
    let start = 0;
    let at = 0;
    this.#backslashAt = -1;
    if (this.#isEscaped && chunk.length > 0) {
      this.#isEscaped = false;
      at = 1;
    }
    try {
      while (at < chunk.length) {
        if (this.#isText) {
          at = this.#endOfText(chunk, at);
          continue;
        }
        const byte = chunk[at++]!;
        if (this.#depth === 0) {
          if (byte === 0x7b) {
            start = at - 1;
            this.#depth = 1;
          } else if (byte > 0x20 && byte !== byteOrderMark[this.#before + at - 1])
            throw problemAtByte("an object is expected", this.#before + at - 1);
        } else if (byte === quote) this.#isText = true;
        else if (byte === 0x7b || byte === 0x5b) this.#depth++;
        else if ((byte === 0x7d || byte === 0x5d) && --this.#depth === 0) {
          if (this.#held.length > 0) {
            this.#held.push(chunk.subarray(0, at));
            const bytes = this.#held.take();
            onObjects(bytes, [bytes.length], this.#before + at - bytes.length);
          } else {
            if (ends.length === 0) first = start;
            ends.push(at - first);
          }
        }
      }
    } finally {
      if (ends.length > 0) onObjects(chunk.subarray(first, first + ends.at(-1)!), ends, this.#before + first);
    }
    if (this.#depth > 0) this.#hold(chunk.subarray(start), this.#before + start);
    this.#before += chunk.length;
  }

  /** Call this at the end of the stream. Throws a JsonProblem if an object is incomplete. */
  end(): void {
    if (this.#depth > 0) throw problemAtByte("the last object is incomplete", this.#before);
  }

  /** Keeps the beginning of an object until the rest of it arrives. */
  #hold(bytes: Buffer, position: number): void {
    this.#held.push(bytes);
    if (this.#held.length > restLimits.streamedRecordBytesMax)
      throw problemAtByte(`a record is larger than ${restLimits.streamedRecordBytesMax} bytes`, position);
  }

  /**
   * `from` is a position inside a JSON string. Returns the position after the string's closing quotation mark. If the string does not end in this chunk,
   * returns a position at or after the chunk's end.
   */
  #endOfText(chunk: Buffer, from: number): number {
    // Most JSON strings are short, such as keys. Reading them byte by byte costs less than a call of `Buffer.indexOf`.
    const near = Math.min(chunk.length, from + shortLength);
    for (let at = from; at < near; at++) {
      const byte = chunk[at]!;
      if (byte === quote) {
        this.#isText = false;
        return at + 1;
      }
      if (byte === backslash) return this.#afterEscape(chunk, at);
    }
    const end = chunk.indexOf(quote, near);
    const until = end < 0 ? chunk.length : end;
    if (this.#backslashAt < near) {
      const found = chunk.indexOf(backslash, near);
      this.#backslashAt = found < 0 ? chunk.length : found;
    }
    if (this.#backslashAt < until) return this.#afterEscape(chunk, this.#backslashAt);
    this.#isText = end < 0;
    return until + 1;
  }

  #afterEscape(chunk: Buffer, backslashAt: number): number {
    this.#isEscaped = backslashAt + 2 > chunk.length;
    return backslashAt + 2;
  }
}
