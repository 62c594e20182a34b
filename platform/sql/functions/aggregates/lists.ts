// Aggregate functions whose result depends on the order of the rows: ARRAY_AGG, LISTAGG, FIRST_VALUE and the like. If rows can be taken back, all values are
// kept in their order.
import type { Json } from "@blumfeld/core/json";
import { type Place, SqlError } from "../../errors.ts";
import type { AggregateFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  arrayType,
  isCharacter,
  notNull,
  orNull,
  rowType,
  type SqlType,
  stringType,
  typeText,
} from "../../types/index.ts";
import { keyOf } from "../../values/key.ts";
import type { Row, Value } from "../../values/value.ts";
import { jsonConverter, jsonText, type ToJson } from "../json/values.ts";
import { largePartOf } from "./counted-part.ts";
import {
  type AggregateArguments,
  type AggregateDefinition,
  inPlace,
  type Parts,
  type TypedAggregate,
} from "./definition.ts";

interface Listed {
  readonly name: string;
  /** The type of the values that the aggregate function collects. */
  readonly type: SqlType;
  /** Returns the value that the aggregate function collects from a row. `args`: the function's arguments for this row. Undefined: the row does not count. */
  readonly pick: (args: Row) => Value | undefined;
  readonly result: (values: readonly Value[]) => Value;
}

/**
 * Makes an aggregate function that keeps the values of all rows in their order. When a row is retracted, the oldest value that equals the row's value is
 * removed.
 */
function listed({ name, pick, result, type }: Listed): AggregateFunction {
  const key = keyOf(type);
  return inPlace({
    name,
    accumulatorType: arrayType(type),
    create: () => [],
    add(values, args) {
      const value = pick(args);
      if (value !== undefined) values.push(value);
    },
    retract(values, args) {
      const value = pick(args);
      if (value === undefined) return;
      const withdrawn = key(value);
      const place = values.findIndex((each) => key(each) === withdrawn);
      if (place >= 0) values.splice(place, 1);
    },
    merge(values, other) {
      for (const value of other) values.push(value);
    },
    result,
  });
}

const known = ([value]: Row): Value | undefined => value ?? undefined;

function onlyValue({ args, at, name }: AggregateArguments): TypedExpression {
  const [value] = args;
  if (args.length !== 1 || value!.type.kind === "NULL") throw new SqlError("validate", `${name} takes one value`, at);
  return value!;
}

function arrayOf(call: AggregateArguments): TypedAggregate {
  const { type } = onlyValue(call);
  const fn = listed({
    name: "ARRAY_AGG",
    type,
    pick: ([value]) => value!,
    result: (values) => (values.length === 0 ? null : [...values]),
  });
  return { args: call.args, type: orNull(arrayType(type)), make: () => fn };
}

function resolveListAgg({ args, at }: AggregateArguments): TypedAggregate {
  if (args.length === 0 || args.length > 2 || !args.every((arg) => isCharacter(arg.type)))
    throw new SqlError("validate", "LISTAGG takes a string and a separator", at);
  const separator = args[1];
  if (separator !== undefined && (separator.kind !== "literal" || separator.value === null))
    throw new SqlError("validate", "the second argument of LISTAGG must be a constant string", at);
  const between = separator === undefined ? "," : (separator.value as string);
  const join = (values: readonly Value[]): Value => (values.length === 0 ? null : values.join(between));
  const kept = listed({ name: "LISTAGG", type: notNull(stringType), pick: known, result: join });
  return { args, type: stringType, make: (retracts) => (retracts ? kept : growingText(between)) };
}

/** LISTAGG for groups whose rows are never taken back: only the joined text is kept. `between` is the separator. */
function growingText(between: string): AggregateFunction {
  const joined = (text: Value, more: Value): Value => {
    if (more === null) return text;
    return text === null ? more : (text as string) + between + (more as string);
  };
  return {
    name: "LISTAGG",
    accumulatorType: stringType,
    create: () => null,
    add: (text, [value]) => joined(text, value!),
    retract: null,
    merge: joined,
    result: (text) => text,
  };
}

/** The accumulator is the list of all values. For a large group, it is the result and the operator's list. */
function withdrawableEdge(name: string, type: SqlType, isFirst: boolean): AggregateFunction {
  const short = listed({ name, type, pick: known, result: (values) => values.at(isFirst ? 0 : -1) ?? null });
  const change = (accumulator: Value, args: Row, by: number): Value => {
    const parts = accumulator as Parts;
    const list = largePartOf(parts);
    if (list === null) return by > 0 ? short.add(parts, args) : short.retract!(parts, args);
    if (args[0] !== null) list.change(args[0], by);
    parts[0] = list.first as Value;
    return parts;
  };
  function* onceEach(values: Parts): Iterable<readonly [Value, number]> {
    for (const value of values) yield [value, 1];
  }
  return {
    ...short,
    add: (accumulator, args) => change(accumulator, args, 1),
    retract: (accumulator, args) => change(accumulator, args, -1),
    result: (parts) => (largePartOf(parts as Parts) === null ? short.result(parts) : (parts as Parts)[0]!),
    large: {
      kind: isFirst ? "list" : "reversedList",
      keyOf: keyOf(type),
      sizeOf: (values) => (values as Parts).length,
      detach: (values, list) => [[short.result(values as Parts), list], onceEach(values as Parts)],
    },
  };
}

function edge(name: string, isFirst: boolean): (call: AggregateArguments) => TypedAggregate {
  const merge = (kept: Value, value: Value): Value => (value === null || (isFirst && kept !== null) ? kept : value);
  return (call) => {
    const { type } = onlyValue(call);
    const kept = withdrawableEdge(name, notNull(type), isFirst);
    const single: AggregateFunction = {
      name,
      accumulatorType: orNull(type),
      create: () => null,
      add: (value, [next]) => merge(value, next!),
      retract: null,
      merge,
      result: (value) => value,
    };
    return { args: call.args, type: orNull(type), canMerge: false, make: (retracts) => (retracts ? kept : single) };
  };
}

function single(call: AggregateArguments): TypedAggregate {
  const { type } = onlyValue(call);
  const only = (values: readonly Value[]): readonly Value[] => {
    if (values.length > 1)
      throw new SqlError("run", "a query that stands for one value has more than one row", call.at);
    return values;
  };
  const fn = listed({
    name: "SINGLE_VALUE",
    type,
    pick: ([value]) => value!,
    result: (values) => only(values)[0] ?? null,
  });
  return { args: call.args, type: orNull(type), make: () => fn };
}

const jsonType: SqlType = { kind: "VARCHAR", length: 2000, nullable: false };

function jsonOf({ type }: TypedExpression, { at, name }: AggregateArguments): ToJson {
  const convert = jsonConverter(type);
  if (convert === null) throw new SqlError("plan", `${name} has no JSON form for ${typeText(type)}`, at);
  return convert;
}

function jsonArray(call: AggregateArguments): TypedAggregate {
  const value = onlyValue(call);
  const convert = jsonOf(value, call);
  const hasNulls = call.words.includes("NULL ON NULL");
  const fn = listed({
    name: call.name,
    type: value.type,
    pick: ([each]) => (each === null && !hasNulls ? undefined : each!),
    result: (values) => jsonText(values.map((each) => (each === null ? null : convert(each)))),
  });
  return { args: call.args, type: jsonType, canMerge: false, make: () => fn };
}

function jsonObject(call: AggregateArguments): TypedAggregate {
  const { args, at, name, words } = call;
  const [key, value] = args;
  if (args.length !== 2 || !isCharacter(key!.type))
    throw new SqlError("validate", `${name} takes a string as the key, and a value`, at);
  const convert = jsonOf(value!, call);
  const hasNulls = !words.includes("ABSENT ON NULL");
  const fn = listed({
    name,
    type: rowType([
      { name: "key", type: key!.type },
      { name: "value", type: value!.type },
    ]),
    pick([name, each]) {
      if (name === null) throw new SqlError("run", "a key of JSON_OBJECTAGG is null", at);
      return each === null && !hasNulls ? undefined : [name!, each!];
    },
    result: (pairs) => jsonText(membersOf(pairs as readonly Row[], convert, at)),
  });
  return { args, type: jsonType, make: () => fn };
}

function membersOf(pairs: readonly Row[], convert: ToJson, at: Place): Json {
  const members = new Map<string, Json>();
  for (const [key, value] of pairs) {
    if (members.has(key as string)) throw new SqlError("run", `JSON_OBJECTAGG has the key '${String(key)}' twice`, at);
    members.set(key as string, value === null ? null : convert(value!));
  }
  return members;
}

export const listAggregates: readonly AggregateDefinition[] = [
  {
    names: ["ARRAY_AGG"],
    forms: ["ARRAY_AGG([DISTINCT] value)"],
    about: "An array of the values, nulls too.",
    type: arrayOf,
  },
  {
    names: ["LISTAGG"],
    forms: ["LISTAGG([DISTINCT] string[, separator])"],
    about: "The strings, one after the other. A comma stands between two of them unless another separator is given.",
    type: resolveListAgg,
  },
  {
    names: ["FIRST_VALUE"],
    forms: ["FIRST_VALUE(value)"],
    about: "The value that came first. Nulls do not count.",
    type: edge("FIRST_VALUE", true),
  },
  {
    names: ["LAST_VALUE"],
    forms: ["LAST_VALUE(value)"],
    about: "The value that came last. Nulls do not count.",
    type: edge("LAST_VALUE", false),
  },
  {
    names: ["SINGLE_VALUE"],
    forms: ["SINGLE_VALUE(value)"],
    about: "The only value. More than one row is an error.",
    type: single,
  },
  {
    names: ["JSON_ARRAYAGG"],
    forms: ["JSON_ARRAYAGG(value [{NULL | ABSENT} ON NULL])"],
    about: "A JSON array of the values. Nulls are omitted unless NULL ON NULL is given.",
    type: jsonArray,
  },
  {
    names: ["JSON_OBJECTAGG"],
    forms: ["JSON_OBJECTAGG([KEY] string VALUE value [{NULL | ABSENT} ON NULL])"],
    about: "A JSON object with a field for each row. A key may come only once.",
    type: jsonObject,
  },
];
