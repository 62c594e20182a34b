// The values of a column without nesting, as the bytes that a page has in Parquet's PLAIN encoding. Only booleans
// differ: each has a whole byte. All values are copied, so the caller may reuse what it has passed.
import { assert } from "@blumfeld/core/base";
import type { SchemaElement } from "hyparquet";
import { unconvert } from "hyparquet-writer/src/unconvert.js";

const widths: Readonly<Record<string, number>> = { BOOLEAN: 1, INT32: 4, FLOAT: 4, INT64: 8, DOUBLE: 8 };
export const lengthBytes = 4;
const firstBytes = 256;
/** Up to this length, a loop copies faster than a call of the runtime. */
const shortBytesMax = 128;
/** What an entry of `nullRows` takes. */
const nullBytes = 8;

const decimalBytesMax = 16;
const decimalView = new DataView(new ArrayBuffer(decimalBytesMax));

/** The size of each value of a column. With 0, it is in the four bytes before the value. */
export const widthOf = ({ type, type_length }: SchemaElement): number =>
  type === "FIXED_LEN_BYTE_ARRAY" ? type_length! : (widths[type!] ?? 0);

export class FlatColumn {
  readonly element: SchemaElement;
  readonly physical: SchemaElement["type"];
  readonly width: number;
  readonly isDecimal: boolean;
  bytes = Buffer.allocUnsafeSlow(firstBytes);
  view = new DataView(this.bytes.buffer);
  usedBytes = 0;
  /** How many rows are not null. */
  valueCount = 0;
  nullRows: number[] = [];
  /** Whether all rows have the one value that `bytes` has. */
  isConstant = false;
  readonly #isOptional: boolean;

  constructor(element: SchemaElement) {
    assert(element.type !== undefined, "a field without children has a type");
    this.element = element;
    this.physical = element.type;
    this.width = widthOf(element);
    this.isDecimal = element.converted_type === "DECIMAL";
    this.#isOptional = element.repetition_type === "OPTIONAL";
  }

  get rowCount(): number {
    return this.valueCount + this.nullRows.length;
  }

  get byteCount(): number {
    return this.usedBytes + nullBytes * this.nullRows.length;
  }

  /** Takes a value of the physical type, a Date, or a decimal's unscaled bigint. Throws a TypeError for others. */
  add(value: unknown): void {
    if (value === null || value === undefined) return this.addNull();
    const isAdded = this.#addPhysical(value) || this.#addPhysical(unconvert(this.element, [value])[0]);
    if (!isAdded)
      throw new TypeError(
        `the Parquet column ${this.element.name} (${this.physical}) cannot hold this ${typeof value}`,
      );
  }

  addNull(): void {
    if (!this.#isOptional) throw new TypeError(`the Parquet column ${this.element.name} is required, and got null`);
    this.nullRows.push(this.rowCount);
  }

  /**
   * Adds a value to a column of numbers or booleans, where 1 is true. The caller has checked that the column can hold
   * it.
   */
  addNumber(value: number): void {
    const at = this.#take(this.width);
    const { physical, view } = this;
    if (physical === "INT64") {
      view.setInt32(at, value | 0, true);
      view.setInt32(at + 4, Math.floor(value / 2 ** 32), true);
    } else if (physical === "DOUBLE") view.setFloat64(at, value, true);
    else if (physical === "INT32") view.setInt32(at, value, true);
    else if (physical === "FLOAT") view.setFloat32(at, value, true);
    else view.setUint8(at, value);
  }

  /** Takes a value as Parquet stores it, without its length. */
  addBytes(source: DataView, start: number, end: number): void {
    const length = end - start;
    let at = this.#takeBytes(length);
    if (length > shortBytesMax) {
      this.bytes.set(new Uint8Array(source.buffer, source.byteOffset + start, length), at);
      return;
    }
    const { view } = this;
    let from = start;
    for (; from + 4 <= end; from += 4, at += 4) view.setInt32(at, source.getInt32(from, true), true);
    for (; from < end; from++, at++) view.setUint8(at, source.getUint8(from));
  }

  /** Gives an empty column this many rows with one text, which is stored once. Nothing may be added until `clear`. */
  fill(text: string, rowCount: number): void {
    assert(this.rowCount === 0, "only an empty column is filled");
    this.add(text);
    this.valueCount = rowCount;
    this.isConstant = true;
  }

  /** Keeps the memory for the next values. */
  clear(): void {
    this.usedBytes = 0;
    this.valueCount = 0;
    this.nullRows = [];
    this.isConstant = false;
  }

  /** Adds a value that has the column's physical type. Returns false, and adds nothing, if it has another form. */
  #addPhysical(value: unknown): boolean {
    const { physical, width } = this;
    if (typeof value === "bigint") return this.#addBigint(value);
    if (typeof value === "number") {
      const isInt = physical === "INT32" && (value | 0) === value && !this.isDecimal;
      if (!isInt && physical !== "DOUBLE" && physical !== "FLOAT") return false;
      this.addNumber(value);
    } else if (typeof value === "string" && physical === "BYTE_ARRAY") this.#addText(value);
    else if (typeof value === "boolean" && physical === "BOOLEAN") this.addNumber(Number(value));
    else if (value instanceof Uint8Array && physical?.endsWith("BYTE_ARRAY") && (width === 0 || width === value.length))
      this.#addArray(value);
    else return false;
    return true;
  }

  /**
   * Adds a 64-bit integer or an unscaled decimal. Returns false if the column takes neither, or the integer is too
   * large.
   */
  #addBigint(value: bigint): boolean {
    const { physical, width } = this;
    if (physical === "INT64") {
      if (BigInt.asIntN(64, value) !== value) return false;
      const at = this.#take(width);
      this.view.setBigInt64(at, value, true);
      return true;
    }
    if (!this.isDecimal || width === 0 || width > decimalBytesMax) return false;
    if (BigInt.asIntN(8 * width, value) !== value)
      throw new TypeError(`the Parquet column ${this.element.name} has too few digits for ${value}`);
    if (physical === "INT32") this.addNumber(Number(value));
    else {
      decimalView.setBigInt64(0, value >> 64n);
      decimalView.setBigInt64(8, value);
      this.addBytes(decimalView, decimalBytesMax - width, decimalBytesMax);
    }
    return true;
  }

  #addArray(value: Uint8Array): void {
    const at = this.#takeBytes(value.length);
    this.bytes.set(value, at);
  }

  /**
   * Adds a string as UTF-8. It reserves the most that the string can need, and gives back the rest. Short ASCII is
   * copied in a loop.
   */
  #addText(text: string): void {
    const isShort = text.length <= shortBytesMax;
    // UTF-8 needs at most three bytes for a unit of UTF-16.
    const start = this.#take(lengthBytes + (isShort ? 3 * text.length : Buffer.byteLength(text))) + lengthBytes;
    const { bytes } = this;
    let length = 0;
    if (isShort)
      for (; length < text.length; length++) {
        const unit = text.charCodeAt(length);
        if (unit > 0x7f) break;
        bytes[start + length] = unit;
      }
    if (length < text.length) length = bytes.write(text, start);
    this.view.setInt32(start - lengthBytes, length, true);
    this.usedBytes = start + length;
  }

  /** Like `#take`, and writes the value's length if the column has no width. */
  #takeBytes(length: number): number {
    if (this.width > 0) {
      assert(length === this.width, "a value has the width of its column");
      return this.#take(length);
    }
    const start = this.#take(lengthBytes + length);
    this.view.setInt32(start, length, true);
    return start + lengthBytes;
  }

  /** Makes room for one more value, and returns where it begins. `bytes` and `view` may be others afterwards. */
  #take(size: number): number {
    const start = this.usedBytes;
    if (start + size > this.bytes.length) this.#grow(start + size);
    this.usedBytes = start + size;
    this.valueCount++;
    return start;
  }

  #grow(bytesMin: number): void {
    const larger = Buffer.allocUnsafeSlow(Math.max(bytesMin, 2 * this.bytes.length));
    this.bytes.copy(larger, 0, 0, this.usedBytes);
    this.bytes = larger;
    this.view = new DataView(larger.buffer);
  }
}
