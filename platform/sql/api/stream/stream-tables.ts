// Tables of SQL whose rows come from data streams. Their connector does not open anything, because the job passes the elements to them itself (`job.ts`).

import type { CatalogTable, Column } from "../../catalog/table.ts";
import { type Connector, insertsOnly } from "../../connectors/connector.ts";
import { SqlError } from "../../errors.ts";
import type { Element } from "../../operators/elements/index.ts";
import { type RowKind, rowKindNames, rowKinds } from "../../operators/index.ts";
import { parseExpression } from "../../syntax/index.ts";
import { notNull, timestampLtzType } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { Change } from "../table/result.ts";
import type { Columns } from "../table/types.ts";
import type { StreamPort } from "./graph.ts";
import type { FindStreamTable, StreamTable } from "./job.ts";

const connectorName = "datastream";

export interface StreamTableOptions {
  /** The name of an additional column with the event times of the elements. With this column, the table has the watermarks of the stream. */
  readonly rowtime?: string;
  /** For a stream of changes: the columns that identify a row. */
  readonly primaryKey?: readonly string[];
}

/**
 * Throws the error for an element that has no event time, although the table's column `column` shows the event times. The error's stage is "plan", because such
 * errors do not restart the job: the same element would fail again.
 */
function withoutTime(column: string): never {
  throw new SqlError(
    "plan",
    `The column ${column} has the event times of a stream, and an element has none: call assignTimestampsAndWatermarks before.`,
  );
}

export class StreamTables {
  readonly #tables = new Map<string, StreamTable>();

  readonly connector: Connector = {
    name: connectorName,
    abilities: ({ table }) => ({
      ...insertsOnly(true),
      sends: table.options.get("changes") === "true" ? Object.values(rowKinds) : [rowKinds.insert],
    }),
  };

  readonly find: FindStreamTable = ({ table }) =>
    table.options.get("connector") === connectorName ? this.#tables.get(table.options.get("stream")!)! : null;

  /** Makes a table of a stream. `hasChanges`: the elements are changes of rows, such as deletions, and not just rows. */
  add(port: StreamPort, columns: Columns, options: StreamTableOptions, hasChanges: boolean): CatalogTable {
    const id = String(this.#tables.size);
    const entries = Object.entries(columns);
    const { primaryKey, rowtime } = options;
    this.#tables.set(id, {
      port,
      rowOf([value, time]: Element, wanted) {
        const { kind, row } = hasChanges ? (value as Change<never>) : { kind: "+I" as const, row: value };
        const fields = row as Readonly<Record<string, unknown>>;
        const values = wanted.map((index): Value => {
          const entry = entries[index];
          if (entry === undefined) return time ?? withoutTime(rowtime!);
          const [name, type] = entry;
          return type.fromJs(fields[name] ?? null) ?? null;
        });
        return [rowKindNames.indexOf(kind) as RowKind, values as Row];
      },
    });
    const own = entries.map(([name, { type }]): Column => ({ name, type }));
    const time: Column[] = rowtime === undefined ? [] : [{ name: rowtime, type: notNull(timestampLtzType(3)) }];
    return {
      kind: "table",
      columns: [...own, ...time],
      watermark:
        rowtime === undefined ? null : { column: [rowtime], expression: parseExpression("SOURCE_WATERMARK()") },
      primaryKey: primaryKey === undefined ? null : { name: null, columns: primaryKey },
      partitionKeys: [],
      distribution: null,
      options: new Map([
        ["connector", connectorName],
        ["stream", id],
        ["changes", String(hasChanges)],
      ]),
      comment: null,
    };
  }
}
