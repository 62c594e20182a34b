// Functions of arrays, and the table functions.
import { addWhole, divideWhole, multiplyWhole, subtractWhole } from "@blumfeld/sql/kernels";
import { keyOf, type Row, type Value, type Whole } from "@blumfeld/sql/values";
import { bigintType, booleanType, intType, type SqlType, stringType } from "../../base/types.ts";
import { loose, perCall, scalarsOf, strict } from "../base/definition.ts";
import { arrayOf, T, type TypePattern } from "../base/signature.ts";
import { isNested } from "../values/families.ts";
import { checkElements, quotedExcerpt } from "../values/limits.ts";
import { distinctOf, orderOf, sameOf } from "../values/order.ts";
import { joinWithinLimit, memberText } from "../values/print.ts";

const scalar = scalarsOf("ARRAY");
const table = scalarsOf("TABLE");
const array = arrayOf(T);
const ordered: TypePattern = { kind: "variable", name: "T", accepts: (type) => !isNested(type) };

/** Declares a body that depends on the type of the first argument's elements, which `make` gets. */
const byElement = (make: (element: SqlType) => (...args: never[]) => Value) =>
  perCall(({ types: [type] }) => make(type!.kind === "ARRAY" ? type!.element : type!));

/** Returns the variant of ARRAY_MAX for the sign 1, and that of ARRAY_MIN for -1. */
const extreme = (sign: number) =>
  strict(
    { array: arrayOf(ordered) },
    ordered,
    byElement((type) => {
      const order = orderOf(type)!;
      const better = (best: Value, value: Value) =>
        value !== null && (best === null || order(value, best) * sign > 0) ? value : best;
      return (values: Row) => values.reduce(better, null);
    }),
  );

/** Returns the variant that keeps the elements which the other array has or, without `isKept`, those which it lacks. */
const filteredBy = (isKept: boolean) =>
  strict(
    { array, other: array },
    array,
    byElement((type) => {
      const key = keyOf(type);
      const distinct = distinctOf(type);
      return (values: Row, other: Row) => {
        const keys = new Set(other.map(key));
        return distinct(values.filter((value) => keys.has(key(value)) === isKept));
      };
    }),
  );

function concat(values: Row | null, other: Row | null): Row | null {
  if (values === null || other === null) return values ?? other;
  checkElements(values.length + other.length);
  return [...values, ...other];
}

/** Returns ARRAY_SORT for elements of this type. Nulls come last in both directions. */
function sorter(type: SqlType) {
  const order = orderOf(type)!;
  return (values: Row, direction = "ASC"): Row => {
    if (!/^(?:ASC|DESC)(?:ENDING)?$/i.test(direction))
      throw new Error(`the direction ${quotedExcerpt(direction)} is unknown; write 'ASC' or 'DESC'`);
    const sign = /^A/i.test(direction) ? 1 : -1;
    return values.toSorted((one, other) =>
      one === null || other === null ? Number(one === null) - Number(other === null) : sign * order(one, other),
    );
  };
}

/** Implements GENERATE_SERIES. */
function series(from: Whole, to: Whole, step: number = to >= from ? 1 : -1): Row {
  const leadsAway = (to > from && step < 0) || (to < from && step > 0);
  if (step === 0 || leadsAway) throw new Error(`steps of ${step} do not lead from ${from} to ${to}`);
  const length = Number(divideWhole(subtractWhole(to, from), step)) + 1;
  checkElements(length);
  return Array.from({ length }, (_, index) => addWhole(from, multiplyWhole(index, step)));
}

/**
 * Implements CUBE_EXPLODE, which gives an array for each way to replace elements with null: `[1, 2]` gives
 * `[null, null]`, `[null, 2]`, `[1, null]` and `[1, 2]`. The bits of each result's number (`choice`) say which of the
 * elements that are not null it keeps, with the lowest bit for the last one.
 */
function cube(values: Row | null): Row {
  if (values === null) return [];
  const present = values.flatMap((value, index) => (value === null ? [] : index)).reverse();
  checkElements(2 ** present.length * values.length);
  return Array.from({ length: 2 ** present.length }, (_, choice) => {
    const row: Value[] = values.map(() => null);
    for (const [bit, index] of present.entries()) if ((choice >> bit) & 1) row[index] = values[index]!;
    return row;
  });
}

export const arrayFunctions = [
  scalar(
    "ARRAY_LENGTH",
    "The number of elements.",
    strict({ array }, intType, (values: Row) => values.length),
  ),
  scalar(
    "ARRAY_CONTAINS",
    "Whether the array has the value, which may be null. False for a null array.",
    loose(
      { array, value: T },
      booleanType,
      byElement((type) => {
        const isSame = sameOf(type);
        return (values: Row | null, value: Value) => values?.some((each) => isSame(each, value)) ?? false;
      }),
    ),
  ),
  scalar("ARRAY_MIN", "The least element that is not null.", extreme(-1)),
  scalar("ARRAY_MAX", "The greatest element that is not null.", extreme(1)),
  scalar(
    "ARRAY_JOIN",
    "The elements as one string, nulls as `null`. The delimiter is `,` by default, and empty if it is null.",
    loose(
      { array, "delimiter?": stringType },
      stringType,
      byElement((type) => (values: Row | null, delimiter: string | null = ",") => {
        const texts = values?.map((value) => memberText(value, type));
        return texts === undefined ? null : joinWithinLimit(texts, delimiter ?? "");
      }),
    ),
  ),
  scalar("ARRAY_DISTINCT", "The first of equal elements.", strict({ array }, array, byElement(distinctOf))),
  scalar(
    "ARRAY_UNION",
    "The distinct elements of both arrays, in the order of their first appearance.",
    strict(
      { array, other: array },
      array,
      byElement((type) => {
        const distinct = distinctOf(type);
        return (values: Row, other: Row) => distinct(concat(values, other)!);
      }),
    ),
  ),
  scalar("ARRAY_INTERSECT", "The distinct elements that the other array has too.", filteredBy(true)),
  scalar("ARRAY_EXCEPT", "The distinct elements that the other array does not have.", filteredBy(false)),
  scalar(
    "ARRAY_CONCAT",
    "The elements of both arrays. A null array is ignored.",
    loose({ array, other: array }, array, concat),
  ),
  scalar(
    "ARRAY_REMOVE",
    "The array without the elements that equal the value, which may be null.",
    loose(
      { array, value: T },
      array,
      byElement((type) => {
        const isSame = sameOf(type);
        return (values: Row | null, value: Value) => values?.filter((each) => !isSame(each, value)) ?? null;
      }),
    ),
  ),
  scalar(
    "ARRAY_SORT",
    "Sorts `'ASC'` (the default) or `'DESC'`. Nulls come last.",
    strict({ array: arrayOf(ordered), "direction?": stringType }, array, byElement(sorter)),
  ),
  scalar(
    "SLICE",
    "The elements from `from` to `to`, both included. The first is 1. Null if a position is outside the array.",
    strict({ array, from: intType, to: intType }, array, (values: Row, from: number, to: number) =>
      from < 1 || to > values.length || from > to + 1 ? null : values.slice(from - 1, to),
    ),
  ),
  scalar(
    "GENERATE_SERIES",
    "The numbers from `from` to `to`, both included. The step is 1 or -1 by default.",
    ...[intType, bigintType].map((type) => strict({ from: type, to: type, "step?": intType }, arrayOf(type), series)),
  ),
  table(
    "EXPLODE",
    "A row for each element. A null array gives none.",
    loose({ array }, T, (values: Row | null) => values ?? []),
  ),
  table("CUBE_EXPLODE", "A row for each way to replace elements with null.", loose({ array }, array, cube)),
];
