// The functions ARRAY, MAP and ROW, which make collections, and those that take them apart: `a[1]`, CARDINALITY, ELEMENT.
import { SqlError } from "../../errors.ts";
import type { Compute, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  arrayType,
  commonType,
  hasFraction,
  intType,
  isCharacter,
  isInteger,
  isNumeric,
  mapType,
  notNull,
  orNull,
  rowType,
  type SqlType,
  typeText,
  variantType,
  withNullable,
} from "../../types/index.ts";
import { type Key, keyOf } from "../../values/key.ts";
import type { MapValue, Value, Whole } from "../../values/value.ts";
import type { Variant } from "../../values/variant.ts";
import { type Call, type FunctionDefinition, misfit, simpleFunction } from "../base/definition.ts";
import { takes } from "../base/parameters.ts";
import { loosely, strictly } from "../base/strict.ts";
import { withType } from "../operators/conditions.ts";
import { searchedTypeOf, shownSearch, wantedKeyOf } from "./search.ts";
import { itemOfVariant } from "./variant-items.ts";

const scalar = (name: string, compile: ScalarFunction["compile"]): ScalarFunction => ({
  name,
  isDeterministic: true,
  compile,
});

const listFunction = (name: string): ScalarFunction =>
  scalar(name, (args) => loosely((...values: Value[]) => values, args));
const arrayFunction = listFunction("ARRAY");
const rowFunction = listFunction("ROW");

/** Converts several values to their common type. Returns this type and the converted values. */
function alike(args: readonly TypedExpression[], { at, name }: Call): readonly [SqlType, readonly TypedExpression[]] {
  const type = commonType(args.map((arg) => arg.type));
  if (type === null) {
    const shown = [...new Set(args.map((arg) => typeText(orNull(arg.type))))].join(", ");
    throw new SqlError("validate", `${name} takes values of one type, not ${shown}`, at);
  }
  return [type, args.map((arg) => withType(arg, type, at, "validate"))];
}

function arrayOf(call: Call): TypedExpression {
  if (call.args.length === 0) throw misfit(call, ["ARRAY[value, …]"]);
  const [type, args] = alike(call.args, call);
  return { kind: "call", fn: arrayFunction, args, type: notNull(arrayType(type)), at: call.at };
}

/** Makes a map from entries. Of equal keys the last one counts. */
export function mapOf(keyType: SqlType, entries: Iterable<readonly [Value, Value]>): MapValue {
  const key = keyOf(keyType);
  const byKey = new Map<unknown, readonly [Value, Value]>();
  for (const entry of entries) byKey.set(key(entry[0]), entry);
  const kept = [...byKey.values()];
  return { keys: kept.map(([each]) => each), values: kept.map(([, each]) => each) };
}

const mapFunction = scalar("MAP", (args, [keyType]) =>
  loosely((...values: Value[]) => {
    const entries = values.flatMap((key, index) => (index % 2 === 0 ? [[key, values[index + 1]!] as const] : []));
    return mapOf(keyType!, entries);
  }, args),
);

function mapOfCall(call: Call): TypedExpression {
  if (call.args.length === 0 || call.args.length % 2 === 1) throw misfit(call, ["MAP[key, value, …]"]);
  const [keyType, keys] = alike(
    call.args.filter((_, index) => index % 2 === 0),
    call,
  );
  const [valueType, values] = alike(
    call.args.filter((_, index) => index % 2 === 1),
    call,
  );
  const args = keys.flatMap((key, index) => [key, values[index]!]);
  return { kind: "call", fn: mapFunction, args, type: notNull(mapType(keyType, valueType)), at: call.at };
}

function rowOf(call: Call): TypedExpression {
  const fields = call.args.map((arg, index) => ({ name: `EXPR$${index}`, type: arg.type }));
  return { kind: "call", fn: rowFunction, args: call.args, type: notNull(rowType(fields)), at: call.at };
}

const itemOfArray = scalar("ITEM", (args) =>
  strictly((values: readonly Value[], index: Whole) => values[Number(index) - 1] ?? null, args),
);

function valueInMap(args: readonly Compute[], keyType: SqlType, wantedKey: (value: Value) => Key | undefined): Compute {
  const key = keyOf(keyType);
  return strictly(({ keys, values }: MapValue, value: Value) => {
    const wanted = wantedKey(value);
    const index = keys.findIndex((each) => key(each) === wanted);
    return index < 0 ? null : values[index]!;
  }, args);
}

const itemOfMap = scalar("ITEM", (args, [map]) => valueInMap(args, searchedTypeOf(map!), keyOf(searchedTypeOf(map!))));

const itemOfMapByOtherType: ScalarFunction = {
  ...scalar("ITEM", (args, [map, searched], _, context) => {
    const keyType = searchedTypeOf(map!);
    return valueInMap(args, keyType, wantedKeyOf(searched!, keyType, context));
  }),
  shownArgs: shownSearch,
};

const itemOfRow = (index: number): ScalarFunction =>
  scalar("ITEM", ([row]) => strictly((values: readonly Value[]) => values[index]!, [row!]));

const variantItem = scalar("ITEM", (args) =>
  strictly((value: Variant, index: string | Whole) => itemOfVariant(value, index), args),
);

/** The expression for `value[index]`: an element of an array, a map's value for a key, a field of a row or a part of a VARIANT. */
function itemOf(call: Call): TypedExpression {
  const [value, index] = call.args as readonly [TypedExpression, TypedExpression];
  const { type } = value;
  const item = (fn: ScalarFunction, itemType: SqlType): TypedExpression => ({
    kind: "call",
    fn,
    args: call.args,
    type: itemType,
    at: call.at,
  });
  if (type.kind === "ARRAY" && isInteger(index.type)) {
    if (index.kind === "literal" && Number(index.value) < 1)
      throw new SqlError("plan", `the first element of an ARRAY has the index 1, so ${index.value} is none`, call.at);
    return item(itemOfArray, orNull(type.element));
  }
  if (type.kind === "MAP") {
    // A text or an integer is searched as it is. Cut to the type of the keys, it could become equal to a key that it is not.
    const isAsItIs = [isCharacter, isInteger].some((isOfFamily) => isOfFamily(type.key) && isOfFamily(index.type));
    if (isAsItIs) return item(itemOfMap, orNull(type.value));
    const isFit = isNumeric(type.key) === isNumeric(index.type) && isCharacter(type.key) === isCharacter(index.type);
    if (isFit) return item(itemOfMapByOtherType, orNull(type.value));
  }
  if (hasFraction(index.type)) throw misfit(call, ["array[integer]", "map[key]", "row['field']"]);
  if (type.kind === "VARIANT") return item(variantItem, variantType);
  if ("fields" in type && index.kind === "literal") {
    const at =
      typeof index.value === "string"
        ? type.fields.findIndex(({ name }) => name === index.value)
        : Number(index.value) - 1;
    const field = type.fields[at];
    if (field !== undefined) return item(itemOfRow(at), withNullable(field.type, type.nullable || field.type.nullable));
  }
  throw misfit(call, ["array[number]", "map[key]", "row['field']"]);
}

const collection = {
  text: "an ARRAY, MAP or MULTISET",
  accepts: ({ kind }: SqlType) => ["ARRAY", "MAP", "MULTISET"].includes(kind),
};

function onlyElement(values: readonly Value[]): Value {
  if (values.length > 1)
    throw new SqlError("run", `ELEMENT takes an ARRAY with one element, not with ${values.length}`);
  return values[0] ?? null;
}

const define = (
  names: string,
  form: string,
  about: string,
  call: (call: Call) => TypedExpression,
): FunctionDefinition => ({
  names: [names],
  group: "collections",
  forms: [form],
  about,
  call,
});

export const collectionMakers: readonly FunctionDefinition[] = [
  define("ARRAY", "ARRAY[value, …]", "An array of the values.", arrayOf),
  define("MAP", "MAP[key, value, …]", "A map of the entries.", mapOfCall),
  define("ROW", "ROW(value, …)", "A row of the values. `(a, b)` is one too.", rowOf),
  define(
    "ITEM",
    "value[index]",
    "An element of an array, whose first one has the index 1; the value of a key; or a field.",
    itemOf,
  ),
  simpleFunction("CARDINALITY", {
    group: "collections",
    forms: ["CARDINALITY(collection)"],
    about: "The number of elements or entries.",
    takes: [takes([collection])],
    gives: intType,
    make: () => (value: readonly Value[] | MapValue) =>
      "keys" in value && typeof value.keys !== "function" ? value.keys.length : (value as readonly Value[]).length,
  }),
  simpleFunction("ELEMENT", {
    group: "collections",
    forms: ["ELEMENT(array)"],
    about: "The only element of an array. Null if it is empty.",
    takes: [takes([{ text: "an ARRAY", accepts: ({ kind }) => kind === "ARRAY" }])],
    gives: ([type]) =>
      type!.kind === "ARRAY" ? { ...type!.element, nullable: type!.nullable || type!.element.nullable } : type!,
    nullable: "typed",
    make: () => onlyElement,
  }),
];
