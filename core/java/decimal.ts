// Exact decimal numbers: the value is `unscaled` / 10^`scale`, as in Java's BigDecimal.

import { knownByMark } from "../base/index.ts";

/** Texts with more digits than this are refused, because converting them takes long. Java's JSON library has the same limit. */
const digitsMax = 1000;
/** Numbers that need more zeros than this are shown with an exponent. */
const zerosMax = 10_000;

/** A number as it is written: `digits` × 10^(`exponent` − `fractionLength`). */
export interface DecimalParts {
  readonly isNegative: boolean;
  readonly digits: string;
  readonly fractionLength: number;
  readonly exponent: number;
}

/** Takes `-12.50` or `1.5E3` apart. Null if the string is not a number, or its exponent is beyond `exponentMax`. */
export function decimalParts(text: string, exponentMax = 999_999_999): DecimalParts | null {
  const [, sign, whole = "", fraction = "", power = "0"] =
    /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? [];
  const digits = whole + fraction;
  const exponent = Number(power);
  if (digits === "" || Math.abs(exponent) > exponentMax) return null;
  return { isNegative: sign === "-", digits, fractionLength: fraction.length, exponent };
}

/** Writes `unscaled` / 10^`scale` with all digits of a scale that is not negative: `-12.50`. */
export function decimalText(unscaled: bigint | number, scale: number): string {
  if (scale === 0) return String(unscaled);
  const isNegative = unscaled < 0;
  const digits = String(isNegative ? -unscaled : unscaled).padStart(scale + 1, "0");
  return `${isNegative ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** Reads a signed integer whose highest byte is first, as Java's BigInteger does. */
export function integerOfBytes({ buffer, byteLength, byteOffset }: Uint8Array): bigint {
  return BigInt.asIntN(byteLength * 8, BigInt(`0x0${Buffer.from(buffer, byteOffset, byteLength).toString("hex")}`));
}

/** The opposite of `integerOfBytes`, in `size` bytes; with 0 in as few as possible. */
export function bytesOfInteger(value: bigint, size = 0): Buffer {
  const magnitude = value < 0n ? -value - 1n : value;
  const byteCount = size || Math.floor(magnitude.toString(2).length / 8) + 1;
  return Buffer.from(
    BigInt.asUintN(byteCount * 8, value)
      .toString(16)
      .padStart(byteCount * 2, "0"),
    "hex",
  );
}

export class Decimal {
  static {
    knownByMark(Decimal, "Decimal");
  }

  readonly unscaled: bigint;
  readonly scale: number;

  constructor(unscaled: bigint, scale: number) {
    this.unscaled = unscaled;
    this.scale = scale;
  }

  /** Reads `-12.50` or `1.5E3`. Throws a TypeError for other text, and for more than 1000 digits. */
  static parse(text: string): Decimal {
    const parts = decimalParts(text);
    if (parts === null) throw new TypeError(`${JSON.stringify(text.slice(0, 80))} is not a valid decimal number`);
    const { digits, exponent, fractionLength, isNegative } = parts;
    if (digits.length > digitsMax)
      throw new TypeError(`a number has ${digits.length} digits; at most ${digitsMax} are read`);
    const unscaled = BigInt(digits);
    return new Decimal(isNegative ? -unscaled : unscaled, fractionLength - exponent);
  }

  /**
   * Makes a Decimal from the bytes of its digits (`unscaled`): a signed integer, the highest byte first. Connect, Avro and Java store it in this form, in as
   * few bytes as it needs.
   */
  static fromBytes(bytes: Uint8Array, scale: number): Decimal {
    return new Decimal(integerOfBytes(bytes), scale);
  }

  /** Returns the bytes of `unscaled`: a signed integer, the highest byte first. `fromBytes` reads them. */
  toBytes(): Buffer {
    return bytesOfInteger(this.unscaled);
  }

  /** The number in plain digits, such as `12.50`. Only numbers with very many zeros have an exponent. */
  toString(): string {
    if (Math.abs(this.scale) > zerosMax) return `${this.unscaled}E${-this.scale}`;
    if (this.scale <= 0) return `${this.unscaled}${this.unscaled === 0n ? "" : "0".repeat(-this.scale)}`;
    return decimalText(this.unscaled, this.scale);
  }

  /** The number as Java's BigDecimal prints it: small numbers and those with a negative scale have an exponent, such as `1.5E+3`. */
  toJavaString(): string {
    const isNegative = this.unscaled < 0n;
    const digits = String(isNegative ? -this.unscaled : this.unscaled);
    const exponent = digits.length - 1 - this.scale;
    if (this.scale >= 0 && exponent >= -6) return this.toString();
    const fraction = digits.length > 1 ? `.${digits.slice(1)}` : "";
    return `${isNegative ? "-" : ""}${digits[0]}${fraction}E${exponent < 0 ? "" : "+"}${exponent}`;
  }

  /** Returns the 64-bit floating-point number that is nearest to this decimal number. */
  toNumber(): number {
    return Number(`${this.unscaled}e${-this.scale}`);
  }

  /** Returns the part before the decimal point. If it needs more than 64 bits, only the lowest 64 are kept, as in Java. */
  toInt64(): bigint {
    // 10^64 is a multiple of 2^64, so the lowest 64 bits of such a large number are all 0.
    if (this.scale <= -64) return 0n;
    if (this.scale <= 0) return BigInt.asIntN(64, this.unscaled * 10n ** BigInt(-this.scale));
    return this.scale > String(this.unscaled).length
      ? 0n
      : BigInt.asIntN(64, this.unscaled / 10n ** BigInt(this.scale));
  }
}
