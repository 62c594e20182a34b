// COUNT_DISTINCT, against HyperLogLog as Flajolet and others describe it, with one plain array of registers.
import { murmur2 } from "@blumfeld/core/protocol";
import { describe, expect, it } from "vitest";
import { AggregateCall, presentIn, rowsOf } from "./test-support/aggregate-call.ts";

const registerCount = 16_384;
/** A state lists the registers that are set if they are fewer than this. Otherwise it has six in each number. */
const denseLength = 2731;

const call = () => new AggregateCall("COUNT_DISTINCT(x)", "INT");
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

/** The first 14 bits of the hash choose the register. The rank is the place of the first 1 in the other 18. */
function placeOf(value: number): { register: number; rank: number } {
  const bits = (murmur2(Buffer.from(String(value))) >>> 0).toString(2).padStart(32, "0");
  return { register: Number.parseInt(bits.slice(0, 14), 2), rank: `${bits.slice(14)}1`.indexOf("1") + 1 };
}

function registersOf(values: readonly number[], from = new Uint8Array(registerCount)): Uint8Array {
  const registers = from.slice();
  for (const { rank, register } of values.map(placeOf)) registers[register] = Math.max(registers[register]!, rank);
  return registers;
}

function storedFormOf(registers: Uint8Array): number[] {
  const listed: number[] = [];
  const packed = new Array<number>(denseLength).fill(0);
  registers.forEach((rank, register) => {
    if (rank > 0) listed.push(register * 32 + rank);
    packed[Math.floor(register / 6)]! += rank * 32 ** (register % 6);
  });
  return listed.length < denseLength ? listed : packed;
}

/** Registers of which the last `count` have the ranks in turn. */
const filled = (count: number, ranks: readonly number[]) =>
  new Uint8Array(registerCount).map((_, index) => (index < registerCount - count ? 0 : ranks[index % ranks.length]!));

function expectState(state: unknown, registers: Uint8Array): void {
  expect(String(state)).toBe(String(storedFormOf(registers)));
}

it("is exact for a few values, and ignores nulls", () => {
  call().expectAdds(rowsOf(null, 3, 0, 3, -8, null), (rows) => new Set(presentIn(rows)).size);
  expect(new AggregateCall("COUNT_DISTINCT(x)", "ARRAY<STRING>").resultOf(rowsOf(["a,b"], ["a", "b"], ["a,b"]))).toBe(
    2,
  );
  expect(call().fn.retract).toBeNull();
});

describe("the stored state", () => {
  it("lists the highest rank of each register, in their order", () => {
    // Several of these values share a register.
    const values = range(0, 500);
    for (const order of [values, values.toReversed()])
      expectState([...order, ...order].reduce(addedTo(call()), []), registersOf(values));
  });

  it("has the rank 19 for a hash that ends with 18 zeros", () => {
    const value = 56_969;
    expect(placeOf(value).rank).toBe(19);
    expectState(call().stateOf(rowsOf(value)), registersOf([value]));
  });

  it("puts the register 0 before the others", () => {
    const values = [1, 30_425];
    expect(placeOf(values[1]!).register).toBe(0);
    expectState(call().stateOf(rowsOf(...values)), registersOf(values));
  });

  it("is packed as soon as the list would be as long", () => {
    const before = filled(denseLength - 2, [1, 7, 19]);
    const values = range(0, 20).filter((value) => before[placeOf(value).register] === 0);
    for (const count of [1, 2, 3]) {
      const added = values.slice(0, count);
      const expected = registersOf(added, before);
      expectState(added.reduce(addedTo(call()), storedFormOf(before)), expected);
      expectState(call().fn.merge(storedFormOf(before), storedFormOf(registersOf(added))), expected);
    }
  });

  it("raises packed registers, never lowers them, and leaves the old state as it was", () => {
    const before = filled(registerCount, [2, 0, 1, 3, 19]);
    const stored = Object.freeze(storedFormOf(before));
    const values = range(0, 40);
    expectState(values.reduce(addedTo(call()), stored), registersOf(values, before));
    const other = filled(9000, [1, 4]);
    const highest = before.map((rank, register) => Math.max(rank, other[register]!));
    expectState(call().fn.merge(stored, storedFormOf(other)), highest);
  });
});

describe("the estimate", () => {
  const harmonic = (registers: Uint8Array) =>
    ((0.7213 / (1 + 1.079 / registerCount)) * registerCount ** 2) /
    registers.reduce((sum, rank) => sum + 2 ** -rank, 0);
  const linear = (registers: Uint8Array) =>
    registerCount * Math.log(registerCount / registers.filter((rank) => rank === 0).length);

  it.each([
    ["the empty registers of a list", filled(2000, [1, 2]), linear],
    ["the empty registers below 2.5 values for each", filled(15_000, [2, 2, 2, 2, 2, 3]), linear],
    ["the ranks above that", filled(15_000, [2, 3, 3]), harmonic],
    ["the ranks if no register is empty", filled(registerCount, [1]), harmonic],
    ["the ranks of very many values", filled(registerCount, [12, 19, 14]), harmonic],
  ])("comes from %s", (_, registers, formula) => {
    expect(call().fn.result(storedFormOf(registers))).toBe(Math.round(formula(registers)));
  });
});

function addedTo({ fn }: AggregateCall) {
  return (state: readonly number[], value: number) => fn.add(state, [value]) as readonly number[];
}
