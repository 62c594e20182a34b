// A session for tests that compare the results of queries with those that were recorded from Flink. It has the tables and views of one test case. The tables
// have the connector `rows`, and their rows are part of the test case.

import type { CatalogTable, CatalogView, Column, TableLookup } from "../../catalog/table.ts";
import type { Abilities, ConnectedTable } from "../../connectors/connector.ts";
import { SqlError } from "../../errors.ts";
import { type RunContext, typeExpression } from "../../expressions/index.ts";
import type { RowKind } from "../../operators/index.ts";
import { parseScript } from "../../syntax/index.ts";
import type { StatementOf } from "../../syntax/statements.ts";
import { bigintType, timestampType } from "../../types/index.ts";
import { rowKeyOf } from "../../values/index.ts";
import type { Row } from "../../values/value.ts";
import { plainColumn } from "../base/column.ts";
import type { OpenLookUp, PlanContext } from "../base/context.ts";
import { readPlanSettings } from "../base/settings.ts";
import { describeQuery } from "../index.ts";
import { tableScope } from "../resolve/tables.ts";
import { testFunctions } from "./test-functions.ts";

const kindsOf = (text: string): RowKind[] =>
  text.split(",").map((name) => ["I", "UB", "UA", "D"].indexOf(name) as RowKind);

const abilities = ({ table: { options } }: ConnectedTable): Abilities => ({
  sends: kindsOf(options.get("changelog") ?? "I"),
  accepts: kindsOf(options.get("accepts") ?? "I,UB,UA,D"),
  deletesByKey: options.get("key-only-deletes") === "true",
  hasLookUp: options.get("lookup") === "true",
  isBounded: options.get("endless") !== "true",
  metadata: new Map([
    ["timestamp", { type: timestampType(3), isReadOnly: false }],
    ["offset", { type: bigintType, isReadOnly: true }],
  ]),
});

const plain = (_: string, value: unknown): unknown => (typeof value === "bigint" ? String(value) : value);

export class TestSession {
  /** The time of the session's wall clock, in milliseconds since 1970. */
  now = Date.UTC(2026, 0, 1);
  readonly context: PlanContext;
  /** The rows that each table has now, for lookup joins. */
  readonly contents = new Map<string, readonly Row[]>();
  /** The Java class of each function that was created, without its package. */
  readonly #classes = new Map<string, string>();
  readonly #objects = new Map<string, CatalogTable | CatalogView>();

  constructor(settings: ReadonlyMap<string, string>) {
    const constants: RunContext = {
      now: () => this.now,
      random: () => 0.5,
      timeZone: settings.get("table.local-time-zone") ?? "UTC",
      watermark: () => null,
    };
    const tables: TableLookup = {
      find: (path) => {
        const name = path.at(-1)!;
        const table = this.#objects.get(name);
        return table === undefined
          ? null
          : { path: ["default_catalog", "default_database", name], table, isTemporary: false };
      },
    };
    this.context = {
      tables,
      abilities,
      constants,
      functions: testFunctions(this.#classes),
      settings: readPlanSettings(
        new Map([["table.local-time-zone", "UTC"], ["table.exec.sink.require-on-conflict", "true"], ...settings]),
      ),
    };
  }

  readonly openLookUp: OpenLookUp = (table, key, columns) => {
    const text = rowKeyOf(key.map((place) => table.columns[place]!.type));
    return (values, answer) => {
      const wanted = text(values as Row);
      const rows = (this.contents.get(table.path[2]) ?? []).filter(
        (row) => text(key.map((place) => row[place]!)) === wanted,
      );
      answer(rows.map((row) => columns.map((place) => row[place]!)));
    };
  };

  /** Adds a row to a table, or removes it. */
  change(name: string, isAdded: boolean, row: Row): void {
    const rows = this.contents.get(name) ?? [];
    const text = JSON.stringify(row, plain);
    const without = rows.findIndex((each) => JSON.stringify(each, plain) === text);
    this.contents.set(name, isAdded ? [...rows, row] : rows.filter((_, index) => index !== without));
  }

  run(text: string): void {
    for (const statement of parseScript(text)) {
      if (statement.kind === "createTable") this.#createTable(statement);
      else if (statement.kind === "createView") this.#createView(statement);
      else if (statement.kind === "createFunction")
        this.#classes.set(statement.name.path.at(-1)!.toLowerCase(), statement.className.replace(/^.*[.$]/, ""));
      else throw new Error(`unexpected in a case: ${statement.text}`);
    }
  }

  #createTable({ name, schema, options }: StatementOf<"createTable">): void {
    const key = schema.constraints.find(({ kind }) => kind === "PRIMARY KEY");
    const keyColumns = key?.columns.map(({ path }) => path[0]!) ?? [];
    const stored = schema.columns.flatMap(({ path, type }) => (type === null ? [] : plainColumn(path[0]!, type)));
    const columns = schema.columns.map(({ path, type, computed, metadata }): Column => {
      const columnName = path[0]!;
      const computedType = computed && typeExpression(computed, tableScope(stored, this.context)).type;
      const known = (type ?? computedType)!;
      return {
        name: columnName,
        type: keyColumns.includes(columnName) ? { ...known, nullable: false } : known,
        ...(computed !== null && { computed }),
        ...(metadata !== null && { metadata: { key: metadata.key ?? columnName, virtual: metadata.isVirtual } }),
      };
    });
    const [watermark] = schema.watermarks;
    this.#objects.set(name.path.at(-1)!, {
      kind: "table",
      columns,
      watermark: watermark === undefined ? null : { column: watermark.column.path, expression: watermark.expression },
      primaryKey: key === undefined ? null : { name: key.name, columns: keyColumns },
      partitionKeys: [],
      distribution: null,
      options,
      comment: null,
    });
  }

  #createView({ name, columns, query, queryText }: StatementOf<"createView">): void {
    const described = describeQuery(query, this.context);
    if (columns !== null && columns.length !== described.length) throw new SqlError("validate", "columns do not fit");
    this.#objects.set(name.path.at(-1)!, {
      kind: "view",
      columns: described.map((column, index) => ({
        name: columns?.[index]?.path[0] ?? column.name,
        type: column.type,
      })),
      query,
      text: queryText,
      expandedText: queryText,
      comment: null,
    });
  }
}
