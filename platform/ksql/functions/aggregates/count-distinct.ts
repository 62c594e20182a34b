// COUNT_DISTINCT, by HyperLogLog. Each value's hash chooses a register and gives a small rank, and a register
// keeps the highest rank that it has seen. The state (a "sketch") is stored after every row, so it is kept short. While
// few registers are set, it is "sparse": it lists them as `register * 32 + rank`, in rising order. Later it is "dense":
// it has the ranks of all registers, in five bits each and six to an INT. Its length tells the two forms apart.
import { murmur2 } from "@blumfeld/core/protocol";
import { keyOf } from "@blumfeld/sql/values";
import { arrayType, bigintType, intType, type SqlType } from "../../base/types.ts";
import { type Aggregator, aggregate, aggregating } from "../base/definition.ts";
import { anyType } from "../base/signature.ts";

type Sketch = readonly number[];

const registerBits = 14;
const registerCount = 2 ** registerBits;
const denseLength = Math.ceil(registerCount / 6);

const shiftOf = (register: number): number => (register % 6) * 5;
/** Reads a register of the dense form, in which each has five bits. */
const rankIn = (dense: Sketch, register: number): number =>
  (dense[Math.floor(register / 6)]! >> shiftOf(register)) & 31;

/** Raises a register of the dense form to at least `rank`, in place. */
function raise(dense: number[], register: number, rank: number): number[] {
  dense[Math.floor(register / 6)]! += Math.max(0, rank - rankIn(dense, register)) << shiftOf(register);
  return dense;
}

/** Converts sparse entries to the dense form. An entry has its register above its lowest five bits, the rank. */
const denseOf = (entries: Sketch): number[] =>
  entries.reduce((dense, entry) => raise(dense, entry >> 5, entry & 31), new Array<number>(denseLength).fill(0));

/** Returns a sketch in the sparse form: `register * 32 + rank` for each register that is set. */
function entriesOf(sketch: Sketch): Sketch {
  if (sketch.length < denseLength) return sketch;
  const entries: number[] = [];
  for (let register = 0; register < registerCount; register++) {
    const rank = rankIn(sketch, register);
    if (rank > 0) entries.push(register * 32 + rank);
  }
  return entries;
}

/**
 * Returns the sketch with a register raised to at least `rank`. A sparse sketch becomes dense once it is as long as a
 * dense one.
 */
function withRank(sketch: Sketch, register: number, rank: number): Sketch {
  if (sketch.length === denseLength)
    return rankIn(sketch, register) >= rank ? sketch : raise([...sketch], register, rank);
  const entry = register * 32 + rank;
  const index = sketch.findLastIndex((each) => each >> 5 <= register);
  if (index >= 0 && sketch[index]! >> 5 === register)
    return sketch[index]! >= entry ? sketch : sketch.with(index, entry);
  const entries = sketch.toSpliced(index + 1, 0, entry);
  return entries.length < denseLength ? entries : denseOf(entries);
}

/** Returns the sketch that has the higher rank of the two in each register. */
function merged(one: Sketch, other: Sketch): Sketch {
  const dense = denseOf([...entriesOf(one), ...entriesOf(other)]);
  const entries = entriesOf(dense);
  return entries.length < denseLength ? entries : dense;
}

/**
 * Returns HyperLogLog's estimate of the count. For small counts it uses linear counting, by the number of empty
 * registers.
 */
function estimate(sketch: Sketch): number {
  const entries = entriesOf(sketch);
  const empty = registerCount - entries.length;
  const sum = entries.reduce((total, entry) => total + 1 / (1 << (entry & 31)), empty);
  // The constants here and below are those of the HyperLogLog paper. The first two correct the estimate's bias.
  const raw = ((0.7213 / (1 + 1.079 / registerCount)) * registerCount ** 2) / sum;
  return Math.round(raw <= 2.5 * registerCount && empty > 0 ? registerCount * Math.log(registerCount / empty) : raw);
}

/** Implements COUNT_DISTINCT. The state is a HyperLogLog sketch, from which a value cannot be removed again. */
function countDistinct(type: SqlType): Aggregator {
  const key = keyOf(type);
  return {
    accumulatorType: arrayType(intType),
    create: () => [],
    add(state, args) {
      if (args[0] === null) return state;
      const hash = murmur2(Buffer.from(String(key(args[0]!))));
      // The hash's first bits choose the register. The rank is the position of the first 1 among the others. The bit
      // that is set after them limits the rank if they are all 0.
      const rank = Math.clz32((hash << registerBits) | (1 << (registerBits - 1))) + 1;
      return withRank(state as Sketch, hash >>> (32 - registerBits), rank);
    },
    retract: null,
    merge: (one, other) => merged(one as Sketch, other as Sketch),
    result: (state) => estimate(state as Sketch),
  };
}

export const countDistinctAggregate = aggregate(
  "COUNT_DISTINCT",
  "An estimate of the number of distinct values that are not null. Its standard error is 0.8 %.",
  aggregating({ value: anyType }, bigintType, ({ types }) => countDistinct(types[0]!)),
);
