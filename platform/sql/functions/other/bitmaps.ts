// The built-in functions that take or return BITMAP values.
import { SqlError } from "../../errors.ts";
import { arrayType, bigintType, bitmapType, bytesType, intType, type SqlType, stringType } from "../../types/index.ts";
import { Bitmap } from "../../values/bitmap.ts";
import type { Value } from "../../values/value.ts";
import { type FunctionDefinition, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { bitmap, bytesOrNull, takes } from "../base/parameters.ts";

const define = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(name, { ...declared, group: "bitmaps" });

const combination = (
  name: string,
  about: string,
  combine: (left: Bitmap, right: Bitmap) => Bitmap,
): FunctionDefinition =>
  define(name, {
    forms: [`${name}(bitmap, bitmap)`],
    about,
    takes: [takes([bitmap, bitmap])],
    gives: bitmapType,
    make: () => combine,
  });

const integers = {
  text: "an ARRAY<INT>",
  accepts: (type: SqlType) => type.kind === "ARRAY" && type.element.kind === "INT",
  target: arrayType(intType),
};

function fromBytes(bytes: Uint8Array): Value {
  try {
    return Bitmap.fromBytes(bytes);
  } catch (error) {
    if (error instanceof RangeError) throw new SqlError("run", `the bytes are not a valid BITMAP: ${error.message}`);
    throw error;
  }
}

export const bitmapFunctions: readonly FunctionDefinition[] = [
  define("BITMAP_BUILD", {
    forms: ["BITMAP_BUILD(array)"],
    about: "The set of the numbers in an ARRAY<INT>. Negative ones stand for those from 2147483648 on.",
    takes: [takes([integers])],
    gives: bitmapType,
    make: () => (values: readonly (number | null)[]) => Bitmap.of(values.filter((value) => value !== null)),
  }),
  combination("BITMAP_AND", "The numbers that both sets have.", (left, right) => left.and(right)),
  combination("BITMAP_OR", "The numbers of both sets.", (left, right) => left.or(right)),
  combination("BITMAP_XOR", "The numbers that only one of the sets has.", (left, right) => left.xor(right)),
  combination("BITMAP_ANDNOT", "The numbers of the first set that the second one does not have.", (left, right) =>
    left.andNot(right),
  ),
  define("BITMAP_CARDINALITY", {
    forms: ["BITMAP_CARDINALITY(bitmap)"],
    about: "How many numbers the set has.",
    takes: [takes([bitmap])],
    gives: bigintType,
    make: () => (set: Bitmap) => set.size,
  }),
  define("BITMAP_TO_ARRAY", {
    forms: ["BITMAP_TO_ARRAY(bitmap)"],
    about: "The numbers as an ARRAY<INT>, from the smallest to the greatest.",
    takes: [takes([bitmap])],
    gives: arrayType(intType),
    make: () => (set: Bitmap) => Array.from(set, (value) => value | 0),
  }),
  define("BITMAP_TO_STRING", {
    forms: ["BITMAP_TO_STRING(bitmap)"],
    about: "The numbers as a string such as `{1,2,3}`.",
    takes: [takes([bitmap])],
    gives: stringType,
    make: () => String,
  }),
  define("BITMAP_TO_BYTES", {
    forms: ["BITMAP_TO_BYTES(bitmap)"],
    about: "The set in the portable Roaring format.",
    takes: [takes([bitmap])],
    gives: bytesType,
    make: () => (set: Bitmap) => set.toBytes(),
  }),
  define("BITMAP_FROM_BYTES", {
    forms: ["BITMAP_FROM_BYTES(bytes)"],
    about: "Reads the portable Roaring format.",
    takes: [takes([bytesOrNull])],
    gives: bitmapType,
    make: () => fromBytes,
  }),
];
