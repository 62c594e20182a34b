// The functions that recorded cases call: those of the oracle's Functions.java, and those of Flink's own test programs.

import { compile, type TypedExpression, typeExpression, type UserFunction } from "../../expressions/index.ts";
import type { ProcessCall, ProcessFunction, RowKind } from "../../operators/index.ts";
import type { PlacedCall } from "../../syntax/tree.ts";
import { bigintType, notNull, type SqlType, stringType } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import { type PlanColumn, plainColumn } from "../base/column.ts";
import type { TableFunction, UserFunctions } from "../base/context.ts";

const noFunctions: UserFunctions = {
  scalar: () => null,
  aggregate: () => null,
  table: () => null,
  tables: () => null,
};

const numberOf = (value: Value): number => Number(value ?? 0);

interface Sum {
  readonly accumulator: readonly [number, number];
}

/**
 * An aggregate function of the tests. Its accumulator has two numbers: `add` returns what a row adds to each of them, and `result` computes the answer from
 * both.
 */
interface TestAggregate {
  readonly add: (args: Row) => Sum["accumulator"];
  readonly result: (one: number, other: number) => number;
}

const aggregates: Readonly<Record<string, TestAggregate>> = {
  LargerThanCount: {
    add: ([value, limit]) => [numberOf(value!) > numberOf(limit!) ? 1 : 0, 0],
    result: (count) => count,
  },
  Turnover: { add: ([price, count]) => [numberOf(price!) * numberOf(count!), 0], result: (sum) => sum },
  VarSum1AggFunction: {
    add: (args) => [args.reduce<number>((sum, arg) => sum + numberOf(arg), 0), 0],
    result: (sum) => sum,
  },
  VarSum2AggFunction: { add: () => [0, 0], result: (sum) => sum },
  WeightedAvg: {
    add: ([value, weight]) => [numberOf(value!) * numberOf(weight!), numberOf(weight!)],
    result: (sum, weight) => Math.trunc(sum / weight),
  },
};

const rowText = (row: Row, columns: readonly PlanColumn[]): string =>
  `+I[${row.map((value, at) => (columns[at]!.type.kind === "TIMESTAMP_LTZ" ? instant(value as number) : value)).join(", ")}]`;

const instant = (ms: number | null): string =>
  ms === null ? "null" : new Date(ms).toISOString().replace(".000Z", "Z");

const localTime = (ms: number | null): string => instant(ms).replace("Z", "").replace(/:00$/, "");

type Tables = readonly (readonly PlanColumn[])[];

/** Makes a function that tests timers: for everything that it does, it sends a row with a text that says so. */
const timerFunction = (
  onRow: (call: ProcessCall, say: (text: string) => void) => void,
  onTimer: (call: ProcessCall, name: string | null, say: (text: string) => void) => void,
) => {
  const sayTo = (call: ProcessCall) => (text: string) =>
    call.send([`{${text} at time ${call.time} watermark ${call.watermark}}`]);
  return ([columns]: Tables): ProcessFunction => ({
    createState: () => [],
    onRow(call, _input, _kind, row) {
      const say = sayTo(call);
      say(`Processing input row ${rowText(row as Row, columns!)}`);
      if (call.time === 0) onRow(call, say);
    },
    onTimer(call, name) {
      const say = sayTo(call);
      say(`Timer ${name} fired`);
      onTimer(call, name, say);
    },
  });
};

const last = "9223372036854775807";

const register = (call: ProcessCall, say: (text: string) => void, time: string, name?: string): void => {
  say(name === undefined ? `Registering timer for ${time}` : `Registering timer ${name} for ${time}`);
  call.setTimer(Number(time), name);
};

const clear = (call: ProcessCall, say: (text: string) => void, timer: string | number): void => {
  say(`Clearing timer ${timer}`);
  call.clearTimer(timer);
};

const clearAll = (call: ProcessCall, say: (text: string) => void): void => {
  say("Clearing all timers");
  call.clearTimers();
};

const stateless = (send: (call: ProcessCall, row: Row, input: number) => string): ProcessFunction => ({
  createState: () => [],
  onRow: (call, input, _kind: RowKind, row) => call.send([send(call, row as Row, input)]),
});

const tablesFunctions: Readonly<Record<string, (tables: Tables, args: Row) => ProcessFunction>> = {
  Echo: (_tables, [times]) => ({
    createState: () => [],
    onRow({ send }, _input, _kind, row) {
      for (let count = 1; count <= (times as number); count++) send([`${row[0]} ${count}`]);
    },
  }),
  Balance: () => ({
    createState: () => [0],
    onRow({ send, state }, input, _kind, row) {
      state[0] = (state[0] as number) + (input === 0 ? 1 : -1) * (row[1] as number);
      send([`balance ${state[0]}`]);
    },
  }),
  Alarm: () => ({
    createState: () => [0],
    onRow(call, _input, _kind, [, signal]) {
      const next = (Math.floor(call.time! / 5000) + 1) * 5000;
      call.state[0] = (call.state[0] as number) + 1;
      if (signal === "move") call.setTimer(call.time! + 3000, "quiet");
      else if (signal === "ring") call.setTimer(next);
      else if (signal === "off") call.clearTimers();
      else call.clearTimer(signal === "hush" ? next : "quiet");
      call.send([`row ${call.state[0]} at ${call.time} after ${call.watermark}`]);
    },
    onTimer: ({ send, state, time }, name) => send([`timer ${name} at ${time} with ${state[0]}`]),
  }),
  RowSemanticTableFunction: ([columns], [number]) => stateless((_, row) => `{${rowText(row, columns!)}, ${number}}`),
  MultiInputFunction: (tables) =>
    stateless(
      (_, row, input) => `{${tables.map((columns, at) => (at === input ? rowText(row, columns) : "null")).join(", ")}}`,
    ),
  TimeConversionsFunction: () =>
    stateless(({ time, watermark }) => {
      const text = (ms: number | null): string =>
        `(Long: ${ms}, Instant: ${instant(ms)}, LocalDateTime: ${localTime(ms)})`;
      return `{Time ${text(time)}, Watermark ${text(watermark)}}`;
    }),
  MultiStateFunction: ([columns]) => ({
    createState: () => [null, null],
    onRow({ send, state }, _input, _kind, row) {
      const [first, second] = state as (number | null)[];
      send([`{+I[${first}], +I[${second}], ${rowText(row as Row, columns!)}}`]);
      state[0] = (first ?? 0) + 1;
      state[1] = (second ?? -1) + 1;
    },
  }),
  MapStateFunction: ([columns]) => ({
    createState: () => [null],
    onRow({ send, state }, _input, _kind, row) {
      const [name] = row as [string];
      send([`{{${state[0] ?? ""}}, KeyedStateMapViewWithKeysNotNull, ${rowText(row as Row, columns!)}}`]);
      state[0] = state[0] === null ? `${name}=2, nullValue=null, old${name}=1` : null;
    },
  }),
  NamedTimersFunction: timerFunction(
    (call, say) => {
      for (const [at, time] of ["1", "2", "3", last, last].entries()) register(call, say, time, `timeout${at + 1}`);
    },
    (call, name, say) => {
      if (name !== "timeout1") return clearAll(call, say);
      register(call, say, "5", "timeout2");
      clear(call, say, "timeout3");
    },
  ),
  UnnamedTimersFunction: timerFunction(
    (call, say) => {
      for (const time of ["1", "2", last]) register(call, say, time);
    },
    (call, _name, say) => {
      if (call.time !== 1) return clearAll(call, say);
      register(call, say, "5");
      clear(call, say, 2);
    },
  ),
  OptionalPartitionOnTimeFunction: timerFunction(
    (call, say) => register(call, say, "1", "t"),
    (call, name, say) => {
      if (name === "t") register(call, say, "2", "again");
    },
  ),
};

const withoutArguments: Readonly<Record<string, TableFunction>> = {
  Hello: { columns: [plainColumn("EXPR$0", stringType)], args: [], rowsOf: () => [["hello"]] },
  EmptyArgFunction: { columns: [plainColumn("out", notNull(stringType))], args: [], rowsOf: () => [["{empty}"]] },
};

/**
 * Returns the functions that replace the Java functions of the cases. `classes` has the Java class of each function that the session has created, by the
 * function's name.
 */
export function testFunctions(classes: ReadonlyMap<string, string>): UserFunctions {
  const classOf = ({ path }: PlacedCall): string => classes.get(path.at(-1)!.toLowerCase()) ?? "";
  const constants = (args: readonly TypedExpression[]): Row =>
    args.map((arg) => compile(arg, { now: () => 0, random: () => 0, timeZone: "UTC", watermark: () => null })([]));
  return {
    ...noFunctions,
    scalar: (): UserFunction | null => null,
    aggregate(call, scope) {
      const found = aggregates[classOf(call)];
      if (found === undefined) return null;
      const fields = (["sum", "other"] as const).map((name) => ({ name, type: bigintType }));
      const accumulatorType: SqlType = { kind: "ROW", fields, nullable: false };
      return {
        name: call.path.at(-1)!,
        args: call.args.map((arg) => typeExpression(arg, scope)),
        type: bigintType,
        isDistinct: false,
        filter: null,
        isForBatch: false,
        canMerge: true,
        at: call.at,
        make: () => {
          const change = (by: 1 | -1) => (accumulator: Value, args: Row) => {
            const [one, other] = found.add(args);
            const [sum, more] = accumulator as readonly [number, number];
            return [sum + by * one, more + by * other];
          };
          return {
            name: call.path.at(-1)!,
            accumulatorType,
            create: () => [0, 0],
            add: change(1),
            retract: change(-1),
            merge: (accumulator, other) =>
              (accumulator as readonly number[]).map((each, at) => each + (other as readonly number[])[at]!),
            result: (accumulator) => found.result(...(accumulator as readonly [number, number])),
          };
        },
      };
    },
    table: (call) => withoutArguments[classOf(call)] ?? null,
    tables(call, tables, args) {
      const found = tablesFunctions[classOf(call)];
      return found === undefined
        ? null
        : { columns: [plainColumn("EXPR$0", stringType)], create: () => found(tables, constants(args)) };
    },
  };
}
