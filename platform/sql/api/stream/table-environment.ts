// Connects data streams with the Table API and SQL: tables become streams, and streams become tables. All of it runs in one job.

import { dataTypeOf } from "../../functions/user/type-of.ts";
import type { StatementPlan } from "../../jobs/runnable-plan.ts";
import type { RowKind } from "../../operators/index.ts";
import { rowKindNames } from "../../operators/index.ts";
import type { SessionQueryPlan } from "../../session/result.ts";
import { msOf } from "../../values/calendar.ts";
import type { Row, Whole } from "../../values/value.ts";
import { TableEnvironment, type UnknownColumns } from "../table/environment.ts";
import { at } from "../table/nodes.ts";
import type { Change, ResultRow } from "../table/result.ts";
import type { Table } from "../table/table.ts";
import type { Columns, DataType, RowOf } from "../table/types.ts";
import type { DataStream } from "./data-stream.ts";
import type { StreamExecutionEnvironment } from "./environment.ts";
import { queryPlan } from "./job.ts";
import type { StreamTableOptions } from "./stream-tables.ts";

/** The columns of a stream's table, including the one that the option `rowtime` adds. */
type WithTime<C, Time> = Time extends string ? C & { readonly [Name in Time]: DataType<Date, "TIMESTAMP_LTZ"> } : C;

export class StreamTableEnvironment extends TableEnvironment {
  readonly #env: StreamExecutionEnvironment;
  #tableCount = 0;

  /** @internal */
  private constructor(env: StreamExecutionEnvironment) {
    const around = (plan: StatementPlan) => queryPlan(plan, env.tables.find);
    super(env.engine, env.engine.openSession(env.settings, { resumesByName: true, around }));
    this.#env = env;
  }

  /** Opens a session of SQL that can use the streams of this environment as tables. */
  static of(env: StreamExecutionEnvironment): StreamTableEnvironment {
    return new StreamTableEnvironment(env);
  }

  /** Makes a table from a stream of objects that have a property for each column. */
  fromDataStream<const C extends Columns, const Time extends string | undefined = undefined>(
    stream: DataStream<RowOf<C>>,
    columns: C,
    options: StreamTableOptions & { readonly rowtime?: Time } = {},
  ): Table<WithTime<C, Time>> {
    return this.#tableOf(stream, columns, options, false) as never;
  }

  /** Makes a table from a stream of row changes, such as `toChangelogStream` returns. */
  fromChangelogStream<const C extends Columns, const Time extends string | undefined = undefined>(
    stream: DataStream<Change<C>>,
    columns: C,
    options: StreamTableOptions & { readonly rowtime?: Time } = {},
  ): Table<WithTime<C, Time>> {
    return this.#tableOf(stream, columns, options, true) as never;
  }

  #tableOf(
    stream: DataStream<never> | DataStream<unknown>,
    columns: Columns,
    options: StreamTableOptions,
    hasChanges: boolean,
  ): Table<never> {
    const name = `stream_${++this.#tableCount}`;
    const table = this.#env.tables.add(stream.port, columns, options, hasChanges);
    this.catalogs.createTable(this.catalogs.complete({ path: [name], at }), table, true, false);
    return this.from(name) as Table<never>;
  }

  /** Makes a stream of a table's rows. @throws TypeError if the table's query can change rows that it has sent already: then use `toChangelogStream`. */
  toDataStream<C>(table: Table<C>): DataStream<ResultRow<C>> {
    const plan = this.planOf(table.query);
    if (!plan.isInsertOnly)
      throw new TypeError(
        "the query changes rows that it has sent: make a stream of its changes with toChangelogStream",
      );
    return this.#streamOf(table, plan, (_kind, row) => row);
  }

  /** Makes a stream of all changes of a table's rows: inserts, updates and deletions. */
  toChangelogStream<C>(table: Table<C>): DataStream<Change<C>> {
    return this.#streamOf(table, this.planOf(table.query), (kind, row) => ({ kind: rowKindNames[kind], row }));
  }

  #streamOf<T>(
    { columns }: Table<UnknownColumns>,
    plan: SessionQueryPlan,
    make: (kind: RowKind, row: unknown) => unknown,
  ): DataStream<T> {
    const fields = columns.map(({ name, type }) => [name, dataTypeOf(type)] as const);
    const time = columns.findIndex((column) => column.time === "event");
    const type = columns[time]?.type;
    const precision = type !== undefined && "precision" in type ? type.precision : 3;
    const elementOf = (kind: RowKind, row: Row) => {
      const object = Object.fromEntries(fields.map(([name, field], index) => [name, field.toJs(row[index]!)]));
      return [make(kind, object), time < 0 ? null : msOf(row[time] as Whole, precision)] as const;
    };
    return this.#env.streamOf({
      node: { kind: "table", id: this.#env.nextId(), name: "table", inputs: [], plan, elementOf },
      tag: null,
    });
  }
}
