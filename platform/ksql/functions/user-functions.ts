// Adds the functions that users write with @blumfeld/sql/functions.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { AnyUserFunction, UserAggregate, UserScalar, UserTable } from "@blumfeld/sql/functions";
import { isUserFunction, loosely } from "@blumfeld/sql/kernels";
import { orNull, typeText as sqlTypeText } from "@blumfeld/sql/types";
import type { Value } from "@blumfeld/sql/values";
import { refusal } from "../base/errors.ts";
import { arrayType, mapType, type SqlType, structType, timestampType, timeType } from "../base/types.ts";
import type { AggregateVariant, Definition, ScalarVariant } from "./base/definition.ts";
import { parametersOf, type Signature } from "./base/signature.ts";
import { builtInFunctions } from "./built-in.ts";
import { Functions } from "./functions.ts";

/**
 * The built-in functions, and those among the exports of users' modules. Each item of `modules` is what importing one
 * module returned. A function has the name of its export, in upper case. Throws an SqlError for one that cannot work.
 */
export function functionsWith(modules: Iterable<unknown>): Functions {
  const definitions = new Map(builtInFunctions.definitions.map((definition) => [definition.name, definition]));
  const added = new Map<string, unknown>();
  for (const exports of modules) {
    if (isUserFunction(exports)) throw refusal("a function needs a name; export it as `export const name = …`");
    for (const [exported, value] of Object.entries(exports ?? {})) {
      const name = exported.toUpperCase();
      if (!isUserFunction(value) || added.get(name) === value) continue;
      if (exported === "default") throw refusal("a function is a default export; export it with a name");
      if (definitions.has(name)) throw refusal(`there is a function ${name} already; rename the export ${exported}`);
      definitions.set(name, definitionOf(name, value));
      added.set(name, value);
    }
  }
  return new Functions([...definitions.values()]);
}

const unusable = (name: string, reason: string) => refusal(`ksqlDB cannot use the function ${name}: ${reason}`);

const sharedKinds: ReadonlySet<string> = new Set("BOOLEAN INT BIGINT DOUBLE DECIMAL VARCHAR VARBINARY DATE".split(" "));

/**
 * Converts a type of the user's function `name` to ksqlDB's, or refuses it. The names of fields become upper case, so
 * that statements can write them without quotes.
 */
function ksqlTypeOf(type: SqlType, name: string): SqlType {
  if (type.kind === "ARRAY") return arrayType(ksqlTypeOf(type.element, name));
  if (type.kind === "MAP") return mapType(ksqlTypeOf(type.key, name), ksqlTypeOf(type.value, name));
  if (type.kind === "ROW") {
    const fields = type.fields.map((field) => ({ name: field.name.toUpperCase(), type: ksqlTypeOf(field.type, name) }));
    if (new Set(fields.map((field) => field.name)).size === fields.length) return structType(fields);
    throw unusable(name, `the fields of ${sqlTypeText(orNull(type))} differ only in case; rename one`);
  }
  if (type.kind === "TIME") return timeType;
  if (type.kind === "TIMESTAMP" && type.precision === 3) return timestampType;
  if (sharedKinds.has(type.kind)) return orNull(type);
  throw unusable(name, `it has no type ${sqlTypeText(orNull(type))}; docs/sql/ksql/user-functions.md lists the types`);
}

/** SQL checks a call once, with columns of the declared types. Errors get the place of the real call later. */
const nowhere = null as never;
const columnsOf = ({ takes }: UserScalar | UserTable | UserAggregate): TypedExpression[] =>
  takes.map(({ type }, index) => ({ kind: "column", index, type: orNull(type) }));

const notSynchronous = "it is asynchronous; define it with scalarFunction or tableFunction";

/** Turns a user's function, which is written for SQL, into a definition with one variant. */
function definitionOf(name: string, user: AnyUserFunction): Definition {
  if (user.kind !== "scalar" && user.kind !== "table" && user.kind !== "aggregate")
    throw unusable(name, "only scalarFunction, tableFunction and aggregateFunction are supported");
  const takes = user.takes.map(({ type }, index) => [`arg${index + 1}`, ksqlTypeOf(type, name)] as const);
  const signature = {
    parameters: parametersOf(Object.fromEntries(takes)),
    result: ksqlTypeOf(user.returns.type, name),
  };
  const described = { name, category: "OTHER", description: "A user's function." } as const;
  if (user.kind === "aggregate")
    return { ...described, kind: user.kind, variants: [aggregateOf(name, user, signature)] };
  const compile = user.kind === "scalar" ? scalarCompiler(name, user) : tableCompiler(name, user);
  return { ...described, kind: user.kind, variants: [{ ...signature, compile }] };
}

/**
 * Adapts a user's scalar function, which is written for Blumfeld's SQL engine, to ksqlDB's expressions. It lets that
 * engine type one call with placeholder columns, to get the implementation. One that has `later` is asynchronous.
 */
function scalarCompiler(name: string, user: UserScalar): ScalarVariant["compile"] {
  const { fn } = user.call(columnsOf(user), nowhere) as TypedExpression & { kind: "call" };
  if (fn.later !== undefined) throw unusable(name, notSynchronous);
  return (args, { context, result, types }) =>
    fn.compile(args, types, result, { ...context, timeZone: "UTC", watermark: () => null });
}

/**
 * Adapts a user's table function: its rows become an array, of structs if it returns a ROW, and otherwise of values.
 * The call is typed once with placeholder columns, to get the implementation. One that has `later` is asynchronous.
 */
function tableCompiler(name: string, user: UserTable): ScalarVariant["compile"] {
  const call = user.call(columnsOf(user), nowhere);
  if (call.later !== undefined) throw unusable(name, notSynchronous);
  const isStruct = user.returns.type.kind === "ROW";
  return (args) =>
    loosely((...values: Value[]) => Array.from(call.rows(values), (row) => (isStruct ? row : row[0]!)), args);
}

/**
 * Adapts a user's aggregate function, which is written for Blumfeld's SQL engine. It lets that engine type one call
 * with placeholder columns, to get the implementation, and converts the type of its state to ksqlDB's.
 */
function aggregateOf(name: string, user: UserAggregate, signature: Signature): AggregateVariant {
  const typed = user.definition.type({ name, args: columnsOf(user), words: [], node: nowhere, at: nowhere });
  const fn = typed.make(true);
  const aggregator = { ...fn, accumulatorType: ksqlTypeOf(fn.accumulatorType, name) };
  return { ...signature, canMerge: typed.canMerge ?? true, make: () => aggregator };
}
