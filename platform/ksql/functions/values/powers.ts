// Logarithms and powers that are rounded to the nearest double, as nearly all of Java's are. One in twenty of
// JavaScript's is off in its last digit: 10 ** -5 is 0.000009999999999999999. They are computed in pairs of doubles.

/** The sum of a double and a much smaller one. */
type Pair = readonly [high: number, low: number];

const ln2: Pair = [Math.LN2, 2.3190468138462996e-17];

/** Adds two doubles exactly: `high` is their rounded sum, and `low` its rounding error (Knuth's two-sum). */
function pairOf(one: number, other: number): Pair {
  const high = one + other;
  const rest = high - one;
  return [high, one - (high - rest) + (other - rest)];
}

function add(one: Pair, other: Pair): Pair {
  const sum = pairOf(one[0], other[0]);
  return pairOf(sum[0], sum[1] + one[1] + other[1]);
}

/**
 * Returns a double with only its upper 26 bits, so that the product of two such halves is exact. This is Dekker's
 * split: multiplying by 2^27 + 1, and subtracting again, rounds the lower bits away.
 */
function upperHalf(value: number): number {
  const scaled = 134_217_729 * value;
  return scaled - (scaled - value);
}

/**
 * Multiplies two pairs. The product of the high parts is rounded, so each is also split into halves (`a + b` and
 * `c + d`), whose products are exact, and give what that rounding has lost.
 */
function multiply(one: Pair, other: Pair): Pair {
  const a = upperHalf(one[0]);
  const b = one[0] - a;
  const c = upperHalf(other[0]);
  const d = other[0] - c;
  const high = one[0] * other[0];
  return pairOf(high, a * c - high + a * d + b * c + b * d + (one[0] * other[1] + one[1] * other[0]));
}

/** Divides two pairs: the quotient of the high parts is corrected by what it leaves over. */
function divide(one: Pair, other: Pair): Pair {
  const high = one[0] / other[0];
  return pairOf(high, add(one, multiply(other, [-high, 0]))[0] / other[0]);
}

/** Later terms of the series are so small that plain doubles are enough. */
const pairedTerms = 6;

/**
 * Evaluates a polynomial by Horner's rule. The coefficients begin with the constant one. The terms from `pairedTerms`
 * on are so small that plain doubles are precise enough for them.
 */
function polynomial(coefficients: readonly Pair[], x: Pair): Pair {
  let tail = 0;
  for (let n = coefficients.length - 1; n >= pairedTerms; n--) tail = tail * x[0] + coefficients[n]![0];
  let sum: Pair = [tail, 0];
  for (let n = pairedTerms - 1; n >= 0; n--) sum = add(multiply(sum, x), coefficients[n]!);
  return sum;
}

const reciprocal = (value: number): Pair => divide([1, 0], [value, 0]);
const factorial = (n: number): number => (n === 0 ? 1 : n * factorial(n - 1));
const exponentialSeries = Array.from({ length: 18 }, (_, n) => reciprocal(factorial(n)));
const artanhSeries = Array.from({ length: 16 }, (_, n) => reciprocal(2 * n + 1));

/** Returns the natural logarithm. With value = 2^twos × rest, it is twos × ln 2 + 2 artanh((rest − 1) / (rest + 1)). */
function logarithm(value: number): Pair {
  const twos = Math.round(Math.log2(value));
  const rest = value / 2 ** twos;
  const ratio = divide([rest - 1, 0], pairOf(rest, 1));
  const artanh = multiply(ratio, polynomial(artanhSeries, multiply(ratio, ratio)));
  return add(multiply(ln2, [twos, 0]), add(artanh, artanh));
}

/** Returns e^value, as 2^twos × e^(value − twos × ln 2). That exponent is small, so its series converges quickly. */
function exponential(value: Pair): number {
  const twos = Math.round(value[0] / Math.LN2);
  return polynomial(exponentialSeries, add(value, multiply(ln2, [-twos, 0])))[0] * 2 ** twos;
}

/** Beyond this range the pairs would overflow, and JavaScript's result stands. */
const isModerate = (value: number): boolean => value > 1e-290 && value < 1e290;

export const log = (value: number): number => (isModerate(value) ? logarithm(value)[0] : Math.log(value));

export const exp = (value: number): number => (isModerate(Math.exp(value)) ? exponential([value, 0]) : Math.exp(value));

/**
 * Implements POWER as e^(exponent × ln base), in pairs of doubles. JavaScript's own result is kept for a square, and
 * where a value is too large, too small or not a number.
 */
export function power(base: number, exponent: number): number {
  const rough = base ** exponent;
  if (exponent === 2 || ![rough, base, exponent].every((each) => isModerate(Math.abs(each)))) return rough;
  return Math.sign(rough) * exponential(multiply(logarithm(Math.abs(base)), [exponent, 0]));
}
