// Reads BSON in place and writes it as the JSON of MongoDB's Java driver. JavaScript objects in between would cost
// time, and would reorder fields whose names are numbers.
import { jsonDouble } from "@blumfeld/connect/data";
import { BSONType, Decimal128 } from "mongodb";

export interface JsonStyle {
  /** Which of the Java driver's JSON modes is written. They differ in which types get a tag such as `$numberLong`. */
  readonly mode: "strict" | "extended" | "relaxed" | "simplified";
  /** What separates members and items: a comma, with or without a space. */
  readonly comma: string;
}
export const relaxed: JsonStyle = { mode: "relaxed", comma: ", " };

/** The driver has -1 for this type, but type bytes are read without a sign here. */
const minKeyType = 255;
/** The subtype of binary data that repeats its length before the data. */
const oldBinarySubtype = 2;
const objectIdBytes = 12;

const fixedSizes: Readonly<Record<number, number>> = {
  [BSONType.double]: 8,
  [BSONType.undefined]: 0,
  [BSONType.objectId]: objectIdBytes,
  [BSONType.bool]: 1,
  [BSONType.date]: 8,
  [BSONType.null]: 0,
  [BSONType.int]: 4,
  [BSONType.timestamp]: 8,
  [BSONType.long]: 8,
  [BSONType.decimal]: 16,
  [BSONType.maxKey]: 0,
  [minKeyType]: 0,
};

/**
 * Some BSON values begin with a 32-bit length. Returns how many bytes of a value of this type that length does not
 * count. The value's whole size is the sum of the two.
 */
function uncountedBytes(type: number): number {
  if (type === BSONType.object || type === BSONType.array || type === BSONType.javascriptWithScope) return 0;
  // The others do not count the four bytes of the length. Binary data also has a subtype, and a pointer an id.
  if (type === BSONType.binData) return 4 + 1;
  return type === BSONType.dbPointer ? 4 + objectIdBytes : 4;
}

/** The end of the year 9999. Later dates are written as numbers. */
const isoDateMsMax = 253_402_300_799_999n;
const quoted = JSON.stringify;

/**
 * A view of one value within BSON, which is decoded only on request. `type` is one of the driver's `BSONType`. The
 * getters do not check it: the caller has to know which one fits.
 */
export class RawBson {
  readonly #bytes: Buffer;
  readonly #at: number;
  readonly type: number;

  constructor(bytes: Buffer, at = 0, type: number = BSONType.object) {
    this.#bytes = bytes;
    this.#at = at;
    this.type = type;
  }

  /** The position after the value's last byte. */
  get #end(): number {
    const { type } = this;
    const fixed = fixedSizes[type];
    if (fixed !== undefined) return this.#at + fixed;
    // A regular expression is its pattern and its options, each ended by a zero byte.
    if (type === BSONType.regex) return this.#bytes.indexOf(0, this.#bytes.indexOf(0, this.#at) + 1) + 1;
    return this.#at + this.int32 + uncountedBytes(type);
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
  /** Reads a string. It follows a length of four bytes, and ends with a zero byte, which that length includes. */
  get text(): string {
    return this.#bytes.toString("utf8", this.#at + 4, this.#at + 3 + this.int32);
  }
  /**
   * Returns the data of a binary value. It follows the length (four bytes) and the subtype (one), and in the old
   * subtype a second length.
   */
  get binary(): Buffer {
    const { bytes } = this;
    return bytes.subarray(bytes[4] === oldBinarySubtype ? 9 : 5);
  }
  /** `t` is the time in seconds, and `i` counts the operations within that second. */
  get timestamp(): { t: number; i: number } {
    return { t: this.#bytes.readUInt32LE(this.#at + 4), i: this.#bytes.readUInt32LE(this.#at) };
  }

  /** Calls `each` for the fields of a document, or the items of an array. */
  map<T>(each: (value: RawBson, name: string) => T): T[] {
    const bytes = this.#bytes;
    const results: T[] = [];
    // Each field is a type byte, a name that ends with a zero byte, and the value. A zero byte ends the list.
    for (let at = this.#at + 4; bytes[at];) {
      let end = at + 1;
      while (bytes[end]) end++;
      const value = new RawBson(bytes, end + 1, bytes[at]);
      results.push(each(value, bytes.toString("utf8", at + 1, end)));
      at = value.#end;
    }
    return results;
  }

  /**
   * Returns the field with this ASCII name, or undefined if it is missing or null. Names are compared byte by byte, so
   * no string is made for them.
   */
  get(name: string): RawBson | undefined {
    const bytes = this.#bytes;
    for (let at = this.#at + 4; bytes[at];) {
      let end = at + 1;
      let isSame = true;
      for (; bytes[end]; end++) isSame &&= bytes[end] === name.charCodeAt(end - at - 1);
      const value = new RawBson(bytes, end + 1, bytes[at]);
      if (isSame && end - at - 1 === name.length) return value.type === BSONType.null ? undefined : value;
      at = value.#end;
    }
    return undefined;
  }

  /** Writes the value as MongoDB's Java driver does in this style. */
  json(style: JsonStyle): string {
    const { comma, mode } = style;
    switch (this.type) {
      case BSONType.double:
        return doubleJson(this.#bytes.readDoubleLE(this.#at), style);
      case BSONType.string:
        return quoted(this.text);
      case BSONType.object:
        return `{${this.map((value, name) => `${quoted(name)}: ${value.json(style)}`).join(comma)}}`;
      case BSONType.array:
        return `[${this.map((value) => value.json(style)).join(comma)}]`;
      case BSONType.objectId:
        return tagged("$oid", this.bytes.toString("hex"), style);
      case BSONType.bool:
        return this.#bytes[this.#at] ? "true" : "false";
      case BSONType.date:
        return dateJson(this.int64, style);
      case BSONType.null:
        return "null";
      case BSONType.int:
        return mode === "extended" ? `{"$numberInt": "${this.int32}"}` : String(this.int32);
      case BSONType.long:
        return mode === "strict" || mode === "extended" ? `{"$numberLong": "${this.int64}"}` : String(this.int64);
      case BSONType.decimal:
        return tagged("$numberDecimal", new Decimal128(this.bytes).toString(), style);
      default:
        return this.#rareJson(style);
    }
  }

  /** Continues `json` for the types that few documents have. */
  #rareJson(style: JsonStyle): string {
    const { comma, mode } = style;
    const { bytes } = this;
    switch (this.type) {
      case BSONType.binData: {
        const data = this.binary.toString("base64");
        const subtype = bytes.toString("hex", 4, 5).toUpperCase();
        if (mode === "simplified") return `"${data}"`;
        return mode === "strict"
          ? `{"$binary": "${data}"${comma}"$type": "${subtype}"}`
          : `{"$binary": {"base64": "${data}"${comma}"subType": "${subtype}"}}`;
      }
      case BSONType.undefined:
        return '{"$undefined": true}';
      case BSONType.regex: {
        const parts = bytes.toString().split("\0");
        const [pattern, options] = parts.map((part) => quoted(part));
        return mode === "strict"
          ? `{"$regex": ${pattern}${comma}"$options": ${options}}`
          : `{"$regularExpression": {"pattern": ${pattern}${comma}"options": ${options}}}`;
      }
      case BSONType.dbPointer: {
        const id = new RawBson(bytes, bytes.length - objectIdBytes, BSONType.objectId);
        const pointer = `{"$ref": ${quoted(this.text)}${comma}"$id": ${id.json(style)}}`;
        return mode === "extended" ? `{"$dbPointer": ${pointer}}` : pointer;
      }
      case BSONType.javascript:
        return `{"$code": ${quoted(this.text)}}`;
      case BSONType.symbol:
        return tagged("$symbol", this.text, style);
      case BSONType.javascriptWithScope: {
        const code = new RawBson(bytes, 4, BSONType.string);
        const scope = new RawBson(bytes, code.#end);
        return `{"$code": ${quoted(code.text)}${comma}"$scope": ${scope.json(style)}}`;
      }
      case BSONType.timestamp:
        return `{"$timestamp": {"t": ${this.timestamp.t}${comma}"i": ${this.timestamp.i}}}`;
      case BSONType.maxKey:
        return '{"$maxKey": 1}';
      case minKeyType:
        return '{"$minKey": 1}';
      default:
        throw new TypeError(`a document has a value of the unknown BSON type ${this.type}`);
    }
  }
}

/**
 * Writes a double, bare or as `{"$numberDouble": "1.5"}`. The strict mode never uses that tag, the extended mode always
 * does, and the others use it only for NaN and the infinities.
 */
function doubleJson(value: number, { mode }: JsonStyle): string {
  const isOrdinary = Number.isFinite(value);
  const text = isOrdinary ? jsonDouble(value) : String(value);
  const isBare = mode === "strict" || (mode !== "extended" && isOrdinary);
  return isBare ? text : `{"$numberDouble": "${text}"}`;
}

/**
 * The relaxed and the simplified mode write a date in ISO 8601 if it is within their range, and otherwise as a number.
 */
function dateJson(ms: bigint, style: JsonStyle): string {
  const { mode } = style;
  if (mode === "strict") return `{"$date": ${ms}}`;
  const isoDateMsMin = mode === "relaxed" ? 0n : -isoDateMsMax;
  if (mode === "extended" || ms < isoDateMsMin || ms > isoDateMsMax) return `{"$date": {"$numberLong": "${ms}"}}`;
  // Zeros at the end of the fraction are omitted.
  return tagged("$date", new Date(Number(ms)).toISOString().replace(/\.?0*Z$/, "Z"), style);
}

/** Writes a string with the tag of its type. The simplified mode has no tags. */
function tagged(tag: string, text: string, { mode }: JsonStyle): string {
  return mode === "simplified" ? quoted(text) : `{"${tag}": ${quoted(text)}}`;
}

/** Makes a document of these fields, or an array if `type` says so. */
export function rawOf(fields: readonly (readonly [string, RawBson])[], type: number = BSONType.object): RawBson {
  const parts = fields.flatMap(([name, value]) => [Buffer.of(value.type), Buffer.from(`${name}\0`), value.bytes]);
  const bytes = Buffer.concat([Buffer.alloc(4), ...parts, Buffer.of(0)]);
  bytes.writeInt32LE(bytes.length);
  return new RawBson(bytes, 0, type);
}
