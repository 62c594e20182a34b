// Reads BSON in place and writes it as the JSON of MongoDB's Java driver. JavaScript objects in between would cost
// time, and would reorder fields whose names are numbers.
import { jsonDouble } from "@blumfeld/connect/data";
import { Decimal128 } from "mongodb";

export interface JsonStyle {
  readonly mode: "strict" | "extended" | "relaxed" | "simplified";
  readonly comma: string;
}
export const relaxed: JsonStyle = { mode: "relaxed", comma: ", " };

const fixedSizes: Readonly<Record<number, number>> = {
  1: 8,
  6: 0,
  7: 12,
  8: 1,
  9: 8,
  10: 0,
  16: 4,
  17: 8,
  18: 8,
  19: 16,
  127: 0,
  255: 0,
};
const isoDateMsMax = 253_402_300_799_999n;
const quoted = JSON.stringify;

/** A value within BSON. `type` is the type's number in the BSON specification; 3 is a document. */
export class Raw {
  readonly #bytes: Buffer;
  readonly #at: number;
  readonly type: number;

  constructor(bytes: Buffer, at = 0, type = 3) {
    this.#bytes = bytes;
    this.#at = at;
    this.type = type;
  }

  get #end(): number {
    const { type } = this;
    const fixed = fixedSizes[type];
    if (fixed !== undefined) return this.#at + fixed;
    if (type === 11) return this.#bytes.indexOf(0, this.#bytes.indexOf(0, this.#at) + 1) + 1;
    const more = type === 3 || type === 4 || type === 15 ? 0 : type === 5 ? 5 : type === 12 ? 16 : 4;
    return this.#at + this.int32 + more;
  }

  get bytes(): Buffer {
    return this.#bytes.subarray(this.#at, this.#end);
  }
  get int32(): number {
    return this.#bytes.readInt32LE(this.#at);
  }
  get int64(): bigint {
    return this.#bytes.readBigInt64LE(this.#at);
  }
  get text(): string {
    return this.#bytes.toString("utf8", this.#at + 4, this.#at + 3 + this.int32);
  }
  get timestamp(): { t: number; i: number } {
    return { t: this.#bytes.readUInt32LE(this.#at + 4), i: this.#bytes.readUInt32LE(this.#at) };
  }

  /** Calls `each` for the fields of a document, or the items of an array. */
  map<T>(each: (value: Raw, name: string) => T): T[] {
    const bytes = this.#bytes;
    const results: T[] = [];
    for (let at = this.#at + 4; bytes[at]; ) {
      let end = at + 1;
      while (bytes[end]) end++;
      const value = new Raw(bytes, end + 1, bytes[at]);
      results.push(each(value, bytes.toString("utf8", at + 1, end)));
      at = value.#end;
    }
    return results;
  }

  /** The field with this ASCII name. Undefined if it is missing or null. */
  get(name: string): Raw | undefined {
    const bytes = this.#bytes;
    for (let at = this.#at + 4; bytes[at]; ) {
      let end = at + 1;
      let isSame = true;
      for (; bytes[end]; end++) isSame &&= bytes[end] === name.charCodeAt(end - at - 1);
      const value = new Raw(bytes, end + 1, bytes[at]);
      if (isSame && end - at - 1 === name.length) return value.type === 10 ? undefined : value;
      at = value.#end;
    }
    return undefined;
  }

  json(style: JsonStyle): string {
    const { comma, mode } = style;
    switch (this.type) {
      case 1: {
        const value = this.#bytes.readDoubleLE(this.#at);
        const text = Number.isFinite(value) ? jsonDouble(value) : String(value);
        return mode === "strict" || (mode !== "extended" && Number.isFinite(value))
          ? text
          : `{"$numberDouble": "${text}"}`;
      }
      case 2:
        return quoted(this.text);
      case 3:
        return `{${this.map((value, name) => `${quoted(name)}: ${value.json(style)}`).join(comma)}}`;
      case 4:
        return `[${this.map((value) => value.json(style)).join(comma)}]`;
      case 7:
        return tagged("$oid", this.bytes.toString("hex"), style);
      case 8:
        return this.#bytes[this.#at] ? "true" : "false";
      case 9: {
        const ms = this.int64;
        if (mode === "strict") return `{"$date": ${ms}}`;
        if (mode === "extended" || ms < (mode === "relaxed" ? 0n : -isoDateMsMax) || ms > isoDateMsMax)
          return `{"$date": {"$numberLong": "${ms}"}}`;
        return tagged("$date", new Date(Number(ms)).toISOString().replace(/\.?0*Z$/, "Z"), style);
      }
      case 10:
        return "null";
      case 16:
        return mode === "extended" ? `{"$numberInt": "${this.int32}"}` : String(this.int32);
      case 18:
        return mode === "strict" || mode === "extended" ? `{"$numberLong": "${this.int64}"}` : String(this.int64);
      case 19:
        return tagged("$numberDecimal", new Decimal128(this.bytes).toString(), style);
      default:
        return this.#rareJson(style);
    }
  }

  #rareJson(style: JsonStyle): string {
    const { comma, mode } = style;
    const { bytes } = this;
    switch (this.type) {
      case 5: {
        const data = bytes.toString("base64", bytes[4] === 2 ? 9 : 5);
        const kind = bytes.toString("hex", 4, 5).toUpperCase();
        if (mode === "simplified") return `"${data}"`;
        return mode === "strict"
          ? `{"$binary": "${data}"${comma}"$type": "${kind}"}`
          : `{"$binary": {"base64": "${data}"${comma}"subType": "${kind}"}}`;
      }
      case 6:
        return '{"$undefined": true}';
      case 11: {
        const [pattern, options] = bytes
          .toString()
          .split("\0")
          .map((part) => quoted(part));
        return mode === "strict"
          ? `{"$regex": ${pattern}${comma}"$options": ${options}}`
          : `{"$regularExpression": {"pattern": ${pattern}${comma}"options": ${options}}}`;
      }
      case 12: {
        const pointer = `{"$ref": ${quoted(this.text)}${comma}"$id": ${new Raw(bytes, bytes.length - 12, 7).json(style)}}`;
        return mode === "extended" ? `{"$dbPointer": ${pointer}}` : pointer;
      }
      case 13:
        return `{"$code": ${quoted(this.text)}}`;
      case 14:
        return tagged("$symbol", this.text, style);
      case 15: {
        const code = new Raw(bytes, 4, 2);
        return `{"$code": ${quoted(code.text)}${comma}"$scope": ${new Raw(bytes, code.#end).json(style)}}`;
      }
      case 17:
        return `{"$timestamp": {"t": ${this.timestamp.t}${comma}"i": ${this.timestamp.i}}}`;
      case 127:
        return '{"$maxKey": 1}';
      case 255:
        return '{"$minKey": 1}';
      default:
        throw new TypeError(`a document has a value of the unknown BSON type ${this.type}`);
    }
  }
}

function tagged(tag: string, text: string, { mode }: JsonStyle): string {
  return mode === "simplified" ? quoted(text) : `{"${tag}": ${quoted(text)}}`;
}

/** Makes a document of fields, or with the type 4 an array. */
export function rawOf(fields: readonly (readonly [string, Raw])[], type = 3): Raw {
  const parts = fields.flatMap(([name, value]) => [Buffer.of(value.type), Buffer.from(`${name}\0`), value.bytes]);
  const bytes = Buffer.concat([Buffer.alloc(4), ...parts, Buffer.of(0)]);
  bytes.writeInt32LE(bytes.length);
  return new Raw(bytes, 0, type);
}
