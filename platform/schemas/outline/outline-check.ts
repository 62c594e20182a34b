// Checks by a schema's outline whether encoded values fit the schema. Creates no values and no errors, and limits the number of steps, so that an event loop
// can do it between other work. Does not say why a value does not fit: the schema's codec does.
import { isUtf8 } from "node:buffer";
import { anything, avroSteps, avroValue, protobufFields, protobufMessage, targetFactor } from "./codes.ts";

/**
 * Describes in numbers what the encoded values of a schema look like. One thread can make an outline from the schema, and another thread can use it. A value
 * that the schema's codec refuses never fits the outline, unless the codec refuses it only for the memory that it would take.
 */
export type Outline = Int32Array;

/** An outline describes the encoded values of a schema. Every value fits this one. */
export const outlineOfAnything: Outline = Int32Array.of(anything);

/** The check accepts at most this many nested levels in a value. Codecs also accept deeper values, but these are rare. */
const depthMax = 100;
/** Strings up to this length are checked here, because a call into Node.js takes longer. */
const shortTextMax = 32;
/** `fitsOutline` stops a check that takes too many steps. It allows this many, and one more for each byte of the value. */
const stepsMin = 1_000;
/** Returned instead of a position if the bytes do not fit the schema. */
const misfit = -1;

const { array, end: endOf, enum: enumeration, fixed, int, long, map, record, text, union } = avroSteps;

export class OutlineCheck {
  /**
   * How many more steps the checks may take. Each record, element and message counts as at least one step. If a value needs more steps than are left, it counts
   * as one that does not fit.
   */
  steps = 0;
  #outline = outlineOfAnything;
  #bytes: Buffer = noBytes;
  #end = 0;

  /** Whether the bytes from `start` to `end` are one whole value. */
  fits(outline: Outline, bytes: Buffer, start: number, end: number): boolean {
    const [kind] = outline;
    if (kind === anything) return true;
    this.#outline = outline;
    this.#bytes = bytes;
    this.#end = end;
    if (kind === avroValue) return this.#avro(1, start, 0) === end;
    return kind === protobufMessage && this.#message(1, start, end, 0);
  }

  // --- Avro ------------------------------------------------------------------------------------

  /**
   * Checks whether an Avro value begins at `start`. `first` is the index in the outline at which the description of this value begins. Returns the position
   * after the value, or `misfit` if the bytes do not fit.
   */
  #avro(first: number, start: number, depth: number): number {
    if (--this.steps < 0 || depth > depthMax || start > this.#end) return misfit;
    const bytes = this.#bytes;
    const outline = this.#outline;
    let position = start;
    for (let at = first; ; at++) {
      const step = outline[at];
      if (step === text) {
        const byte = bytes[position]!;
        if ((byte & 0x81) === 0) position += 1 + (byte >>> 1);
        else position = this.#afterText(position);
      } else if (step === int) position = bytes[position]! < 0x80 ? position + 1 : this.#afterVarint(position, 5);
      else if (step === long) position = bytes[position]! < 0x80 ? position + 1 : this.#afterVarint(position, 10);
      else if (step === fixed) position += outline[++at]!;
      else if (step === endOf) return position > this.#end ? misfit : position;
      else if (step === record) position = this.#avro(outline[++at]!, position, depth + 1);
      else if (step === union) {
        const count = outline[++at]!;
        const byte = bytes[position++]!;
        const branch = (byte & 0x81) === 0 ? byte >>> 1 : count;
        if (branch >= count) return misfit;
        const target = outline[at + 1 + branch]!;
        if (target !== 0) position = this.#avro(target, position, depth + 1);
        at += count;
      } else if (step === array || step === map) position = this.#blocks(outline[++at]!, step === map, position, depth);
      else if (step === enumeration) {
        const symbol = this.#varint(position);
        if (symbol % 2 !== 0 || symbol / 2 >= outline[++at]!) return misfit;
        position = this.#afterVarint(position, 5);
      } else return misfit;
      if (position < 0) return misfit;
    }
  }

  /**
   * Checks the elements of an array or a map, which Avro writes in blocks. Returns the position after the last block, or `misfit` if the bytes do not fit the
   * schema.
   */
  #blocks(element: number, isMap: boolean, start: number, depth: number): number {
    let position = start;
    for (;;) {
      const count = this.#varint(position);
      position = this.#afterVarint(position, 10);
      if (count === 0 || position < 0) return position;
      // In Avro's encoding, an odd number is a negative one. After a negative count comes the size of the block.
      if (count % 2 === 1) position = this.#afterVarint(position, 10);
      for (let left = Math.ceil(count / 2); left > 0 && position >= 0; left--) {
        if (isMap) position = this.#afterText(position);
        if (position >= 0) position = this.#avro(element, position, depth + 1);
      }
      if (position < 0 || position >= this.#end) return misfit;
    }
  }

  #afterText(position: number): number {
    const length = this.#varint(position);
    return length % 2 === 0 ? this.#afterVarint(position, 5) + length / 2 : misfit;
  }

  // --- Protobuf ----------------------------------------------------------------------------------

  /**
   * Whether the bytes from `start` to `end` are a valid message of one message type. `table` is the index in `outline` at which the description of this type
   * begins.
   */
  #message(table: number, start: number, end: number, depth: number): boolean {
    const bytes = this.#bytes;
    const outline = this.#outline;
    this.steps -= outline[table]!;
    if (this.steps < 0 || depth > depthMax) return false;
    const listed = outline[table + 1]!;
    let position = start;
    while (position < end) {
      let tag = bytes[position]!;
      if (tag < 0x80) position++;
      else {
        tag = this.#varint(position);
        position = this.#afterVarint(position, 5);
      }
      const field = tag < listed ? outline[table + 2 + tag]! : this.#otherField(table + 2 + listed, tag);
      position = this.#afterField(field, tag, position, end, depth);
      if (position < 0) return false;
    }
    return position === end;
  }

  #otherField(list: number, tag: number): number {
    const outline = this.#outline;
    const end = list + 1 + 2 * outline[list]!;
    for (let at = list + 1; at < end; at += 2) if (outline[at] === tag) return outline[at + 1]!;
    return 0;
  }

  #afterField(field: number, tag: number, position: number, end: number, depth: number): number {
    const kind = field % targetFactor;
    if (kind === 0) return this.#afterUnknown(tag, position);
    if (kind === protobufFields.varint) return this.#afterVarint(position, 10);
    if (kind === protobufFields.fixed32) return position + 4;
    if (kind === protobufFields.fixed64) return position + 8;
    const length = this.#varint(position);
    const start = this.#afterVarint(position, 5);
    const until = start + length;
    if (start < 0 || until > end) return misfit;
    let isFitting = true;
    if (kind === protobufFields.text) isFitting = this.#isText(start, until);
    else if (kind === protobufFields.message)
      isFitting = this.#message(Math.floor(field / targetFactor), start, until, depth + 1);
    else if (kind === protobufFields.packedVarints) isFitting = this.#areVarints(start, until);
    else if (kind === protobufFields.packedFixed32) isFitting = length % 4 === 0;
    else if (kind === protobufFields.packedFixed64) isFitting = length % 8 === 0;
    return isFitting ? until : misfit;
  }

  /**
   * Returns the position after a field that the schema does not have. Fields of Protobuf's old type `group` are not read here: the result is then `misfit`, and
   * the schema's codec checks the message instead.
   */
  #afterUnknown(tag: number, position: number): number {
    if (tag < 8) return misfit;
    const wire = tag % 8;
    if (wire === 0) return this.#afterVarint(position, 10);
    if (wire === 1) return position + 8;
    if (wire === 5) return position + 4;
    return wire === 2 ? this.#afterVarint(position, 5) + this.#varint(position) : misfit;
  }

  #areVarints(start: number, end: number): boolean {
    let position = start;
    while (position >= 0 && position < end) position = this.#afterVarint(position, 10);
    return position === end;
  }

  #isText(start: number, end: number): boolean {
    const bytes = this.#bytes;
    if (end - start > shortTextMax) return isUtf8(bytes.subarray(start, end));
    let all = 0;
    for (let at = start; at < end; at++) all |= bytes[at]!;
    return all < 0x80 || isUtf8(bytes.subarray(start, end));
  }

  // --- numbers -----------------------------------------------------------------------------------

  /** The unsigned number at this position; infinite if it has more than four bytes, because no length and no count here is that large. */
  #varint(position: number): number {
    const bytes = this.#bytes;
    let value = 0;
    for (let index = 0; index < 4; index++) {
      const byte = bytes[position + index]!;
      value |= (byte & 0x7f) << (7 * index);
      if (byte < 0x80) return value;
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Returns the position after a number of at most `bytesMax` bytes. Returns `misfit` if the number is longer. */
  #afterVarint(position: number, bytesMax: number): number {
    const bytes = this.#bytes;
    for (let index = 0; index < bytesMax; index++) if (bytes[position + index]! < 0x80) return position + index + 1;
    return misfit;
  }
}

const noBytes = Buffer.alloc(0);

const whole = new OutlineCheck();

/** Whether the bytes are exactly one value of the schema. A value whose check takes too many steps for its size may be refused. */
export function fitsOutline(outline: Outline, bytes: Uint8Array): boolean {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  whole.steps = stepsMin + buffer.length;
  return whole.fits(outline, buffer, 0, buffer.length);
}
