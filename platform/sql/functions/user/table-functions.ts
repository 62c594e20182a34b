// Functions that users write in TypeScript for whole tables: process table functions, which keep state and set timers for each partition, and table aggregate
// functions, which give several rows for each group.

import { SqlError } from "../../errors.ts";
import type { ProcessCall, ProcessFunction, RowKind } from "../../operators/index.ts";
import { isRemoval, rowKindNames, rowKinds } from "../../operators/index.ts";
import { type Field, isSameType, orNull, typeText } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { AnyType, DataType, JsOf, RowType } from "./data-types.ts";
import { type Arguments, guarded } from "./functions.ts";

/** What a process table function can use during a call. Such a function gets the rows of a table one after another, and can keep state and set timers. */
export interface TableCall<State, Result> {
  /** The state of the current partition (PARTITION BY), as `create` has made it. The function changes it in place. */
  readonly state: State;
  /** How the row changes the table. "+I" inserts the row, and "-D" deletes it. "-U" and "+U" are the old and the new row of an update. Null in `onTimer`. */
  readonly kind: "+I" | "-U" | "+U" | "-D" | null;
  /** The event time of the row or the timer in milliseconds since 1970; null if the call of the function has no `on_time`. */
  readonly time: number | null;
  /** The current watermark. Null before the first one. */
  readonly watermark: number | null;
  send(result: Result): void;
  /** Makes `onTimer` run when the watermark reaches this time. A timer with the same name is replaced. */
  setTimer(time: number, name?: string): void;
  clearTimer(timer: string | number): void;
}

export interface ProcessTableDefinition<Input, Takes extends readonly AnyType[], State, Result> {
  /** The columns that the function reads. The table may have more. */
  readonly reads: RowType<Input>;
  /** The types of the arguments that the function takes after the table. These arguments must be constants. */
  readonly takes?: readonly [...Takes];
  readonly returns: DataType<Result>;
  /** Returns the state with which a new partition begins. The state must consist of plain values, such as numbers, texts, lists and objects. */
  readonly create: () => State;
  readonly onRow: (call: TableCall<State, Result>, row: JsOf<RowType<Input>>, ...args: Arguments<Takes>) => void;
  readonly onTimer?: (call: TableCall<State, Result>, name: string | null, ...args: Arguments<Takes>) => void;
}

export interface TableAggregateDefinition<Takes extends readonly AnyType[], State, Result> {
  /** The types of the columns that are aggregated: those that are not in PARTITION BY. */
  readonly takes: readonly [...Takes];
  readonly returns: DataType<Result>;
  /** Returns the state of a new group. The state must consist of plain values, such as numbers, texts, lists and simple objects. */
  readonly create: () => State;
  /** Returns the state after a row was added. */
  readonly add: (state: State, ...args: Arguments<Takes>) => State;
  /**
   * Returns the state without a row that was added earlier. It is called if that row was updated or deleted. Without this method, the function refuses tables
   * whose rows can be updated or deleted.
   */
  readonly retract?: (state: State, ...args: Arguments<Takes>) => State;
  /** Returns the rows of the group's result. */
  readonly emit: (state: State) => Iterable<Result>;
}

/**
 * What the planner knows about a user's function for whole tables: a process table function, which keeps state and sets timers, or a table aggregate function,
 * which gives several rows for each group.
 */
export interface UserProcess<Reads = unknown, Takes = readonly AnyType[], Returns = AnyType> {
  readonly kind: "process" | "tableAggregate";
  readonly reads: Reads;
  readonly takes: Takes;
  readonly returns: Returns;
  readonly fields: readonly Field[];
  /** Whether the function also withdraws rows that it has sent. */
  readonly hasChanges: boolean;
  /** Makes the function for one call in a query. `columns`: the columns of the table that the call names. `args`: the values of the call's other arguments. */
  create(columns: readonly Field[], args: Row): ProcessFunction;
}

const fieldsOf = ({ type }: AnyType): readonly Field[] =>
  type.kind === "ROW" ? type.fields : [{ name: "EXPR$0", type }];

const rowOf = (returns: AnyType, result: unknown): Row => {
  const value = returns.fromJs(result);
  return returns.type.kind === "ROW" ? (value as Row) : [value];
};

/** The index of the table's column with this name. Throws if there is none, or if it has another type. */
function placeOf(name: string, { type }: AnyType, columns: readonly Field[]): number {
  const place = columns.findIndex((column) => column.name === name);
  const found = columns[place];
  if (found !== undefined && isSameType(found.type, type, false) && (type.nullable || !found.type.nullable))
    return place;
  const has = found === undefined ? `no column ${name}` : `${name} as ${typeText(found.type)}`;
  throw new SqlError("validate", `the function reads the column ${name} ${typeText(type)}, and the table has ${has}`);
}

export function processTableFunction<
  Input extends Readonly<Record<string, AnyType>>,
  State,
  Result,
  const Takes extends readonly AnyType[] = readonly [],
  Returns extends DataType<Result> = DataType<Result>,
>(
  definition: ProcessTableDefinition<Input, Takes, State, Result> & { readonly returns: Returns },
): UserProcess<Input, Takes, Returns> {
  const { create, onRow, onTimer, reads, returns, takes = [] as never } = definition;
  return {
    kind: "process",
    reads: reads.fields,
    takes: takes as unknown as Takes,
    returns,
    fields: fieldsOf(returns),
    hasChanges: false,
    create(columns, values) {
      const places = Object.entries(reads.fields).map(
        ([name, type]) => [name, type, placeOf(name, type, columns)] as const,
      );
      const args = values.map((value, index) => (takes as readonly AnyType[])[index]!.toJs(value)) as never;
      const callOf = (call: ProcessCall, kind: RowKind | null): TableCall<State, Result> => ({
        state: call.state[0] as State,
        kind: kind === null ? null : rowKindNames[kind],
        time: call.time,
        watermark: call.watermark,
        send: (result) => call.send(rowOf(returns, result)),
        setTimer: (time, name) => call.setTimer(time, name),
        clearTimer: (timer) => call.clearTimer(timer),
      });
      return {
        createState: () => [guarded(null, create)],
        onRow(call, _input, kind, row) {
          const object = Object.fromEntries(
            places.map(([name, type, place]) => [name, type.toJs((row as Row)[place]!)]),
          );
          guarded(null, () => onRow(callOf(call, kind), object as never, ...(args as Arguments<Takes>)));
        },
        onTimer: (call, name) =>
          guarded(null, () => onTimer?.(callOf(call, null), name, ...(args as Arguments<Takes>))),
      };
    },
  };
}

export function tableAggregateFunction<
  const Takes extends readonly AnyType[],
  State,
  Result,
  Returns extends DataType<Result> = DataType<Result>,
>(
  definition: TableAggregateDefinition<Takes, State, Result> & { readonly returns: Returns },
): UserProcess<null, Takes, Returns> {
  const { add, create, emit, retract, returns, takes } = definition;
  return {
    kind: "tableAggregate",
    reads: null,
    takes: takes as Takes,
    returns,
    fields: fieldsOf(returns),
    hasChanges: true,
    create(columns) {
      // The columns of the table are first those of PARTITION BY, and then those that the function takes.
      const start = columns.length - takes.length;
      if (start < 0 || !takes.every(({ type }, index) => isSameType(columns[start + index]!.type, type, false))) {
        const wanted = takes.map(({ type }) => typeText(orNull(type))).join(", ");
        throw new SqlError("validate", `the last columns of the table must be ${wanted}, which the function takes`);
      }
      return {
        createState: () => [null, 0],
        onRow(call, _input, kind, row) {
          const { state } = call;
          const values = (row as readonly Value[]).slice(start);
          if (values.some((value, index) => value === null && !takes[index]!.type.nullable)) return;
          const args = values.map((value, index) => takes[index]!.toJs(value)) as never;
          guarded(null, () => {
            const before = state[0] as { readonly of: State } | null;
            if (before !== null) for (const each of emit(before.of)) call.send(rowOf(returns, each), rowKinds.delete);
            if (isRemoval(kind) && retract === undefined)
              throw new TypeError("the table withdraws a row, and the function has no method retract");
            const change = isRemoval(kind) ? retract! : add;
            const after = change(before === null ? create() : before.of, ...(args as Arguments<Takes>));
            const count = (state[1] as number) + (isRemoval(kind) ? -1 : 1);
            state[0] = count === 0 ? null : { of: after };
            state[1] = count;
            if (count > 0) for (const each of emit(after)) call.send(rowOf(returns, each));
          });
        },
      };
    },
  };
}
