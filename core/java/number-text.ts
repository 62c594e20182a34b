// Writes doubles and floats as Java's toString does: `0.5`, `1.0`, `1.0E10`. Since version 19, Java prints the fewest
// digits that identify the number. Before, it printed some numbers with one digit more, as in `9.9999999E14`, by the
// method of Steele and White: digits are added until the rest is less than half the distance to the next number.

/**
 * Whose digits to print. Flink's are those of "java17". "shortest" is like "java19" except where one digit is enough
 * for a tiny number, which stored Avro schemas have as `5.0E-324`, not as `4.9E-324`.
 */
export type DigitRule = "java17" | "java19" | "shortest";

const scratch = new DataView(new ArrayBuffer(8));

interface Digits {
  readonly digits: string;
  /** The position of the decimal point: the value is 0.`digits` × 10^`exponent`. */
  readonly exponent: number;
}

export function javaDoubleText(value: number, rule: DigitRule = "java19"): string {
  if (!Number.isFinite(value) || value === 0) return specialText(value);
  const size = Math.abs(value);
  if (size >= 1e-3 && size < 1e7) {
    // Without an exponent, all versions of Java print the same digits as JavaScript.
    const plain = String(value);
    return plain.includes(".") ? plain : `${plain}.0`;
  }
  if (rule !== "java17") {
    const shortest = value.toExponential();
    const text = shortest.includes(".")
      ? shortest
      : rule === "java19"
        ? value.toExponential(1)
        : shortest.replace("e", ".0e");
    return text.replace(/e\+?/, "E");
  }
  scratch.setFloat64(0, value);
  const high = scratch.getUint32(0);
  const fraction = (BigInt(high & 0xfffff) << 32n) | BigInt(scratch.getUint32(4));
  return signed(value, digitsOf(fraction, (high >>> 20) & 0x7ff, 52, 1023));
}

/** Writes a number that is already rounded to 32 bits. */
export function javaFloatText(value: number, rule: "java17" | "java19" = "java19"): string {
  if (!Number.isFinite(value) || value === 0) return specialText(value);
  if (rule === "java19") return javaDoubleText(shortFloat(value, 2) ?? Number(value.toPrecision(9)));
  scratch.setFloat32(0, value);
  const bits = scratch.getUint32(0);
  return signed(value, digitsOf(BigInt(bits & 0x7fffff), (bits >>> 23) & 0xff, 23, 127));
}

/** The number with the fewest digits, from `digitsMin` to 8, that rounds to this float. Null if it needs 9. */
export function shortFloat(float: number, digitsMin: number): number | null {
  for (let digits = digitsMin; digits < 9; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return short;
  }
  return null;
}

function specialText(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  return value > 0 ? "Infinity" : "-Infinity";
}

function signed(value: number, { digits, exponent }: Digits): string {
  const sign = value < 0 ? "-" : "";
  if (exponent > 0 && exponent < 8) {
    const whole = digits.slice(0, exponent).padEnd(exponent, "0");
    return `${sign}${whole}.${digits.slice(exponent) || "0"}`;
  }
  if (exponent <= 0 && exponent > -3) return `${sign}0.${"0".repeat(-exponent)}${digits}`;
  return `${sign}${digits[0]}.${digits.slice(1) || "0"}E${exponent - 1}`;
}

function digitsOf(fraction: bigint, biased: number, fractionBits: number, bias: number): Digits {
  // The value is `mantissa` × 2^(`power` − `fractionBits`). The mantissa is shifted so that its highest bit is set.
  let mantissa = fraction;
  let power = biased - bias;
  let significantBits = fractionBits + 1;
  if (biased === 0) {
    significantBits = fraction.toString(2).length;
    const shift = fractionBits + 1 - significantBits;
    mantissa <<= BigInt(shift);
    power = 1 - bias - shift;
  } else mantissa |= 1n << BigInt(fractionBits);
  const zeros = trailingZeros(mantissa);
  const bits = fractionBits + 1 - zeros;
  if (power >= bits - 1 && power <= 62) return wholeDigits(mantissa, power - fractionBits, power - significantBits - 1);
  return generatedDigits(mantissa >> BigInt(zeros), bits, power, significantBits);
}

function trailingZeros(value: bigint): number {
  let count = 0;
  for (let rest = value; (rest & 1n) === 0n; rest >>= 1n) count++;
  return count;
}

/**
 * The digits of an integer of up to 63 bits. The last `looseBits` bits are not known from the floating point number, so the digits that depend on them are
 * rounded away.
 */
function wholeDigits(mantissa: bigint, shift: number, looseBits: number): Digits {
  const value = shift >= 0 ? mantissa << BigInt(shift) : mantissa >> BigInt(-shift);
  const loose = looseBits > 1 ? Math.floor(looseBits * Math.log10(2)) : 0;
  const unit = 10n ** BigInt(loose);
  const kept = value / unit + (loose > 0 && (value % unit) * 2n >= unit ? 1n : 0n);
  const text = String(kept);
  return { digits: text.replace(/0+$/, "") || "0", exponent: text.length + loose };
}

/**
 * Returns the decimal digits of the floating point number `odd` × 2^(`power` − `bits` + 1). `odd` is an odd number with `bits` bits. `significantBits` is the
 * precision of the floating point number, which decides how many digits are needed.
 */
function generatedDigits(odd: bigint, bits: number, power: number, significantBits: number): Digits {
  const leading = Number(odd) / 2 ** (bits - 1);
  let exponent = Math.floor((leading - 1.5) * 0.289529654 + 0.176091259 + power * 0.301029995663981);
  // The value is `rest` / `unit` × 10^`exponent`. `margin` says how far the digits may be from the value: half the distance to the next floating point number.
  // To keep these three numbers small, they are divided by the largest power of 2 that divides all of them. So their factors of 2 are counted before the
  // numbers are computed.
  const fives = Math.max(0, -exponent);
  const unitFives = Math.max(0, exponent);
  const tiny = Math.max(0, bits - power - 1);
  let restTwos = fives + tiny + power - (bits - 1);
  let unitTwos = unitFives + tiny;
  let marginTwos = fives + tiny + power - significantBits - (bits === 1 ? 1 : 0);
  const least = Math.min(restTwos, unitTwos, marginTwos);
  restTwos -= least;
  unitTwos -= least;
  marginTwos -= least;
  const unit = (5n ** BigInt(unitFives)) << BigInt(unitTwos);
  const tens = unit * 10n;
  let rest = (odd * 5n ** BigInt(fives)) << BigInt(restTwos);
  let margin = ((5n ** BigInt(fives)) << BigInt(marginTwos)) * 10n;
  // If the numbers fit into 64 bits at the start, Java computes the digits with 64-bit integers, and its sums can overflow. `narrow` repeats that overflow, so
  // that the digits are the same as Java's.
  const isLong = bits + restTwos + bitsOfFive(fives) < 64 && unitTwos + 1 + bitsOfFive(unitFives + 1) < 64;
  const narrow = (value: bigint): bigint => (isLong ? BigInt.asIntN(64, value) : value);
  let digits = "";
  let isLow = false;
  let isHigh = false;
  const next = (): bigint => {
    const digit = rest / unit;
    rest = (rest % unit) * 10n;
    isLow = margin <= 0n || rest < margin;
    isHigh = margin <= 0n || narrow(rest + margin) > tens;
    return digit;
  };
  const first = next();
  if (first === 0n && !isHigh) exponent--;
  else digits = String(first);
  // If the text will have an exponent, as in `1.2E10`, Java always computes a second digit of the number, even if the first one is enough.
  if (exponent < -3 || exponent >= 8) {
    isLow = false;
    isHigh = false;
  }
  while (!isLow && !isHigh) {
    margin = narrow(margin * 10n);
    digits += next();
  }
  const overHalf = narrow(narrow(rest * 2n) - tens);
  const isUp = isHigh && (!isLow || overHalf > 0n || (overHalf === 0n && Number(digits.at(-1)) % 2 === 1));
  return isUp ? roundedUp(digits, exponent + 1) : { digits: digits.replace(/(?!^)0+$/, ""), exponent: exponent + 1 };
}

/** How many bits 5^`exponent` has. From 27 on, the result is only an estimate, as in Java, which has a table for the smaller exponents. */
const bitsOfFive = (exponent: number): number =>
  exponent === 0 ? 0 : exponent < 27 ? (5n ** BigInt(exponent)).toString(2).length : exponent * 3;

function roundedUp(digits: string, exponent: number): Digits {
  const text = String(BigInt(digits) + 1n);
  return { digits: text.replace(/(?!^)0+$/, ""), exponent: exponent + text.length - digits.length };
}
