// The built-in functions that take arrays, such as ARRAY_CONTAINS.
import type { TypedExpression } from "../../expressions/typed.ts";
import {
  arrayType,
  booleanType,
  commonType,
  intType,
  isCharacter,
  isConstructed,
  isImplicitCast,
  orNull,
  type SqlType,
  stringType,
  withNullable,
} from "../../types/index.ts";
import { comparerOf } from "../../values/compare.ts";
import { keyOf } from "../../values/key.ts";
import type { Value } from "../../values/value.ts";
import { type Call, type FunctionDefinition, misfit, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { anyOrNull, arrayOnly, booleanOrNull, intOrNull, takes, textOrNull } from "../base/parameters.ts";
import { anyChangeOf, converted } from "../cast/convert.ts";
import { shownSearch, wantedKeyOf } from "./search.ts";

type Values = readonly Value[];

const define = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(name, { ...declared, group: "collections" });

const elementOf = (type: SqlType): SqlType => (type.kind === "ARRAY" ? type.element : type);
const same0 = ([type]: readonly SqlType[]): SqlType => type!;

/** For functions that take an array and a value, such as ARRAY_CONTAINS: refuses a value of an unrelated type. */
function withElement(
  definition: FunctionDefinition,
  prepare: (element: TypedExpression, type: SqlType) => TypedExpression,
): FunctionDefinition {
  const call = (given: Call): TypedExpression => {
    const [array, element] = given.args;
    if (given.args.length !== 2 || array!.type.kind !== "ARRAY") throw misfit(given, definition.forms);
    const own = array!.type.element;
    if (element!.type.kind === "NULL" || isImplicitCast(orNull(element!.type), orNull(own)))
      return definition.call({ ...given, args: [array!, prepare(element!, own)] });
    throw misfit(given, definition.forms);
  };
  return { ...definition, call };
}

const changedElement = anyChangeOf("a value that was added to an array");

const adding = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  withElement(define(name, declared), (element, type) => converted(element, type, changedElement));

interface Search extends Omit<SimpleFunction, "group" | "make"> {
  /** Computes the result from the array, and from the test for the elements that equal the searched value. */
  readonly resultOf: (values: Values, isEqual: (element: Value) => boolean) => Value;
}

function searching(name: string, { resultOf, ...declared }: Search): FunctionDefinition {
  const make: SimpleFunction["make"] = ([array, searched], _, context) => {
    const key = keyOf(elementOf(array!));
    const wantedKey = wantedKeyOf(searched!, elementOf(array!), context);
    return (values: Values | null, value: Value) => {
      const wanted = wantedKey(value);
      return values === null ? null : resultOf(values, (element) => key(element) === wanted);
    };
  };
  return withElement(define(name, { ...declared, make, shownArgs: shownSearch }), (element) => element);
}

/** For functions that take several arrays, such as ARRAY_UNION: converts all of them to one type. */
function alike(definition: FunctionDefinition): FunctionDefinition {
  const call = (given: Call): TypedExpression => {
    const types = given.args.map((arg) => arg.type);
    const type = types.every(({ kind }) => kind === "ARRAY" || kind === "NULL")
      ? commonType(types, { allowsCasts: true })
      : null;
    const elements = types.filter(({ kind }) => kind === "ARRAY").map(elementOf);
    if (type === null || elements.some(isCharacter) !== elements.every(isCharacter))
      throw misfit(given, definition.forms);
    const result = definition.call({ ...given, args: given.args.map((arg) => converted(arg, type)) });
    return { ...result, type: withNullable(type, result.type.nullable) };
  };
  return { ...definition, call };
}

/** A parameter that takes an array whose elements can be sorted. */
const ordered = {
  text: "an ARRAY of values with an order",
  accepts: (type: SqlType) => type.kind === "ARRAY" && !isConstructed(type.element) && type.element.kind !== "BOOLEAN",
};

const extended =
  (isFirst: boolean) =>
  () =>
  (values: Values | null, value: Value): Value => {
    if (values === null) return null;
    return isFirst ? [value, ...values] : [...values, value];
  };

const extendedType = (types: readonly SqlType[], args: readonly TypedExpression[]): SqlType => {
  const element = elementOf(types[0]!);
  const { nullable } = args[1]!.type;
  // As in Flink, an added value that can be null makes the type of the array nullable too, not only that of its elements.
  return withNullable(arrayType(withNullable(element, element.nullable || nullable)), types[0]!.nullable || nullable);
};

function distinct(type: SqlType, values: Values, excluded: ReadonlySet<unknown> = new Set()): Values {
  const key = keyOf(elementOf(type));
  const seen = new Set(excluded);
  return values.filter((value) => {
    const own = key(value);
    if (seen.has(own)) return false;
    seen.add(own);
    return true;
  });
}

const keysOf = (type: SqlType, values: Values): ReadonlySet<unknown> => new Set(values.map(keyOf(elementOf(type))));

function extreme(sign: number): Pick<SimpleFunction, "gives" | "nullable" | "make" | "takes"> {
  return {
    takes: [takes([ordered])],
    gives: ([type]) => elementOf(type!),
    nullable: "always",
    make: ([type]) => {
      const compare = comparerOf(elementOf(type!));
      return (values: Values) => {
        let best: Value = null;
        for (const value of values)
          if (value !== null && (best === null || compare(value, best) * sign > 0)) best = value;
        return best;
      };
    },
  };
}

/** ARRAY_SORT. Nulls come first in ascending order and last in descending order, unless the third argument says otherwise. */
function sorted(type: SqlType): (values: Values, isAscending?: boolean, nullsFirst?: boolean) => Value {
  const compare = comparerOf(elementOf(type));
  return (values, isAscending = true, nullsFirst = isAscending) => {
    const known = values
      .filter((value) => value !== null)
      .sort((left, right) => (isAscending ? 1 : -1) * compare(left, right));
    const nulls = new Array<Value>(values.length - known.length).fill(null);
    return nullsFirst ? [...nulls, ...known] : [...known, ...nulls];
  };
}

/** ARRAY_SLICE: the elements from `start` to `end`, both included. Positions count from 1, and negative ones from the end. Position 0 means 1. */
function sliced(values: Values, start: number, end = values.length): Value {
  const place = (given: number): number => (given < 0 ? values.length + given + 1 : given) || 1;
  const from = Math.max(1, place(start));
  const to = place(end);
  return to < from || from > values.length ? [] : values.slice(from - 1, to);
}

const texts = {
  text: "an ARRAY of strings",
  accepts: (type: SqlType) => type.kind === "ARRAY" && isCharacter(type.element),
};

export const arrayFunctions: readonly FunctionDefinition[] = [
  adding("ARRAY_APPEND", {
    forms: ["ARRAY_APPEND(array, element)"],
    about: "The array with an element more at the end.",
    takes: [takes([arrayOnly, anyOrNull])],
    gives: extendedType,
    nullable: "typed",
    takesNulls: true,
    make: extended(false),
  }),
  adding("ARRAY_PREPEND", {
    forms: ["ARRAY_PREPEND(array, element)"],
    about: "The array with an element more at the beginning.",
    takes: [takes([arrayOnly, anyOrNull])],
    gives: extendedType,
    nullable: "typed",
    takesNulls: true,
    make: extended(true),
  }),
  searching("ARRAY_CONTAINS", {
    forms: ["ARRAY_CONTAINS(array, element)"],
    about: "True if the array has such an element. A null is found too.",
    takes: [takes([arrayOnly, anyOrNull])],
    gives: (types) => withNullable(booleanType, types[0]!.nullable),
    nullable: "typed",
    takesNulls: true,
    resultOf: (values, isEqual) => values.some(isEqual),
  }),
  searching("ARRAY_POSITION", {
    forms: ["ARRAY_POSITION(array, element)"],
    about: "Where the first such element is, counted from 1. 0 if there is none.",
    takes: [takes([arrayOnly, anyOrNull])],
    gives: intType,
    resultOf: (values, isEqual) => values.findIndex(isEqual) + 1,
  }),
  searching("ARRAY_REMOVE", {
    forms: ["ARRAY_REMOVE(array, element)"],
    about: "The array without such elements.",
    takes: [takes([arrayOnly, anyOrNull])],
    gives: same0,
    nullable: "typed",
    takesNulls: true,
    resultOf: (values, isEqual) => values.filter((element) => !isEqual(element)),
  }),
  define("ARRAY_REVERSE", {
    forms: ["ARRAY_REVERSE(array)"],
    about: "The elements in reverse order.",
    takes: [takes([arrayOnly])],
    gives: same0,
    make: () => (values: Values) => values.toReversed(),
  }),
  define("ARRAY_DISTINCT", {
    forms: ["ARRAY_DISTINCT(array)"],
    about: "Each element once, in the order in which they come first.",
    takes: [takes([arrayOnly])],
    gives: same0,
    make:
      ([type]) =>
      (values: Values) =>
        distinct(type!, values),
  }),
  define("ARRAY_SORT", {
    forms: ["ARRAY_SORT(array[, ascending[, nullsFirst]])"],
    about: "The elements in order.",
    takes: [takes([ordered, booleanOrNull, booleanOrNull], 2)],
    gives: same0,
    make: ([type]) => sorted(type!),
  }),
  define("ARRAY_SLICE", {
    forms: ["ARRAY_SLICE(array, start[, end])"],
    about: "The elements from one index to another, both included. Negative indexes count from the end.",
    takes: [takes([arrayOnly, intOrNull, intOrNull], 1)],
    gives: same0,
    make: () => sliced,
  }),
  define("ARRAY_MAX", { forms: ["ARRAY_MAX(array)"], about: "The greatest element.", ...extreme(1) }),
  define("ARRAY_MIN", { forms: ["ARRAY_MIN(array)"], about: "The smallest element.", ...extreme(-1) }),
  define("ARRAY_JOIN", {
    forms: ["ARRAY_JOIN(array, separator[, nullReplacement])"],
    about: "The strings of an array with a separator between them. Nulls are omitted, or replaced.",
    takes: [takes([texts, textOrNull, textOrNull], 1)],
    gives: stringType,
    make: () => (values: readonly (string | null)[], separator: string, replacement?: string) => {
      const shown =
        replacement === undefined
          ? values.filter((value) => value !== null)
          : values.map((value) => value ?? replacement);
      return shown.join(separator);
    },
  }),
  alike(
    define("ARRAY_UNION", {
      forms: ["ARRAY_UNION(array, array)"],
      about: "The elements of both arrays, each once.",
      takes: [takes([arrayOnly, arrayOnly])],
      gives: same0,
      make:
        ([type]) =>
        (left: Values, right: Values) =>
          distinct(type!, [...left, ...right]),
    }),
  ),
  alike(
    define("ARRAY_CONCAT", {
      forms: ["ARRAY_CONCAT(array, …)"],
      about: "The arrays, one after the other.",
      takes: [{ parameters: [arrayOnly], isVarying: true }],
      gives: same0,
      make:
        () =>
        (...arrays: Values[]) =>
          arrays.flat(),
    }),
  ),
  alike(
    define("ARRAY_EXCEPT", {
      forms: ["ARRAY_EXCEPT(array, array)"],
      about: "The elements of the first array that the second one does not have, each once.",
      takes: [takes([arrayOnly, arrayOnly])],
      gives: same0,
      make:
        ([type]) =>
        (left: Values, right: Values) =>
          distinct(type!, left, keysOf(type!, right)),
    }),
  ),
  alike(
    define("ARRAY_INTERSECT", {
      forms: ["ARRAY_INTERSECT(array, array)"],
      about: "The elements that both arrays have, each once.",
      takes: [takes([arrayOnly, arrayOnly])],
      gives: same0,
      make:
        ([type]) =>
        (left: Values, right: Values) => {
          const key = keyOf(elementOf(type!));
          const others = keysOf(type!, right);
          return distinct(
            type!,
            left.filter((value) => others.has(key(value))),
          );
        },
    }),
  ),
];
