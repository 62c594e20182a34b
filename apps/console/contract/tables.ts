// GET api/tables: the Iceberg tables of the catalog that the user may see.
import type { Part } from "./common.ts";
import type { TopicUser } from "./pipeline.ts";

export interface TablesPage {
  readonly tables: Part<readonly TableRow[]>;
  /** How many further tables the catalog has, beyond those that the console loads. */
  readonly leftOut: number;
}

export interface TableRow {
  /** With its namespace, such as `shop.orders`. */
  readonly name: string;
  /** Null if the table's metadata could not be loaded. `error` then has the reason. */
  readonly totals: TableTotals | null;
  readonly error: string | null;
  readonly columns: readonly TableColumn[];
  /** The connectors and jobs that write it, as far as the user may see them. */
  readonly writers: readonly TopicUser[];
}

export interface TableTotals {
  readonly rows: number;
  readonly files: number;
  readonly bytes: number;
  /** Only Blumfeld's writers store this time. */
  readonly newestRowMs: number | null;
}

export interface TableColumn {
  readonly name: string;
  readonly type: string;
  readonly isRequired: boolean;
  readonly isKey: boolean;
}
