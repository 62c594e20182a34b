// Exact decimal numbers: the value is `unscaled` / 10^`scale`, as in Java's BigDecimal.

import { knownByMark } from "../base/index.ts";

/** Texts with more digits than this are refused, because converting them takes long. Java's JSON library has the same limit. */
const digitsMax = 1000;
/** Numbers that need more zeros than this are shown with an exponent. */
const zerosMax = 10_000;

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
    const match = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,9}))?$/.exec(text);
    const digits = `${match?.[2] ?? ""}${match?.[3] ?? ""}`;
    if (match === null || digits === "")
      throw new TypeError(`${JSON.stringify(text.slice(0, 80))} is not a valid decimal number`);
    if (digits.length > digitsMax)
      throw new TypeError(`a number has ${digits.length} digits; at most ${digitsMax} are read`);
    const unscaled = BigInt(digits);
    return new Decimal(match[1] === "-" ? -unscaled : unscaled, (match[3] ?? "").length - Number(match[4] ?? 0));
  }

  /**
   * Makes a Decimal from the bytes of its digits (`unscaled`): a signed integer, the highest byte first. Connect, Avro and Java store it in this form, in as
   * few bytes as it needs.
   */
  static fromBytes(bytes: Uint8Array, scale: number): Decimal {
    if (bytes.length === 0) return new Decimal(0n, scale);
    const { buffer, byteLength, byteOffset } = bytes;
    const digits = BigInt(`0x${Buffer.from(buffer, byteOffset, byteLength).toString("hex")}`);
    return new Decimal(BigInt.asIntN(byteLength * 8, digits), scale);
  }

  /** Returns the bytes of `unscaled`: a signed integer, the highest byte first. `fromBytes` reads them. */
  toBytes(): Buffer {
    const { unscaled } = this;
    const magnitude = unscaled < 0n ? -unscaled - 1n : unscaled;
    const byteCount = magnitude === 0n ? 1 : Math.floor(magnitude.toString(2).length / 8) + 1;
    const digits = BigInt.asUintN(byteCount * 8, unscaled).toString(16);
    return Buffer.from(digits.padStart(byteCount * 2, "0"), "hex");
  }

  /** The number in plain digits, such as `12.50`. Only numbers with very many zeros have an exponent. */
  toString(): string {
    if (Math.abs(this.scale) > zerosMax) return `${this.unscaled}E${-this.scale}`;
    if (this.scale <= 0) return `${this.unscaled}${this.unscaled === 0n ? "" : "0".repeat(-this.scale)}`;
    const isNegative = this.unscaled < 0n;
    const digits = String(isNegative ? -this.unscaled : this.unscaled).padStart(this.scale + 1, "0");
    return `${isNegative ? "-" : ""}${digits.slice(0, -this.scale)}.${digits.slice(-this.scale)}`;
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
