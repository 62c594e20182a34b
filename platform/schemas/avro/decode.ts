// Decodes messages by following a plan (see plan.ts) step by step. This is the slower of two ways to the same values. It is used for messages that the
// generated decoder refuses, so that the error gets the path of the field, and for all messages where a program forbids generated code.
import { setMember } from "@blumfeld/core/json";
import { ValueError } from "../schema.ts";
import { BadBytes, BytesIn, TooLarge } from "./bytes-in.ts";
import { avroLimits, isStackOverflow } from "./limits.ts";
import { fromStored, type Stored } from "./logical-values.ts";
import { type DefaultValue, fieldCountOf, type RecordStep, type Step } from "./plan.ts";

/** Decodes a message by a plan. Throws a ValueError that names the field at which the bytes stop making sense. `isWhole`: no bytes may follow the value. */
export function decodeWith(step: Step, bytes: Uint8Array, isWhole = false): unknown {
  const source = new BytesIn(bytes);
  const path: (string | number)[] = [];
  try {
    const value = new StepReader(source, path).read(step);
    if (!source.isWhole) throw new BadBytes("the bytes end too early");
    if (isWhole && source.position < bytes.length)
      throw new BadBytes(`${bytes.length - source.position} bytes follow the end of the value`);
    return value;
  } catch (error) {
    if (isStackOverflow(error)) throw new ValueError("the value is nested too deeply for this program's stack");
    if (error instanceof TooLarge) throw new ValueError(error.message);
    if (!(error instanceof BadBytes)) throw error;
    // Bytes after the end of the message are read as zeros, and such a zero may be refused as a wrong value. The real reason is then that the bytes end too
    // early, so report that.
    const message = source.isWhole ? error.message : "the bytes end too early";
    throw new ValueError(`${path.length === 0 ? "the value" : pathText(path)}: ${message}`, pathText(path));
  }
}

/** Converts the path of a field to text, for example `order.items[3].price`. */
export function pathText(path: readonly (string | number)[]): string {
  let text = "";
  for (const part of path)
    if (typeof part === "number") text += `[${part}]`;
    else if (/^[A-Za-z_]\w*$/.test(part)) text += text === "" ? part : `.${part}`;
    else text += `[${JSON.stringify(part)}]`;
  return text;
}

export class StepReader {
  readonly #source: BytesIn;
  readonly #path: (string | number)[];

  constructor(source: BytesIn, path: (string | number)[]) {
    this.#source = source;
    this.#path = path;
  }

  read(step: Step): unknown {
    const source = this.#source;
    switch (step.op) {
      case "null":
        return null;
      case "intAsFloat":
        return Math.fround(source.int());
      case "longAsFloat":
        return Math.fround(Number(source.long()));
      case "longAsDouble":
        return Number(source.long());
      case "bytes":
        return source.raw(source.length());
      case "fixed":
        return source.raw(step.size);
      case "enum":
        return symbolOf(step, source.int());
      case "array":
        return this.#array(step);
      case "map":
        return this.#map(step.values);
      case "record":
        return this.#record(step);
      case "union":
        return this.read(branchAt(step, source.int()));
      case "tag":
        return { [step.name]: this.read(step.value) };
      case "logical":
        return logicalOf(step, this.read(step.value) as Stored, source);
      case "convert":
        return convertedOf(step, this.read(step.value) as Stored);
      case "error":
        throw new BadBytes(step.message);
      default:
        return source[step.op]();
    }
  }

  #array({ items, takeNoBytes }: Extract<Step, { op: "array" }>): unknown[] {
    const values: unknown[] = [];
    for (let count = this.#source.block(takeNoBytes); count > 0; count = this.#source.block(takeNoBytes))
      for (; count > 0; count--) values.push(this.#inside(values.length, items));
    return values;
  }

  #map(values: Step): Record<string, unknown> {
    const result: Record<string, unknown> = {};
    let isSparse = false;
    for (let count = this.#source.block(false); count > 0; count = this.#source.block(false))
      for (; count > 0; count--) {
        const key = this.#source.string();
        if (!isSparse) isSparse = makeSparseFor(key, result, this.#source);
        setMember(result, key, this.#inside(key, values));
      }
    return result;
  }

  #record(step: RecordStep): Record<string, unknown> {
    const { reads, fields } = step;
    this.#source.enter(fieldCountOf(step));
    const values = reads.map(({ name, value }) => this.#inside(name, value));
    const result: Record<string, unknown> = {};
    for (const { name, source } of fields)
      setMember(result, name, typeof source === "number" ? values[source] : defaultOf(source, this.#source));
    this.#source.depth--;
    return result;
  }

  #inside(part: string | number, step: Step): unknown {
    this.#path.push(part);
    const value = this.read(step);
    // Bytes after the end of the message are read as zeros. Without this check, a loop over the elements of an array would go on until it has read as many as
    // the message claims to have.
    if (!this.#source.isWhole) throw new BadBytes("the bytes end too early");
    this.#path.pop();
    return value;
  }
}

/** Creates the default's value again each time, because a program may change the value that it gets. */
export function defaultOf({ bytes, value }: DefaultValue, reader: BytesIn): unknown {
  reader.spend(bytes.length);
  const source = new BytesIn(bytes);
  source.depth = reader.depth;
  source.wordsLeft = reader.wordsLeft;
  const created = new StepReader(source, []).read(value);
  reader.wordsLeft = source.wordsLeft;
  return created;
}

/** An index so high that V8 moves an object's indexes into a hash table for good, and roughly the words of memory that this table takes at first. */
const sparseIndex = 2 ** 30 - 1;
const sparseWords = 20;

/**
 * Prepares a map for its first key that may be an array index, and returns whether `key` is such a key. Otherwise V8 would make room for all lower indexes too:
 * 12 KB for the single key "1000".
 */
export function makeSparseFor(key: string, map: Record<string, unknown>, source: BytesIn): boolean {
  if (key === "" || key.charCodeAt(0) < 0x30 || key.charCodeAt(0) > 0x39) return false;
  source.spend(sparseWords);
  map[sparseIndex] = null;
  delete map[sparseIndex];
  return true;
}

function symbolOf({ name, symbols }: Extract<Step, { op: "enum" }>, index: number): string {
  const symbol = symbols[index];
  if (typeof symbol === "string") return symbol;
  throw new BadBytes(
    symbol === null
      ? `the writer's symbol ${index} of ${name} is unknown to the reader, whose enum has no default`
      : `${name} has ${symbols.length} symbols, and none with the number ${index}`,
  );
}

function branchAt({ branches }: Extract<Step, { op: "union" }>, index: number): Step {
  const branch = branches[index];
  if (branch === undefined)
    throw new BadBytes(`the union has ${branches.length} branches, and none with the number ${index}`);
  return branch;
}

export function convertedOf({ change }: Extract<Step, { op: "convert" }>, stored: Stored): Stored {
  const { convert, read, written } = change;
  const value = convert?.(stored) ?? null;
  if (value !== null) return value;
  const reason = convert === null ? "has another meaning" : "cannot hold this value exactly";
  throw new BadBytes(`${written} was written, and ${read} ${reason}; read it as ${written}`);
}

export function logicalOf({ logical }: Extract<Step, { op: "logical" }>, stored: Stored, source: BytesIn): unknown {
  if (logical.name === "decimal") {
    const { scale } = logical;
    if (scale > avroLimits.decimalScaleMax)
      throw new BadBytes(`the decimal has the scale ${scale}; at most ${avroLimits.decimalScaleMax} is read`);
    // Even a decimal of no bytes becomes a text with all the digits of its scale, eight in a word.
    source.spend(scale >>> 3);
  }
  const value = fromStored(logical, stored);
  if (value === null) throw new BadBytes(`${stored} is not a valid value of the logical type ${logical.name}`);
  return value;
}
