// Makes the expressions for CAST and TRY_CAST, and for the conversions that Flink does without a CAST in the script.

import { type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { type Place, SqlError, type Stage } from "../../errors.ts";
import type { Compute, CountChanged, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  isBinary,
  isCharacter,
  isDateTime,
  isInterval,
  isNumeric,
  isSameType,
  isTimestamp,
  orNull,
  type SqlType,
  typeText,
  withNullable,
} from "../../types/index.ts";
import { printerOf } from "../../values/print.ts";
import type { Value } from "../../values/value.ts";
import { type Caster, casterOf } from "./caster.ts";
import { changeTestOf, type LossTestMaker, overflowTestOf, wrapAroundTestOf } from "./losses.ts";

const shownMax = 60;

const shortened = (text: string): string => (text.length > shownMax ? `${text.slice(0, shownMax)}…` : text);

const shown = (value: Value): string => shortened(typeof value === "string" ? `'${value}'` : String(value));

/** Which results of a conversion the job counts as changed values, and what its warning says. */
export interface CountedLoss {
  readonly testOf: LossTestMaker;
  readonly reasonOf: (typeName: string) => string;
}

const overflow: CountedLoss = {
  testOf: overflowTestOf,
  reasonOf: (typeName) => `a value was converted to ${typeName}, which is too small for it; use a wider type`,
};

/** TRY_CAST asks for NULL where a value does not fit, so only an integer that wraps around is a loss. */
const wrapAround: CountedLoss = { ...overflow, testOf: wrapAroundTestOf };

/** For a value that a function converts to the type of its first argument, where even rounding is unexpected. */
export const anyChangeOf = (subject: string): CountedLoss => ({
  testOf: changeTestOf,
  reasonOf: (typeName) =>
    `${subject} does not fit ${typeName}, and was changed; CAST the first argument to a wider type`,
});

function castFunction(name: "CAST" | "TRY_CAST", at: Place | null, loss: CountedLoss): ScalarFunction {
  return {
    name,
    isDeterministic: true,
    compile([value], [from], to, { changed, timeZone: zoneName }): Compute {
      const zone = timeZone(zoneName) ?? utc;
      const plain = casterOf(from!, to, zone);
      if (plain === null) return () => null;
      const cast = changed === undefined ? plain : counting(plain, { from: from!, to, zone }, loss, changed);
      return name === "CAST" ? strictCast(value!, cast, to, at) : triedCast(value!, cast);
    },
  };
}

interface Conversion {
  readonly from: SqlType;
  readonly to: SqlType;
  readonly zone: TimeZone;
}

function counting(cast: Caster, { from, to, zone }: Conversion, loss: CountedLoss, changed: CountChanged): Caster {
  const isLost = loss.testOf(from, to, zone);
  if (isLost === null) return cast;
  const reason = loss.reasonOf(typeText(orNull(to)));
  const print = printerOf(from, { zone });
  return (value) => {
    const result = cast(value);
    if (result !== undefined && isLost(value, result)) changed(reason, shortened(print(value)));
    return result;
  };
}

function strictCast(compute: Compute, cast: Caster, to: SqlType, at: Place | null): Compute {
  return (row) => {
    const value = compute(row);
    if (value === null) return null;
    const result = cast(value);
    if (result !== undefined) return result;
    const type = typeText(orNull(to));
    throw new SqlError("run", `${shown(value)} cannot be read as ${type}; TRY_CAST gives NULL instead`, at);
  };
}

function triedCast(compute: Compute, cast: Caster): Compute {
  return (row) => {
    const value = compute(row);
    return value === null ? null : (cast(value) ?? null);
  };
}

/** A plan recognizes equal steps by the identity of their functions, so each kind of loss has one. */
const implicitCasts = new Map<CountedLoss, ScalarFunction>();

function implicitCastOf(loss: CountedLoss): ScalarFunction {
  if (!implicitCasts.has(loss)) implicitCasts.set(loss, castFunction("CAST", null, loss));
  return implicitCasts.get(loss)!;
}

/** Converts an expression to a type without a CAST in the script. An expression that has the type already stays as it is. */
export function converted(expression: TypedExpression, to: SqlType, loss = overflow): TypedExpression {
  const { type } = expression;
  const target = withNullable(to, type.nullable || type.kind === "NULL");
  if (isSameType(type, to, false)) return expression;
  if (expression.kind === "literal" && expression.value === null) return { ...expression, type: orNull(to) };
  return { kind: "call", fn: implicitCastOf(loss), args: [expression], type: target, at: null };
}

/** Whether Flink takes the expression for a literal when it checks the types. It does so for a literal that is cast to a number, too. */
export const isLiteral = (value: TypedExpression): boolean =>
  value.kind === "literal" ||
  (value.kind === "call" && value.fn.name === "CAST" && isNumeric(value.type) && value.args[0]!.kind === "literal");

/** The expression for `CAST(value AS to)`, or for TRY_CAST with `isTry`. Throws an SqlError if the types cannot be converted. */
export function castTo(
  value: TypedExpression,
  to: SqlType,
  isTry: boolean,
  at: Place,
  loss = isTry ? wrapAround : overflow,
): TypedExpression {
  const from = value.type;
  if (from.kind !== "NULL" && casterOf(from, to, utc) === null)
    throw castError(from, to, at, isLiteral(value) && !isTry ? "validate" : stageOf(from, to));
  const type = withNullable(to, isTry || from.nullable || from.kind === "NULL");
  if (value.kind === "literal" && value.value === null) return { ...value, type };
  return { kind: "call", fn: castFunction(isTry ? "TRY_CAST" : "CAST", at, loss), args: [value], type, at };
}

export function castError(from: SqlType, to: SqlType, at: Place, stage = stageOf(from, to)): SqlError {
  const message = `${typeText(orNull(from))} cannot be converted to ${typeText(orNull(to))}`;
  return new SqlError(stage, `${message}${hintFor(from, to)}`, at);
}

/** The stage in which the error for an impossible conversion occurs. Flink refuses some when it checks the types, and others only when it plans the query. */
function stageOf(from: SqlType, to: SqlType): Stage {
  const fromParts = partsOf(from);
  const toParts = partsOf(to);
  if (from.kind === to.kind && fromParts.length > 0 && fromParts.length === toParts.length) {
    const isEarly = (part: SqlType, index: number): boolean =>
      part.kind !== "NULL" &&
      casterOf(part, toParts[index]!, utc) === null &&
      stageOf(part, toParts[index]!) === "validate";
    return fromParts.some(isEarly) ? "validate" : "plan";
  }
  const isLate =
    (isNumeric(from) && isTimestamp(to)) ||
    (isTimestamp(from) && isNumeric(to)) ||
    (isCharacter(from) && isInterval(to)) ||
    (isBinary(from) && isDateTime(to));
  return isLate ? "plan" : "validate";
}

/** The types inside an array, map or row. */
function partsOf(type: SqlType): readonly SqlType[] {
  if (type.kind === "ARRAY") return [type.element];
  if (type.kind === "MAP") return [type.key, type.value];
  return type.kind === "ROW" ? type.fields.map((field) => field.type) : [];
}

function hintFor(from: SqlType, to: SqlType): string {
  if (isNumeric(from) && isTimestamp(to)) return "; use TO_TIMESTAMP_LTZ(number, precision)";
  if (from.kind === "TIMESTAMP" && isNumeric(to)) return "; use UNIX_TIMESTAMP(CAST(time AS STRING))";
  if (from.kind === "TIMESTAMP_LTZ" && isNumeric(to)) return "; use UNIX_TIMESTAMP(CAST(time AS STRING))";
  return "";
}
