// Checks the tokens of JSON in bytes, and puts their values into cells. It knows no schema, makes no object, and never
// says what is wrong: for whatever it is not sure of, it returns `handOver`, and the plain parser decides.
//
// Each method gets the position of a value's first byte, and returns the position after its last one. Only strings and
// reads of four bytes watch the record's end. Other tokens may run over it, which is harmless: positions only grow, and
// a record is accepted only if its object ends inside it.
import { dayMs, dayOf, isDate } from "../java/index.ts";
import { type Column, cellStates, type DecimalType, type IntegerType, type TimestampType } from "./column.ts";

/** Returned instead of a position. */
export const handOver = -1;

/** How deeply a value that is skipped may be nested. It bounds the stack, and is far below any plain parser's limit. */
const skippedDepthMax = 32;
/** With these bounds every number is finite, and shorter than any plain parser's limit. */
const numberLengthMax = 64;
const exponentDigitsMax = 2;
/** A double holds every integer with this many digits exactly. */
const exactDigitsMax = 15;
const powersOfTen = Float64Array.from({ length: exactDigitsMax + 1 }, (_, exponent) => Number(`1e${exponent}`));

const quote = 0x22;
const plus = 0x2b;
const comma = 0x2c;
const minus = 0x2d;
const point = 0x2e;
const zero = 0x30;
const colon = 0x3a;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

/** Four letters, as `#wordAt` reads them. */
const nullWord = 0x6c6c756e;
const trueWord = 0x65757274;
const falsWord = 0x736c6166;

const shortEscapes = new Set(Array.from('"\\/bfnrt', (letter) => letter.charCodeAt(0)));

const isDigit = (byte: number): boolean => byte >= zero && byte <= 0x39;
const isHexDigit = (byte: number): boolean => isDigit(byte) || ((byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x66);
const isContinuation = (byte: number): boolean => (byte & 0xc0) === 0x80;

/**
 * Whether four bytes are all ASCII, and none is a quote, a backslash or a control character. A subtraction sets the
 * highest bit of a byte that is below what is subtracted, and `^` turns the byte that is looked for into 0.
 */
const isPlainWord = (word: number): boolean =>
  ((((word ^ 0x22222222) - 0x01010101) | ((word ^ 0x5c5c5c5c) - 0x01010101) | (word - 0x20202020) | word) &
    0x80808080) ===
  0;

/** Negative if the two bytes are not digits, even after it has been added to a century. */
function twoDigits(bytes: Buffer, at: number): number {
  const tens = bytes[at]!;
  const ones = bytes[at + 1]!;
  return isDigit(tens) && isDigit(ones) ? (tens - zero) * 10 + ones - zero : -10_000;
}

function escapeEnd(bytes: Buffer, at: number): number {
  if (bytes[at + 1] !== 0x75) return shortEscapes.has(bytes[at + 1]!) ? at + 2 : handOver;
  for (let digit = at + 2; digit < at + 6; digit++) if (!isHexDigit(bytes[digit]!)) return handOver;
  return at + 6;
}

/** Passes a character that is not ASCII. RFC 3629 allows no longer form than needed, and no surrogate. */
function characterEnd(bytes: Buffer, at: number): number {
  const first = bytes[at]!;
  const second = bytes[at + 1]!;
  if (first < 0xc2 || first > 0xf4 || !isContinuation(second)) return handOver;
  if (first < 0xe0) return at + 2;
  if (!isContinuation(bytes[at + 2]!)) return handOver;
  if (first < 0xf0) return (first === 0xe0 && second < 0xa0) || (first === 0xed && second > 0x9f) ? handOver : at + 3;
  if (!isContinuation(bytes[at + 3]!)) return handOver;
  return (first === 0xf0 && second < 0x90) || (first === 0xf4 && second > 0x8f) ? handOver : at + 4;
}

export class JsonScanner {
  bytes: Buffer = Buffer.alloc(0);
  /** The position in `bytes` after the record. */
  end = 0;
  /** A view of all the memory that `bytes` are in. The records of a fetch share it, because a view is dear to make. */
  view: DataView = new DataView(this.bytes.buffer);
  /** Where `bytes` begin in `view`. */
  viewOffset = 0;
  #memory: ArrayBufferLike = this.bytes.buffer;

  /** The state of a cell for the string that was passed last. */
  #textState: number = cellStates.value;
  /** The digits of the number that was passed last, without its sign and point. Exact if they are below 2^53. */
  #digits = 0;
  #fractionDigitCount = 0;
  /** The date that was read last, as 20260131, and its day since 1970. Most records have the date of the one before. */
  #date = 19_700_101;
  #day = 0;

  load(bytes: Buffer, end: number): void {
    this.end = end;
    if (bytes === this.bytes) return;
    this.bytes = bytes;
    this.viewOffset = bytes.byteOffset;
    const memory = bytes.buffer;
    if (memory === this.#memory) return;
    this.#memory = memory;
    this.view = new DataView(memory);
  }

  /** Returns the first position from `start` on that has no white space. */
  space(start: number): number {
    const { bytes, end } = this;
    let at = start;
    for (; at < end; at++) {
      const byte = bytes[at]!;
      if (byte > 0x20 || (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09)) break;
    }
    return at;
  }

  /** Passes the colon after a key, and the white space around it. */
  colon(start: number): number {
    const at = this.bytes[start] === colon ? start : this.space(start);
    return this.bytes[at] === colon ? this.space(at + 1) : handOver;
  }

  null(at: number, column: Column, row: number): number {
    column.states[row] = cellStates.null;
    return this.#wordAt(at) === nullWord ? at + 4 : handOver;
  }

  boolean(at: number, column: Column, row: number): number {
    const word = this.#wordAt(at);
    column.states[row] = cellStates.value;
    column.numbers[row] = word === trueWord ? 1 : 0;
    if (word === trueWord) return at + 4;
    return word === falsWord && this.bytes[at + 4] === 0x65 ? at + 5 : handOver;
  }

  /** Stops before an exponent, as `decimal` does. The caller then finds no comma, and hands the record over. */
  integer(start: number, column: Column<IntegerType>, row: number): number {
    const end = this.#digitsEnd(start);
    if (end === handOver || this.#fractionDigitCount > 0 || this.#digits > Number.MAX_SAFE_INTEGER) return handOver;
    const value = this.bytes[start] === minus ? 0 - this.#digits : this.#digits;
    column.states[row] = cellStates.value;
    column.numbers[row] = value;
    return value >= column.type.min && value <= column.type.max ? end : handOver;
  }

  decimal(start: number, column: Column<DecimalType>, row: number): number {
    const end = this.#digitsEnd(start);
    const shift = column.type.scale - this.#fractionDigitCount;
    if (end === handOver || shift < 0 || shift > exactDigitsMax) return handOver;
    const size = this.#digits * powersOfTen[shift]!;
    column.states[row] = cellStates.value;
    column.numbers[row] = this.bytes[start] === minus ? 0 - size : size;
    return size < powersOfTen[Math.min(column.type.precision, exactDigitsMax)]! ? end : handOver;
  }

  double(start: number, column: Column, row: number): number {
    const digitsEnd = this.#digitsEnd(start);
    const end = digitsEnd === handOver ? handOver : this.#exponentEnd(digitsEnd);
    if (end === handOver) return handOver;
    column.states[row] = cellStates.value;
    if (end === digitsEnd && this.#digits <= Number.MAX_SAFE_INTEGER && this.#fractionDigitCount <= exactDigitsMax) {
      // Both numbers are exact, so the division rounds once, as `Number` does.
      const size = this.#digits / powersOfTen[this.#fractionDigitCount]!;
      column.numbers[row] = this.bytes[start] === minus ? -size : size;
      return end;
    }
    const value = Number(this.bytes.toString("latin1", start, end));
    column.numbers[row] = value;
    // Some readers refuse a number that only rounding makes whole, such as 0.99999999999999999999 or 1e-400.
    const mayBeRounded = this.#digits > Number.MAX_SAFE_INTEGER || value === 0;
    return mayBeRounded && Number.isInteger(value) ? handOver : end;
  }

  text(start: number, column: Column, row: number): number {
    const end = this.#stringEnd(start);
    column.states[row] = this.#textState;
    column.starts[row] = start + 1;
    column.ends[row] = end - 1;
    return end;
  }

  json(start: number, column: Column, row: number): number {
    const end = this.#valueEnd(start, 0);
    column.states[row] = cellStates.value;
    column.starts[row] = start;
    column.ends[row] = end;
    return end;
  }

  timestamp(start: number, column: Column<TimestampType>, row: number): number {
    const { bytes } = this;
    const { endsWithZ, precision, separator } = column.type;
    if (bytes[start] !== quote || bytes[start + 11] !== separator.charCodeAt(0)) return handOver;
    const second = this.#secondOfDay(start + 12);
    if (second < 0 || !this.#readsDate(start + 1)) return handOver;

    const unitDigitCount = precision <= 3 ? 3 : 6;
    let at = start + 20;
    let fraction = 0;
    if (bytes[at] === point) {
      const first = ++at;
      for (; at < first + precision && isDigit(bytes[at]!); at++) fraction = fraction * 10 + bytes[at]! - zero;
      fraction *= powersOfTen[unitDigitCount - (at - first)]!;
      if (column.type.dropsDigits === true) while (at < first + 9 && isDigit(bytes[at]!)) at++;
      if (at === first) return handOver;
    }
    if (endsWithZ && bytes[at++] !== 0x5a) return handOver;

    const whole = (this.#day * (dayMs / 1000) + second) * powersOfTen[unitDigitCount]!;
    column.states[row] = cellStates.value;
    column.numbers[row] = whole + fraction;
    return bytes[at] === quote && Math.abs(whole) + fraction <= Number.MAX_SAFE_INTEGER ? at + 1 : handOver;
  }

  /** Passes a member whose key is none of the declared ones as they are usually written. */
  undeclaredMember(start: number): number {
    const keyEnd = this.#stringEnd(start);
    // With escapes, or by the rules of case beyond ASCII, the key could still mean a declared field.
    if (keyEnd === handOver || this.#textState !== cellStates.value) return handOver;
    const at = this.colon(keyEnd);
    return at === handOver ? handOver : this.#valueEnd(at, 0);
  }

  /** The next four bytes, the first one lowest. 0 if the record ends before them. */
  #wordAt(at: number): number {
    return at + 4 <= this.end ? this.view.getInt32(this.viewOffset + at, true) : 0;
  }

  /** Whether `2026-01-31` or another date begins here. Sets `#day` if so. */
  #readsDate(at: number): boolean {
    const { bytes } = this;
    const year = twoDigits(bytes, at) * 100 + twoDigits(bytes, at + 2);
    const month = twoDigits(bytes, at + 5);
    const day = twoDigits(bytes, at + 8);
    if ((year | month | day) < 0 || bytes[at + 4] !== minus || bytes[at + 7] !== minus) return false;
    const date = (year * 100 + month) * 100 + day;
    if (date === this.#date) return true;
    if (!isDate(year, month, day)) return false;
    this.#date = date;
    this.#day = dayOf(year, month, day);
    return true;
  }

  /** Reads `12:30:00`. Negative if no time of day begins here. */
  #secondOfDay(at: number): number {
    const { bytes } = this;
    const hour = twoDigits(bytes, at);
    const minute = twoDigits(bytes, at + 3);
    const second = twoDigits(bytes, at + 6);
    if ((hour | minute | second) < 0 || bytes[at + 2] !== colon || bytes[at + 5] !== colon) return -1;
    return hour < 24 && minute < 60 && second < 60 ? (hour * 60 + minute) * 60 + second : -1;
  }

  /** Passes a number up to its exponent. Sets `#digits` and `#fractionDigitCount`. */
  #digitsEnd(start: number): number {
    const { bytes } = this;
    const first = bytes[start] === minus ? start + 1 : start;
    let at = first;
    let digits = 0;
    let byte = bytes[at]!;
    for (; isDigit(byte); byte = bytes[++at]!) digits = digits * 10 + (byte - zero);
    if (at === first || (bytes[first] === zero && at > first + 1)) return handOver;
    this.#fractionDigitCount = 0;
    if (byte === point) {
      const fractionStart = ++at;
      for (byte = bytes[at]!; isDigit(byte); byte = bytes[++at]!) digits = digits * 10 + (byte - zero);
      if (at === fractionStart) return handOver;
      this.#fractionDigitCount = at - fractionStart;
    }
    this.#digits = digits;
    return at - start <= numberLengthMax ? at : handOver;
  }

  /** Passes the exponent of a number, if it has one. */
  #exponentEnd(start: number): number {
    const { bytes } = this;
    if ((bytes[start]! | 0x20) !== 0x65) return start;
    const first = bytes[start + 1] === plus || bytes[start + 1] === minus ? start + 2 : start + 1;
    let at = first;
    while (isDigit(bytes[at]!)) at++;
    return at > first && at - first <= exponentDigitsMax ? at : handOver;
  }

  /** Passes a string with its quotes. Sets `#textState`. */
  #stringEnd(start: number): number {
    const { bytes, end, view, viewOffset } = this;
    if (bytes[start] !== quote) return handOver;
    let state: number = cellStates.value;
    let at = start + 1;
    while (at !== handOver) {
      while (at + 4 <= end && isPlainWord(view.getInt32(viewOffset + at, true))) at += 4;
      let byte = 0;
      for (; at < end; at++) {
        byte = bytes[at]!;
        if (byte === quote || byte === backslash || byte < 0x20 || byte > 0x7f) break;
      }
      if (at >= end || byte < 0x20) return handOver;
      if (byte === quote) {
        this.#textState = state;
        return at + 1;
      }
      state = Math.max(state, byte === backslash ? cellStates.escapedText : cellStates.utf8Text);
      at = byte === backslash ? escapeEnd(bytes, at) : characterEnd(bytes, at);
    }
    return handOver;
  }

  /** Passes any value, inside `depth` arrays and objects that are skipped. */
  #valueEnd(start: number, depth: number): number {
    const first = this.bytes[start]!;
    if (first === quote) return this.#stringEnd(start);
    if (first === openBrace) return this.#partsEnd(start, closeBrace, depth);
    if (first === openBracket) return this.#partsEnd(start, closeBracket, depth);
    if (first === minus || isDigit(first)) {
      const digitsEnd = this.#digitsEnd(start);
      return digitsEnd === handOver ? handOver : this.#exponentEnd(digitsEnd);
    }
    const word = this.#wordAt(start);
    if (word === nullWord || word === trueWord) return start + 4;
    return word === falsWord && this.bytes[start + 4] === 0x65 ? start + 5 : handOver;
  }

  /** Passes an object or an array, which ends with the byte `close`. */
  #partsEnd(start: number, close: number, depth: number): number {
    if (depth >= skippedDepthMax) return handOver;
    const { bytes } = this;
    let at = this.space(start + 1);
    if (bytes[at] === close) return at + 1;
    while (at < this.end) {
      if (close === closeBrace) {
        at = this.#stringEnd(at);
        if (at !== handOver) at = this.colon(at);
      }
      if (at !== handOver) at = this.#valueEnd(at, depth + 1);
      if (at === handOver) return handOver;
      at = this.space(at);
      if (bytes[at] === close) return at + 1;
      if (bytes[at] !== comma) return handOver;
      at = this.space(at + 1);
    }
    return handOver;
  }
}
