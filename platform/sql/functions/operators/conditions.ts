// CASE, COALESCE, IF and NULLIF: functions that compute only the arguments that they need.
import { type Place, SqlError, type Stage } from "../../errors.ts";
import type { Compute, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  booleanType,
  commonType,
  isCharacter,
  isDateTime,
  isInterval,
  isNumeric,
  isTimestamp,
  orNull,
  type SqlType,
  typeText,
  withNullable,
} from "../../types/index.ts";
import { type Call, misfit } from "../base/definition.ts";
import { castError, converted, isLiteral } from "../cast/convert.ts";
import { compared } from "./comparison.ts";

/** The arguments are a condition and a result for each WHEN, and at the end the result of ELSE. */
const caseFunction: ScalarFunction = {
  name: "CASE",
  isDeterministic: true,
  compile(args): Compute {
    const last = args.length - 1;
    if (last === 2) {
      const [condition, result, otherwise] = args;
      return (row) => (condition!(row) === true ? result!(row) : otherwise!(row));
    }
    return (row) => {
      for (let at = 0; at < last; at += 2) if (args[at]!(row) === true) return args[at + 1]!(row);
      return args[last]!(row);
    };
  },
};

export interface Branch {
  readonly condition: TypedExpression;
  readonly result: TypedExpression;
}

export const nullLiteral: TypedExpression = { kind: "literal", value: null, type: { kind: "NULL", nullable: true } };

/** The expression for `CASE WHEN … THEN … ELSE … END`. All results are converted to a common type. */
export function chosen(branches: readonly Branch[], otherwise: TypedExpression | null, at: Place): TypedExpression {
  for (const { condition } of branches)
    if (condition.type.kind !== "BOOLEAN" && condition.type.kind !== "NULL")
      throw new SqlError("validate", `WHEN takes a condition, not a value of type ${condition.type.kind}`, at);
  const results = [...branches.map((branch) => branch.result), otherwise ?? nullLiteral];
  const type = sharedType(results, "CASE", at);
  const typed = results.map((result) => withType(result, type, at, "plan"));
  const args = branches.flatMap(({ condition }, index) => [converted(condition, booleanType), typed[index]!]);
  return { kind: "call", fn: caseFunction, args: [...args, typed.at(-1)!], type, at };
}

function sharedType(results: readonly TypedExpression[], name: string, at: Place): SqlType {
  const types = results.map((result) => result.type);
  const type = commonType(types);
  if (type !== null) return type;
  if (types.every((each) => each.kind === "NULL"))
    throw new SqlError("validate", `${name} has only NULLs as results; give one a type with CAST`, at);
  const shown = [...new Set(types.map((each) => typeText(orNull(each))))].join(", ");
  throw new SqlError("validate", `${name} has results of types that do not go together: ${shown}`, at);
}

/** Converts one of several values, such as the results of CASE, to their common type. If that is a date or time, numbers and intervals are refused. */
export function withType(result: TypedExpression, type: SqlType, at: Place, stage: Stage): TypedExpression {
  if (isDateTime(type) && isNumeric(result.type))
    throw castError(result.type, type, at, isLiteral(result) ? "validate" : stage);
  if (isDateTime(type) && isInterval(result.type)) throw castError(result.type, type, at, "validate");
  return converted(result, type);
}

const coalesceFunction: ScalarFunction = {
  name: "COALESCE",
  isDeterministic: true,
  compile:
    (args): Compute =>
    (row) => {
      for (const arg of args) {
        const value = arg(row);
        if (value !== null) return value;
      }
      return null;
    },
};

/** COALESCE: the first argument that is not null. */
export function coalesced(call: Call): TypedExpression {
  const types = call.args.map((arg) => arg.type);
  const found = commonType(types, { allowsCasts: true });
  if (found === null) {
    const shown = types.map((each) => typeText(orNull(each))).join(", ");
    throw new SqlError("validate", `${call.name} takes values of one type, not ${shown}`, call.at);
  }
  const type = withNullable(
    found,
    types.every((each) => each.nullable),
  );
  const args = call.args.map((arg) => withType(arg, found, call.at, "validate"));
  // If an argument can never be null, COALESCE does not need the arguments after it. Leave them out: a constant among them could otherwise fail while the query
  // is planned.
  const last = args.findIndex((arg, at) => !arg.type.nullable && types[at]!.hidesNulls !== true);
  const needed = last < 0 ? args : args.slice(0, last + 1);
  if (needed.length === 1) return { ...needed[0]!, type };
  return { kind: "call", fn: coalesceFunction, args: needed, type, at: call.at };
}

/** IFNULL is COALESCE with two arguments, except that a text that cannot be null keeps its type if the common type is a VARCHAR. */
export function ifNull(call: Call): TypedExpression {
  const typed = coalesced(call);
  const value = call.args[0]!;
  const isNeverNull = !value.type.nullable && value.type.hidesNulls !== true;
  return typed.type.kind === "VARCHAR" && isCharacter(value.type) && isNeverNull ? value : typed;
}

const family = (type: SqlType): string =>
  isNumeric(type) ? "number" : isCharacter(type) ? "text" : isTimestamp(type) ? "timestamp" : type.kind;

/** `IF(condition, a, b)`. As in Flink, the result's type is nullable if that of the condition is. */
export function ifChosen(call: Call): TypedExpression {
  const [condition, result, otherwise] = call.args as readonly [TypedExpression, TypedExpression, TypedExpression];
  const families = [result, otherwise].map(({ type }) => family(type)).filter((each) => each !== "NULL");
  if (new Set(families).size > 1) throw misfit(call, ["IF(condition, value, otherwise)"]);
  const typed = chosen([{ condition, result }], otherwise, call.at);
  return condition.type.nullable ? { ...typed, type: orNull(typed.type) } : typed;
}

/** `NULLIF(a, b)`: null if both are equal, otherwise `a`. */
export function nullIf(call: Call): TypedExpression {
  const [value] = call.args;
  const condition = compared("=", call);
  return chosen([{ condition, result: nullLiteral }], value!, call.at);
}
