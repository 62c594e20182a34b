// Finds the field at which the bytes of a message stop making sense. It reads parts of the message several times, so it is used only for messages that could
// not be decoded.
import { mebibyte } from "@blumfeld/core/base";
import { ValueError } from "../../schema.ts";
import { protobufLimits } from "../base/limits.ts";
import { type FieldPlan, type TypePlan, wireOf } from "./plan.ts";
import { cursor, readVarint } from "./read.ts";
import { readScalar, skip } from "./support.ts";

/**
 * If a message cannot be decoded, the codec looks for the field that has the wrong bytes, so that the error can name it. This search ends after it has read
 * this many bytes. The error then names only an outer field, or none.
 */
const locatedBytesMax = 4 * mebibyte;

/** The path of the innermost field whose bytes are wrong, such as `items[2].price`. Empty if the mistake is in no field of the schema. */
export function locateBytes(plan: TypePlan, buffer: Buffer): string {
  cursor.room = protobufLimits.valuePropertiesMax;
  return new Search(buffer).in(plan, 0, buffer.length);
}

class Search {
  readonly #buffer: Buffer;
  #bytesLeft = locatedBytesMax;

  constructor(buffer: Buffer) {
    this.#buffer = buffer;
  }

  in(plan: TypePlan, start: number, end: number): string {
    const counts = new Map<FieldPlan, number>();
    for (let p = start; p < end;) {
      let name = "";
      try {
        const tag = readVarint(this.#buffer, p) >>> 0;
        const position = cursor.p;
        const field = plan.fields.find(({ number }) => number === tag >>> 3);
        if (field !== undefined) {
          const count = counts.get(field) ?? 0;
          counts.set(field, count + 1);
          name = field.shape === "list" ? `${field.name}[${count}]` : field.name;
        }
        p = skip(this.#buffer, position, tag, end, 0);
        if (p > end) return name;
        if (field === undefined || field.shape === "map" || (tag & 7) !== wireOf(field)) continue;
        if (field.scalar !== undefined) readScalar(field.scalar, field.isText, this.#buffer, position, end);
        const inner = field.message === undefined || field.isGroup ? null : this.#inMessage(field.message, position, p);
        if (inner !== null) return inner === "" ? name : `${name}.${inner}`;
      } catch (error) {
        if (error instanceof ValueError) return name;
        throw error;
      }
    }
    return "";
  }

  /**
   * Looks for the wrong bytes in the length-prefixed message at `position`. Returns the path of the innermost field that has them, or an empty text if they are
   * in no field. Returns null if the message can be decoded, or if the search has reached its limit, `locatedBytesMax`.
   */
  #inMessage(message: TypePlan, position: number, end: number): string | null {
    readVarint(this.#buffer, position);
    const start = cursor.p;
    this.#bytesLeft -= end - start;
    if (this.#bytesLeft < 0) return null;
    try {
      message.decode(this.#buffer, start, end, 0, 0);
      return null;
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      return this.in(message, start, end) || error.path;
    }
  }
}
