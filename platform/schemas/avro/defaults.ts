// Defaults of fields: checks whether a default fits its type, and converts it to Avro's binary form, which a codec then reads like any other value.
import { SchemaError } from "../schema.ts";
import { isJsonArray, isJsonObject, type Json, type JsonObject, writeJson } from "./json.ts";
import { avroLimits } from "./limits.ts";
import { type AvroType, branchName } from "./types.ts";

/**
 * Whether Avro's Java library accepts the default. For an enum or a fixed type it accepts any text, without comparing symbols or sizes. If a record's default
 * leaves out a field, that field needs a default itself.
 */
export function fitsDefault(type: AvroType, value: Json): boolean {
  return new DefaultCheck().fits(type, value);
}

/** Checks defaults, and remembers the results, because nested unions of records would otherwise be tried in exponentially many ways. */
class DefaultCheck {
  readonly #answers = new Map<Json, Map<AvroType, boolean>>();
  #steps = 0;

  fits(type: AvroType, value: Json): boolean {
    if (++this.#steps > avroLimits.defaultStepsMax)
      throw new SchemaError(`a default takes more than ${avroLimits.defaultStepsMax} steps to compare with its type`);
    if (value === null || typeof value !== "object") return this.#fitsPlain(type, value);
    let answers = this.#answers.get(value);
    if (answers === undefined) {
      answers = new Map();
      this.#answers.set(value, answers);
    }
    let answer = answers.get(type);
    if (answer === undefined) {
      answer = this.#fitsNested(type, value);
      answers.set(type, answer);
    }
    return answer;
  }

  #fitsPlain(type: AvroType, value: null | boolean | string | bigint | number): boolean {
    switch (type.kind) {
      case "null":
        return value === null;
      case "boolean":
        return typeof value === "boolean";
      case "int":
        return typeof value === "bigint" && BigInt.asIntN(32, value) === value;
      case "long":
        return typeof value === "bigint" && BigInt.asIntN(64, value) === value;
      case "float":
      case "double":
        return typeof value === "bigint" || typeof value === "number";
      case "string":
      case "bytes":
      case "enum":
      case "fixed":
        return typeof value === "string";
      case "union":
        return type.branches.some((branch) => this.fits(branch, value));
      default:
        return false;
    }
  }

  #fitsNested(type: AvroType, value: Json): boolean {
    if (type.kind === "union") return type.branches.some((branch) => this.fits(branch, value));
    if (type.kind === "array") return isJsonArray(value) && value.every((item) => this.fits(type.items, item));
    if (!isJsonObject(value)) return false;
    if (type.kind === "map") return [...value.values()].every((member) => this.fits(type.values, member));
    if (type.kind !== "record") return false;
    return type.fields.every((field) => {
      const member = value.get(field.name);
      return member === undefined ? field.defaultValue !== undefined : this.fits(field.type, member);
    });
  }
}

/** Converts a default to Avro's binary form. Throws a SchemaError if it is not a value of the type, which is possible in stored schemas. */
export function defaultBytes(type: AvroType, value: Json): Buffer {
  const writer = new DefaultWriter();
  writer.write(type, value);
  return writer.finish();
}

class DefaultWriter {
  readonly #check = new DefaultCheck();
  readonly #pieces: Uint8Array[] = [];
  #size = 0;
  #depth = 0;
  #steps = 0;

  finish(): Buffer {
    return Buffer.concat(this.#pieces, this.#size);
  }

  write(type: AvroType, value: Json): void {
    // A record's default may leave out fields. The defaults of these fields may leave out fields too, and so on without end. These limits stop that.
    if (++this.#depth > avroLimits.valueDepthMax)
      throw new SchemaError(`a default is nested deeper than ${avroLimits.valueDepthMax} levels`);
    if (++this.#steps > avroLimits.defaultStepsMax)
      throw new SchemaError(`a default has more than ${avroLimits.defaultStepsMax} values inside`);
    this.#writeInside(type, value);
    this.#depth--;
  }

  #writeInside(type: AvroType, value: Json): void {
    switch (type.kind) {
      case "null":
        return this.#expect(value === null, type, value);
      case "boolean":
        this.#expect(typeof value === "boolean", type, value);
        return this.#add(Uint8Array.of(value === true ? 1 : 0));
      case "int":
      case "long":
        this.#expect(typeof value === "bigint" && BigInt.asIntN(64, value) === value, type, value);
        return this.#add(longBytes(value as bigint));
      case "float":
      case "double":
        return this.#number(type.kind, value);
      case "string":
        return this.#bytes(Buffer.from(this.#text(type, value), "utf8"));
      case "bytes":
        return this.#bytes(Buffer.from(this.#text(type, value), "latin1"));
      case "fixed":
        return this.#fixed(type.size, Buffer.from(this.#text(type, value), "latin1"));
      case "enum": {
        const index = type.symbols.indexOf(this.#text(type, value));
        this.#expect(index >= 0, type, value);
        return this.#add(longBytes(BigInt(index)));
      }
      default:
        this.#nested(type, value);
    }
  }

  #nested(type: AvroType, value: Json): void {
    if (type.kind === "union") {
      const index = type.branches.findIndex((branch) => this.#check.fits(branch, value));
      this.#expect(index >= 0, type, value);
      this.#add(longBytes(BigInt(index)));
      this.write(type.branches[index]!, value);
    } else if (type.kind === "array") {
      this.#expect(isJsonArray(value), type, value);
      this.#block(value as readonly Json[], (item) => this.write(type.items, item));
    } else if (type.kind === "map") {
      this.#expect(isJsonObject(value), type, value);
      this.#block([...(value as JsonObject)], ([key, member]) => {
        this.#bytes(Buffer.from(key, "utf8"));
        this.write(type.values, member);
      });
    } else if (type.kind === "record") {
      this.#expect(isJsonObject(value), type, value);
      for (const field of type.fields) {
        const given = (value as JsonObject).get(field.name);
        const member = given === undefined ? field.defaultValue : given;
        if (member === undefined) throw new SchemaError(`a default of ${type.name} has no field ${field.name}`);
        this.write(field.type, member);
      }
    }
  }

  #block<Item>(items: readonly Item[], write: (item: Item) => void): void {
    if (items.length > 0) this.#add(longBytes(BigInt(items.length)));
    for (const item of items) write(item);
    this.#add(Uint8Array.of(0));
  }

  #number(kind: "float" | "double", value: Json): void {
    this.#expect(typeof value === "bigint" || typeof value === "number", undefined, value);
    const bytes = Buffer.alloc(kind === "float" ? 4 : 8);
    if (kind === "float") bytes.writeFloatLE(Number(value));
    else bytes.writeDoubleLE(Number(value));
    this.#add(bytes);
  }

  #text(type: AvroType, value: Json): string {
    this.#expect(typeof value === "string", type, value);
    return value as string;
  }

  #bytes(bytes: Uint8Array): void {
    this.#add(longBytes(BigInt(bytes.length)));
    this.#add(bytes);
  }

  /** Adds the default of a fixed type. One that is too long is cut off, and one that is too short is filled up with zeros, as in Avro's Java library. */
  #fixed(size: number, bytes: Buffer): void {
    if (size <= bytes.length) return this.#add(bytes.subarray(0, size));
    this.#grow(size);
    this.#pieces.push(bytes, Buffer.alloc(size - bytes.length));
  }

  #add(bytes: Uint8Array): void {
    this.#grow(bytes.length);
    this.#pieces.push(bytes);
  }

  #grow(size: number): void {
    this.#size += size;
    if (this.#size > avroLimits.defaultBytesMax)
      throw new SchemaError(`a default takes more than ${avroLimits.defaultBytesMax} bytes`);
  }

  #expect(isFit: boolean, type: AvroType | undefined, value: Json): void {
    if (isFit) return;
    throw new SchemaError(
      `the default ${writeJson(value).slice(0, 100)} is not a valid ${type === undefined ? "number" : branchName(type)}`,
    );
  }
}

function longBytes(value: bigint): Uint8Array {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Uint8Array.of(...bytes, Number(rest));
}
