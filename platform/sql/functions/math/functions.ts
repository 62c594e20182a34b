// The built-in functions of numbers, such as ROUND and SIN.

import { javaDoubleText } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import type { CountChanged, TypedExpression } from "../../expressions/typed.ts";
import {
  commonType,
  decimalShapeOf,
  doubleType,
  isApproximate,
  isCharacter,
  isNumeric,
  notNull,
  roundedShape,
  type SqlType,
  typeText,
  withNullable,
} from "../../types/index.ts";
import { comparerOf } from "../../values/compare.ts";
import { cutScale, parseDecimal, powerOfTenWhole, rescale } from "../../values/decimal.ts";
import type { Value, Whole } from "../../values/value.ts";
import { divideWhole, multiplyWhole, negateWhole } from "../../values/whole.ts";
import { type Call, type FunctionDefinition, misfit, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { integer, number, takes } from "../base/parameters.ts";
import type { Implementation } from "../base/strict.ts";
import { converted } from "../cast/convert.ts";
import { toDouble } from "../cast/numbers.ts";
import { decimalFitter, integerFitter } from "../cast/overflow.ts";

const define = (names: string | readonly string[], declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(names, { ...declared, group: "arithmetic" });

const same0 = ([type]: readonly SqlType[]): SqlType => type!;

/** Declares a function that takes and returns one DOUBLE, such as SIN. */
const real = (name: string, about: string, compute: (value: number) => number): FunctionDefinition =>
  define(name, {
    forms: [`${name}(number)`],
    about,
    takes: [takes([number])],
    gives: doubleType,
    make: ([type]) => {
      const convert = toDouble(type!);
      return (value: Value) => compute(convert(value));
    },
  });

/** Declares a function that takes two DOUBLEs, such as POWER. */
const realOfTwo = (
  name: string,
  form: string,
  about: string,
  compute: (left: number, right: number) => number,
): FunctionDefinition =>
  define(name, {
    forms: [form],
    about,
    takes: [takes([number, number])],
    gives([left, right], _args, { at }) {
      if (name === "ATAN2" && (left!.kind === "DECIMAL") !== (right!.kind === "DECIMAL"))
        throw new SqlError("plan", "ATAN2 takes a DECIMAL only with another one; convert one of them with CAST", at);
      return doubleType;
    },
    make: ([left, right]) => {
      const toLeft = toDouble(left!);
      const toRight = toDouble(right!);
      return (a: Value, b: Value) => compute(toLeft(a), toRight(b));
    },
  });

const radiansPerDegree = 0.017453292519943295;
const degreesPerRadian = 57.29577951308232;

function absolute(type: SqlType, changed?: CountChanged): Implementation {
  const { kind } = type;
  if (kind === "FLOAT" || kind === "DOUBLE") return Math.abs;
  const size = (value: Whole): Whole => (value < 0 ? negateWhole(value) : value);
  if (kind === "DECIMAL") return size;
  const fitted = integerFitter("a result of ABS", type, changed);
  return (value: Whole) => fitted(size(value));
}

const signOf = (value: Whole): number => (value > 0 ? 1 : value < 0 ? -1 : 0);

function sign(type: SqlType): Implementation {
  if (isApproximate(type)) return Math.sign;
  const one = powerOfTenWhole(decimalShapeOf(type).scale);
  return (value: Whole) => multiplyWhole(signOf(value), one);
}

/** CEIL and FLOOR of a number. The result for a DECIMAL has no digits after the point, but the same precision. */
const edge = (isUp: boolean): Pick<SimpleFunction, "gives" | "make"> => ({
  gives: ([type]) => (type!.kind === "DECIMAL" ? { ...type!, scale: 0 } : type!),
  make: ([type]) => {
    if (isApproximate(type!)) return isUp ? Math.ceil : Math.floor;
    if (type!.kind !== "DECIMAL") return (value: Whole) => value;
    const unit = powerOfTenWhole(type!.scale);
    return (value: Whole) => {
      const cut = divideWhole(value, unit);
      const isCut = multiplyWhole(cut, unit) !== value;
      if (!isCut || value > 0 !== isUp) return cut;
      return isUp ? stepped(cut, 1) : stepped(cut, -1);
    };
  },
});

const stepped = (value: Whole, by: number): Whole => (typeof value === "number" ? value + by : value + BigInt(by));

export const ceilOfNumber = simpleFunction(["CEIL", "CEILING"], {
  group: "arithmetic",
  forms: ["CEIL(number)"],
  about: "",
  takes: [takes([number])],
  ...edge(true),
});
export const floorOfNumber = simpleFunction("FLOOR", {
  group: "arithmetic",
  forms: ["FLOOR(number)"],
  about: "",
  takes: [takes([number])],
  ...edge(false),
});

type Rounding = (value: Whole, from: number, to: number) => Whole;

/** The second argument of ROUND and TRUNCATE: how many digits after the point stay. Null: it is no constant, so the result's type cannot depend on it. */
const digitsOf = (args: readonly TypedExpression[]): number | null => {
  const [, digits] = args;
  if (digits === undefined) return 0;
  return digits.kind === "literal" && digits.value !== null ? Number(digits.value) : null;
};

function rounded(name: string, about: string, round: Rounding): FunctionDefinition {
  return define(name, {
    forms: [`${name}(number[, digits])`],
    about,
    takes: [takes([number, integer], 1)],
    gives(types, args, { at }) {
      const [type, digitsType] = types;
      if (digitsType?.kind === "BIGINT")
        throw new SqlError("plan", `${name} takes an INT as the number of digits; convert it with CAST`, at);
      if (type!.kind !== "DECIMAL") return type!;
      const digits = digitsOf(args);
      return { kind: "DECIMAL", ...(digits === null ? type! : roundedShape(type!, digits)), nullable: true };
    },
    make: ([type], result, { changed }) => {
      if (isApproximate(type!)) return roundedReal(type!.kind === "FLOAT", round);
      const { scale } = decimalShapeOf(type!);
      const target = decimalShapeOf(result).scale;
      const fitterOf = result.kind === "DECIMAL" ? decimalFitter : integerFitter;
      const fitted = fitterOf(`a result of ${name}`, result, changed);
      return (value: Whole, digits = 0) => fitted(rescale(roundedTo(value, scale, digits, round), scale, target));
    },
  });
}

/** Rounds a DECIMAL to `digits` digits after the point, or to tens and hundreds if `digits` is negative. The result has the same scale. */
function roundedTo(value: Whole, scale: number, digits: number, round: Rounding): Whole {
  if (digits >= scale) return value;
  const lost = scale - digits;
  if (lost > 80) return 0;
  return multiplyWhole(round(value, lost, 0), powerOfTenWhole(lost));
}

const roundedReal =
  (isFloat: boolean, round: Rounding): Implementation =>
  (value: number, digits = 0) => {
    if (!Number.isFinite(value) || digits > 30) return value;
    const scale = 40;
    const exact = parseDecimal(javaDoubleText(value, "java17"), 400, scale);
    if (exact === null || exact === undefined) return value;
    const result = Number(`${roundedTo(exact, scale, digits, round)}e-${scale}`);
    return isFloat ? Math.fround(result) : result;
  };

/** GREATEST and LEAST. The result is null if any argument is null. */
function extreme(name: string, about: string, isBest: (order: number) => boolean): FunctionDefinition {
  const forms = [`${name}(value, …)`];
  const fn = simpleFunction(name, {
    group: "comparison",
    forms,
    about,
    takes: [{ parameters: [{ text: "a value", accepts: () => true }], isVarying: true }],
    gives: same0,
    make: ([type]) => {
      const compare = comparerOf(type!);
      return (...values: Value[]) => values.reduce((best, value) => (isBest(compare(value, best)) ? value : best));
    },
  });
  const call = (given: Call): TypedExpression => {
    const types = given.args.map((arg) => arg.type);
    if (types.some(({ kind }) => kind === "NULL") && types.some(({ kind }) => kind !== "NULL"))
      throw new SqlError("plan", `${name} takes no bare NULL; give it a type with CAST`, given.at);
    const type = commonType(types, { allowsCasts: true });
    const isMixed = [isCharacter, isNumeric].some(
      (isOfFamily) => types.some(isOfFamily) && !types.every((each) => isOfFamily(each) || each.kind === "NULL"),
    );
    if (types.length === 0) throw misfit(given, forms);
    if (type === null || isMixed)
      throw new SqlError(
        "validate",
        `${name} takes values of one type, not ${types.map(typeText).join(", ")}`,
        given.at,
      );
    const typed = fn.call({ ...given, args: given.args.map((arg) => converted(arg, type)) });
    return {
      ...typed,
      type: withNullable(
        type,
        types.some((each) => each.nullable),
      ),
    };
  };
  return { ...fn, call };
}

const constant = (name: string, about: string, value: number): FunctionDefinition =>
  define(name, {
    forms: [`${name}()`],
    about,
    takes: [takes([])],
    gives: notNull(doubleType),
    nullable: "never",
    make: () => () => value,
  });

export const mathFunctions: readonly FunctionDefinition[] = [
  define("ABS", {
    forms: ["ABS(number)"],
    about: "The number without its sign.",
    takes: [takes([{ text: "a number", accepts: (type) => isNumeric(type) || type.kind.startsWith("INTERVAL") }])],
    gives: same0,
    make: ([type], _, { changed }) =>
      absolute(
        type!.kind === "INTERVAL_TIME"
          ? { kind: "BIGINT", nullable: false }
          : type!.kind === "INTERVAL_MONTH"
            ? { kind: "INT", nullable: false }
            : type!,
        changed,
      ),
  }),
  define("SIGN", {
    forms: ["SIGN(number)"],
    about: "1, 0 or −1, in the type of the number.",
    takes: [takes([number])],
    gives: same0,
    make: ([type]) => sign(type!),
  }),
  rounded(
    "ROUND",
    "The number rounded to so many digits after the point, or before it if `digits` is negative. A half is rounded away from zero.",
    rescale,
  ),
  rounded("TRUNCATE", "Like ROUND, but the digits are cut.", cutScale),
  real("EXP", "e to the power of the number.", Math.exp),
  real("LN", "The natural logarithm.", Math.log),
  real("LOG10", "The logarithm to the base 10.", Math.log10),
  real("LOG2", "The logarithm to the base 2.", (value) => Math.log(value) / Math.log(2)),
  define("LOG", {
    forms: ["LOG([base, ]number)"],
    about: "The logarithm, which is the natural one without a base.",
    takes: [takes([number, number], 1)],
    gives: doubleType,
    make: ([first, second]) => {
      const toFirst = toDouble(first!);
      if (second === undefined) return (value: Value) => Math.log(toFirst(value));
      const toSecond = toDouble(second);
      return (base: Value, value: Value) => Math.log(toSecond(value)) / Math.log(toFirst(base));
    },
  }),
  real("SQRT", "The square root.", Math.sqrt),
  realOfTwo(
    "POWER",
    "POWER(base, exponent)",
    "The base to the power of the exponent.",
    (base, exponent) => base ** exponent,
  ),
  real("SIN", "The sine.", Math.sin),
  real("COS", "The cosine.", Math.cos),
  real("TAN", "The tangent.", Math.tan),
  real("COT", "The cotangent.", (value) => 1 / Math.tan(value)),
  real("ASIN", "The arc sine.", Math.asin),
  real("ACOS", "The arc cosine.", Math.acos),
  real("ATAN", "The arc tangent.", Math.atan),
  realOfTwo("ATAN2", "ATAN2(y, x)", "The angle of the point (x, y).", Math.atan2),
  real("SINH", "The hyperbolic sine.", Math.sinh),
  real("COSH", "The hyperbolic cosine.", Math.cosh),
  real("TANH", "The hyperbolic tangent.", Math.tanh),
  real("DEGREES", "An angle in radians as degrees.", (value) => value * degreesPerRadian),
  real("RADIANS", "An angle in degrees as radians.", (value) => value * radiansPerDegree),
  constant("PI", "The number π.", Math.PI),
  constant("E", "The number e.", Math.E),
  extreme("GREATEST", "The greatest of the values. Null if one of them is null.", (order) => order > 0),
  extreme("LEAST", "The smallest of the values. Null if one of them is null.", (order) => order < 0),
];
