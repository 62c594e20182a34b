// Functions that users write in TypeScript:
//
//   export const discount = scalarFunction({
//     takes: [sql.decimal(10, 2), sql.nullable(sql.string)],
//     returns: sql.int,
//     call: (price, code) => (code === "half" ? 50 : 0),
//   });
//
// The compiler knows the types of `price` and `code` from `takes`, and checks the result.
import { errorMessage } from "@blumfeld/core/base";
import { type Place, SqlError } from "../../errors.ts";
import type { AggregateFunction, Compute, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  type Field,
  isCharacter,
  isImplicitCast,
  orNull,
  type SqlType,
  typeText,
  withNullable,
} from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { AggregateDefinition } from "../aggregates/definition.ts";
import { converted } from "../cast/convert.ts";
import type { AnyType, DataType, JsOf } from "./data-types.ts";
import type { UserProcess } from "./table-functions.ts";

export type Arguments<Takes extends readonly AnyType[]> = { readonly [Index in keyof Takes]: JsOf<Takes[Index]> };

interface Taking<Takes extends readonly AnyType[]> {
  /** The types of the arguments. Arguments of smaller types are converted to them: an INT for a BIGINT. */
  readonly takes: readonly [...Takes];
  /** Whether equal arguments always give equal results. Default: true. */
  readonly isDeterministic?: boolean;
}

export interface ScalarDefinition<Takes extends readonly AnyType[], Result> extends Taking<Takes> {
  readonly returns: DataType<Result>;
  readonly call: (...args: Arguments<Takes>) => Result;
}

export interface TableDefinition<Takes extends readonly AnyType[], Result> extends Taking<Takes> {
  /** The columns of the returned rows: `sql.row({ word: sql.string })`. */
  readonly returns: DataType<Result>;
  readonly call: (...args: Arguments<Takes>) => Iterable<Result>;
}

export interface AggregateOptions<Takes extends readonly AnyType[], State, Result> extends Taking<Takes> {
  /** The type of the function's state. The query keeps one state for each group, and stores it in checkpoints. */
  readonly state: DataType<State>;
  readonly returns: DataType<Result>;
  readonly create: () => State;
  /** Returns the state after a row was added to the group. */
  readonly add: (state: State, ...args: Arguments<Takes>) => State;
  /**
   * Returns the state without a row that was added earlier. It is called if that row was updated or deleted. Without this method, queries whose rows can be
   * updated or deleted refuse the function.
   */
  readonly retract?: (state: State, ...args: Arguments<Takes>) => State;
  /** Combines two states into one. Sliding windows (HOP) and session windows need it. */
  readonly merge?: (state: State, other: State) => State;
  readonly result: (state: State) => Result;
}

/** What the compiler knows of a user's function: the types that it takes and returns. */
interface Typing<Takes, Returns> {
  readonly takes: Takes;
  readonly returns: Returns;
}

type AnyTypes = readonly AnyType[];

/** A user's scalar function as the planner sees it. */
export interface UserScalar<Takes = AnyTypes, Returns = AnyType> extends Typing<Takes, Returns> {
  readonly kind: "scalar";
  call(args: readonly TypedExpression[], at: Place): TypedExpression;
}

/**
 * A user's table function as the planner sees it. `call` checks the arguments and converts them to the types that the function takes. It returns the converted
 * arguments, the columns of the result (`fields`), and a function `rows`, which computes the result's rows from the values of the arguments. An asynchronous
 * function has `later` instead.
 */
export interface UserTable<Takes = AnyTypes, Returns = AnyType> extends Typing<Takes, Returns> {
  readonly kind: "table";
  call(
    args: readonly TypedExpression[],
    at: Place,
  ): {
    readonly args: readonly TypedExpression[];
    readonly fields: readonly Field[];
    rows(values: Row): Iterable<Row>;
    readonly later?: (values: Row) => Promise<readonly Row[]>;
  };
}

export interface UserAggregate<Takes = AnyTypes, Returns = AnyType> extends Typing<Takes, Returns> {
  readonly kind: "aggregate";
  readonly definition: AggregateDefinition;
}

export type AnyUserFunction = UserScalar | UserTable | UserAggregate | UserProcess;

export const isUserFunction = (value: unknown): value is AnyUserFunction =>
  typeof value === "object" &&
  value !== null &&
  ["scalar", "table", "aggregate", "tableAggregate", "process"].includes(
    (value as { readonly kind?: string }).kind ?? "",
  );

/** Checks the arguments and converts them to the types that the function takes. */
export function fitted(
  takes: readonly AnyType[],
  args: readonly TypedExpression[],
  at: Place,
): readonly TypedExpression[] {
  const wrong = takes.find((each) => each?.type === undefined);
  if (wrong !== undefined)
    throw new SqlError(
      "validate",
      `the function's \`takes\` has ${JSON.stringify(wrong)}; write a type such as sql.int`,
      at,
    );
  const fits = (arg: TypedExpression, type: SqlType): boolean =>
    arg.type.kind === "NULL" ||
    (isCharacter(arg.type) && isCharacter(type)) ||
    isImplicitCast(orNull(arg.type), orNull(type));
  if (args.length !== takes.length || !args.every((arg, index) => fits(arg, takes[index]!.type))) {
    const given = args.map((arg) => typeText(orNull(arg.type))).join(", ") || "nothing";
    const wanted = takes.map(({ type }) => typeText(orNull(type))).join(", ") || "nothing";
    throw new SqlError("validate", `the function takes ${wanted}, not ${given}`, at);
  }
  return args.map((arg, index) => converted(arg, withNullable(takes[index]!.type, arg.type.nullable)));
}

/** Whether the function is not called for these arguments, because one is null and its type does not allow that. */
const isLeftOut = (takes: readonly AnyType[], values: Row): boolean =>
  values.some((value, index) => value === null && !takes[index]!.type.nullable);

const toJs = (takes: readonly AnyType[], values: Row): never =>
  values.map((value, index) => takes[index]!.toJs(value)) as never;

/** Runs the user's code. If it throws, the query fails with an error that has the place of the call in the script, if that is known. */
export function guarded<Result>(at: Place | null, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    throw userError(error, at);
  }
}

function userError(error: unknown, at: Place | null): SqlError {
  if (error instanceof SqlError) return error;
  const cause = errorMessage(error);
  return new SqlError("run", `a user's function failed: ${cause}`, at);
}

export function scalarFunction<
  const Takes extends readonly AnyType[],
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(definition: ScalarDefinition<Takes, Result> & { readonly returns: Returns }): UserScalar<Takes, Returns> {
  const { call, isDeterministic = true, returns, takes } = definition;
  return {
    kind: "scalar",
    takes: takes as Takes,
    returns,
    call(given, at) {
      const args = fitted(takes, given, at);
      const fn: ScalarFunction = {
        name: "a user's function",
        isDeterministic,
        compile:
          (computes): Compute =>
          (row) => {
            const values = computes.map((compute) => compute(row));
            if (isLeftOut(takes, values)) return null;
            return guarded(at, () => returns.fromJs(call(...toJs(takes, values))));
          },
      };
      const mayBeLeftOut = args.some((arg, index) => arg.type.nullable && !takes[index]!.type.nullable);
      const type = withNullable(returns.type, returns.type.nullable || mayBeLeftOut);
      return { kind: "call", fn, args, type, at };
    },
  };
}

export interface AsyncDefinition<Takes extends readonly AnyType[], Result> extends Taking<Takes> {
  readonly returns: DataType<Result>;
  /**
   * The function itself. Many calls run at the same time, but the results keep the order of the rows. The settings `table.exec.async-scalar.*` say how many,
   * how long they may take, and how often a failed one is tried again.
   */
  readonly call: (...args: Arguments<Takes>) => Promise<Result>;
  /** How many calls of this function run at the same time, in all queries together. Default: any number. */
  readonly capacity?: number;
}

export interface AsyncTableDefinition<Takes extends readonly AnyType[], Result> extends Taking<Takes> {
  /** The columns of the returned rows: `sql.row({ word: sql.string })`. */
  readonly returns: DataType<Result>;
  /** The function itself. The settings `table.exec.async-table.*` say how its calls run. */
  readonly call: (...args: Arguments<Takes>) => Promise<Iterable<Result>>;
}

/** A scalar function that waits, for example for the answer of a service. It can be called in SELECT and WHERE. */
export function asyncScalarFunction<
  const Takes extends readonly AnyType[],
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(definition: AsyncDefinition<Takes, Result> & { readonly returns: Returns }): UserScalar<Takes, Returns> {
  const { call, capacity = Number.POSITIVE_INFINITY, isDeterministic = false, returns, takes } = definition;
  const waiting: (() => void)[] = [];
  let running = 0;
  const run = async (values: Row): Promise<Value> => {
    if (isLeftOut(takes, values)) return null;
    if (running >= capacity) await new Promise<void>((resolve) => waiting.push(resolve));
    running++;
    try {
      return returns.fromJs(await call(...toJs(takes, values)));
    } catch (error) {
      throw userError(error, null);
    } finally {
      running--;
      waiting.shift()?.();
    }
  };
  const plain = scalarFunction({ takes, returns, isDeterministic, call: () => null as never });
  return {
    kind: "scalar",
    takes: takes as Takes,
    returns,
    call(given, at) {
      const made = plain.call(given, at) as Extract<TypedExpression, { kind: "call" }>;
      const compile = (): never => {
        throw new SqlError("plan", "an asynchronous function can only be called in SELECT and WHERE", at);
      };
      return { ...made, fn: { ...made.fn, compile, later: run } };
    },
  };
}

export function tableFunction<
  const Takes extends readonly AnyType[],
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(definition: TableDefinition<Takes, Result> & { readonly returns: Returns }): UserTable<Takes, Returns> {
  const { call, returns, takes } = definition;
  const { type } = returns;
  const isRow = type.kind === "ROW";
  return {
    kind: "table",
    takes: takes as Takes,
    returns,
    call: (given, at) => ({
      args: fitted(takes, given, at),
      fields: isRow ? type.fields : [{ name: "EXPR$0", type }],
      *rows(values) {
        if (isLeftOut(takes, values)) return;
        const results = guarded(at, () => Array.from(call(...toJs(takes, values)), (each) => returns.fromJs(each)));
        for (const result of results) yield isRow ? (result as Row) : [result];
      },
    }),
  };
}

/**
 * A table function that waits, for example for the answer of a service: `FROM orders, LATERAL TABLE(articles(orders.id))`. Its results keep the order of the
 * rows.
 */
export function asyncTableFunction<
  const Takes extends readonly AnyType[],
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(definition: AsyncTableDefinition<Takes, Result> & { readonly returns: Returns }): UserTable<Takes, Returns> {
  const { call, returns, takes } = definition;
  const isRow = returns.type.kind === "ROW";
  const plain = tableFunction({ takes, returns, call: () => [] });
  return {
    ...plain,
    call: (given, at) => ({
      ...plain.call(given, at),
      async later(values) {
        if (isLeftOut(takes, values)) return [];
        try {
          const results = Array.from(await call(...toJs(takes, values)), (each) => returns.fromJs(each));
          return results.map((result) => (isRow ? (result as Row) : [result]));
        } catch (error) {
          throw userError(error, at);
        }
      },
    }),
  };
}

export function aggregateFunction<
  const Takes extends readonly AnyType[],
  State,
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(definition: AggregateOptions<Takes, State, Result> & { readonly returns: Returns }): UserAggregate<Takes, Returns> {
  const { add, create, merge, result, retract, returns, state, takes } = definition;
  type Change = (state: State, ...args: Arguments<Takes>) => State;
  const changed = (change: Change, accumulator: Value, values: Row): Value =>
    isLeftOut(takes, values)
      ? accumulator
      : guarded(null, () => state.fromJs(change(state.toJs(accumulator), ...toJs(takes, values))));
  const fn: AggregateFunction = {
    name: "a user's function",
    accumulatorType: state.type,
    create: () => guarded(null, () => state.fromJs(create())),
    add: (accumulator, values) => changed(add, accumulator, values),
    retract: retract === undefined ? null : (accumulator, values) => changed(retract, accumulator, values),
    merge(accumulator, other) {
      if (merge === undefined)
        throw new SqlError("plan", "this use of a user's aggregate function needs its method 'merge'");
      return guarded(null, () => state.fromJs(merge(state.toJs(accumulator), state.toJs(other))));
    },
    result: (accumulator) => guarded(null, () => returns.fromJs(result(state.toJs(accumulator)))),
  };
  return {
    kind: "aggregate",
    takes: takes as Takes,
    returns,
    definition: {
      names: [],
      forms: [],
      about: "",
      type: ({ args, at }) => ({
        args: fitted(takes, args, at),
        type: returns.type,
        canMerge: merge !== undefined,
        make: () => fn,
      }),
    },
  };
}
