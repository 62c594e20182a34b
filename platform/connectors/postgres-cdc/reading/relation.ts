// What the connector remembers of a table whose columns the write-ahead log has announced.
import type { Table } from "../../cdc/index.ts";

export interface Relation {
  readonly table: Table;
  /** Whether the settings choose the table, so that its changes become records. */
  readonly isChosen: boolean;
  readonly isSignal: boolean;
  /** Whether this is the outbox table (`blumfeld.outbox.table`). The connector itself deletes its rows, so deletes give no records. */
  readonly isOutbox: boolean;
  /** For each column: whether it belongs to the table's replica identity, so that the write-ahead log has its old value. */
  readonly isLogged: readonly boolean[];
  /** The indexes of those key columns whose old values are not in the write-ahead log. Null until they are needed. */
  unloggedKey: readonly number[] | null;
}
