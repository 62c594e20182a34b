// Reads one value after another from bytes, for formats that need no schema. Every read beyond the end throws, so damaged bytes are noticed.
import { ByteCursor } from "@blumfeld/core/base";

/** How deep values may be nested. */
const depthMax = 100;

export class ValueReader extends ByteCursor {
  #depth = 0;

  protected malformed(): Error {
    return new RangeError(`it ends at byte ${this.end} too early`);
  }

  /** Reads an integer of up to eight bytes, the highest byte first. */
  whole(length: number): bigint {
    return BigInt(`0x${this.view(length).toString("hex") || "0"}`);
  }

  signed(length: number): bigint {
    return BigInt.asIntN(length * 8, this.whole(length));
  }

  /** Reads a length or a count. Throws if it is larger than the number of bytes that are left, because each counted item takes at least one byte. */
  count(length: number): number {
    const count = this.whole(length);
    if (count > BigInt(this.rest)) throw new RangeError(`it has no room for ${count} more`);
    return Number(count);
  }

  /** Reads a value that may contain others of its kind. Throws if they are nested too deeply. */
  nested<Value>(read: () => Value): Value {
    if (++this.#depth > depthMax) throw new RangeError(`it is nested deeper than ${depthMax} levels`);
    const value = read();
    this.#depth--;
    return value;
  }

  /** Returns the value. Throws if there are bytes left after it. */
  last<Value>(value: Value): Value {
    if (!this.isAtEnd) throw new RangeError(`the value ends at byte ${this.position} of ${this.end}`);
    return value;
  }
}

/** Writes the members of an object in their order. JSON allows only texts as names of members, so any other key is put in quotes: 5 becomes `"5"`. */
export const objectText = (members: readonly (readonly [key: string, value: string])[]): string =>
  `{${members.map(([key, value]) => `${keyText(key)}:${value}`).join(",")}}`;

function keyText(key: string): string {
  if (key.startsWith('"')) return key;
  // Quoting doubles the backslashes of the keys inside this key, so thirty bytes could become a gigabyte.
  if (key.includes("\\".repeat(15))) throw new RangeError("it has keys that are nested too deeply in other keys");
  return JSON.stringify(key);
}

export const listText = (items: readonly string[]): string => `[${items.join(",")}]`;
