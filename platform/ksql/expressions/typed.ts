// Makes typed expressions, and turns them into functions of a row.
import { type Compute, compileUnfitted, type TypedExpression } from "@blumfeld/sql/expressions";
import type { Value } from "@blumfeld/sql/values";
import { errorText, type Place, refusal, SqlError } from "../base/errors.ts";
import { isSameType, type SqlType, typeText } from "../base/types.ts";
import type { RowContext } from "../functions/index.ts";
import { casterOf, unchanged } from "../functions/values/cast.ts";
import type { Expression } from "../syntax/tree.ts";
import type { Scope } from "./scope.ts";

/** The scope of a node, with the lambdas around it. */
export interface Typing {
  readonly scope: Scope;
  readonly parameters: ReadonlyMap<string, TypedExpression>;
  /** What the outermost lambda may still compute for the current row. Null outside of lambdas. */
  readonly budget: { stepsLeft: number } | null;
  readonly type: (node: Expression) => TypedExpression;
  /** The typing for the body of a lambda. */
  within(parameters: Typing["parameters"], budget: Typing["budget"]): Typing;
}

export const literal = (value: Value, type: SqlType): TypedExpression => ({ kind: "literal", value, type });

/**
 * Makes the typed expression for an operator or a call. `compile` gets the functions that compute `args`, one for each
 * and in the same order, and returns the function that computes the result for a row.
 */
export function operation(
  name: string,
  args: readonly TypedExpression[],
  type: SqlType,
  at: Place | null,
  compile: (args: readonly Compute[], context: RowContext) => Compute,
): TypedExpression {
  return {
    kind: "call",
    // Nothing folds constants by this flag. `computeOf` passes its RowContext as SQL's context.
    fn: { name, isDeterministic: false, compile: (computes, _, __, context) => compile(computes, context as never) },
    args,
    type,
    at,
  };
}

/** Compiles a typed expression into a function of a row. That function throws if the expression fails for the row. */
export function computeOf(typed: TypedExpression, context: RowContext): Compute {
  const runContext = {
    now: () => context.now(),
    random: () => context.random(),
    report: (error: unknown) => context.report(error),
    timeZone: "UTC",
    watermark: () => null,
  };
  return compileUnfitted(typed, runContext);
}

/** An error that is made once and thrown for many rows, because making one takes longer than processing a row. */
export const rowError = (message: string, at: Place | null): SqlError => new SqlError("run", message, at);

/** Adds the name and the place of an operation to its errors. Those of its operands have theirs already. */
export function withErrorPlace(compute: Compute, name: string, at: Place | null): Compute {
  return (row) => {
    try {
      return compute(row);
    } catch (error) {
      throw error instanceof SqlError && error.at !== null ? error : rowError(`${name}: ${errorText(error)}`, at);
    }
  };
}

/** Runs a function of values at planning time, so that its error refuses the statement. */
export function orRefusal<Result>(at: Place | null, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    if (error instanceof SqlError) throw refusal(error.message, error.at ?? at);
    throw refusal(errorText(error), at);
  }
}

/**
 * Wraps a part of a larger expression, so that a failure in it is reported and gives null instead of failing the whole.
 * It does nothing if `ksql.nested.error.set.null` is off, or for a column or a literal, which cannot fail.
 */
export function nullIfFailed(typed: TypedExpression, { settings }: Scope): TypedExpression {
  if (typed.kind !== "call" || !settings.get("ksql.nested.error.set.null")) return typed;
  return operation("TRY", [typed], typed.type, typed.at, ([compute], context) => (row) => {
    try {
      return compute!(row);
    } catch (error) {
      context.report(error);
      return null;
    }
  });
}

/** Types a CAST. Throws an SqlError if there is no such cast. A literal is converted only once, at the first row. */
export function cast(typed: TypedExpression, type: SqlType, at: Place): TypedExpression {
  const convert = casterOf(typed.type, type);
  if (convert === null) {
    const hint = typed.type.kind === "VARBINARY" ? "; use FROM_BYTES" : "";
    throw refusal(`${typeText(typed.type)} cannot be cast to ${typeText(type)}${hint}`, at);
  }
  return operation("CAST", [typed], type, at, ([compute]) => {
    if (convert === unchanged) return compute!;
    if (typed.kind !== "literal") return withErrorPlace((row) => convert(compute!(row)), "CAST", at);
    let known: Value | undefined;
    const convertOnce = withErrorPlace(() => convert(typed.value), "CAST", at);
    return (row) => {
      known ??= convertOnce(row);
      return known;
    };
  });
}

/**
 * Converts an expression to a type where the statement has no CAST, such as the INT in `1 + 2.5E0`. A literal whose
 * value needs no change stays a literal, and only gets the new type.
 */
export function implicitCast(typed: TypedExpression, type: SqlType, at: Place): TypedExpression {
  if (isSameType(typed.type, type)) return typed;
  const isSameValue = typed.kind === "literal" && casterOf(typed.type, type) === unchanged;
  return isSameValue ? literal(typed.value, type) : cast(typed, type, at);
}

/** Throws an SqlError unless the expression has the type. `what` says where it stands. */
export function expectType(typed: TypedExpression, type: SqlType, what: string, at: Place): TypedExpression {
  if (isSameType(typed.type, type)) return typed;
  throw refusal(`${what} must be ${typeText(type)}, but is ${typeText(typed.type)}`, at);
}
