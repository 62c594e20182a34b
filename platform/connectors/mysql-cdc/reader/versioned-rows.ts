// The binlog of MariaDB may have more columns than the table's definition shows. They stand behind all others:
//
//   two timestamps   from when to when a row is valid, in a table with system versioning. Such a table keeps the old states of its rows, and the binlog also
//                    has the changes of these. The connector leaves them out, and sends only the changes of present rows.
//   BIGINTs          the hash of each unique index over long texts
import { columnTypes } from "../binlog/event-types.ts";
import type { Row, RowChange } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table-map.ts";
import type { TableDefinition } from "../tables/definitions.ts";

/**
 * A table with system versioning stores until when each state of a row is valid. For the current state, that is the last second that a TIMESTAMP can hold, here
 * in microseconds since 1970.
 */
const presentMicros = 2_147_483_647_000_000n;
/**
 * Tables with system versioning store until when each row is valid. Some store the number of a transaction for this, instead of a time. If all 64 bits of the
 * number are 1, the row is still valid.
 */
const presentTransaction = -1n;
const longTypes = /TEXT|BLOB|CHAR|BINARY|JSON/;

/**
 * Returns one entry for each row: its change, or null if the change is to be left out. A table with system versioning also keeps old states of its rows, and
 * changes of only these are left out. If the rows do not fit the table's definition, returns a text that says why.
 */
export function presentRows(
  rows: readonly RowChange[],
  map: TableMap,
  { columns, database, name, rowEndColumn }: TableDefinition,
  isMariadb: boolean,
): readonly (RowChange | null)[] | string {
  const count = map.types.length;
  const hidden = map.types.slice(columns.length);
  const hasHiddenEnd = isMariadb && hidden[0] === columnTypes.timestamp2 && hidden[1] === columnTypes.timestamp2;
  const hashes = hasHiddenEnd ? hidden.slice(2) : hidden;
  const canHaveHashes = isMariadb && columns.some(({ typeName }) => longTypes.test(typeName));
  if (count < columns.length || !hashes.every((type) => canHaveHashes && type === columnTypes.longLong))
    return `${database}.${name} has ${count} columns in the binlog and ${columns.length} in the schema history`;
  const end = hasHiddenEnd ? columns.length + 1 : columns.findIndex((column) => column.name === rowEndColumn);
  if (end < 0) return rows;
  const isPresent = (row: Row | null): boolean =>
    row !== null &&
    (row[end] === undefined || row[end] === presentTransaction || (row[end] as bigint) >= presentMicros);
  return rows.map(({ after, before }) => {
    const change = { before: isPresent(before) ? before : null, after: isPresent(after) ? after : null };
    return change.before === null && change.after === null ? null : change;
  });
}

/**
 * Whether the rows of this TABLE_MAP event belong to a SEQUENCE of MariaDB, whose changes are not read. A SEQUENCE has five numbers of one type, the size of
 * its cache, and two more numbers.
 */
export function isSequence({ types }: TableMap): boolean {
  const { longLong, tiny } = columnTypes;
  const isSame = types.slice(0, 5).every((type) => type === types[0]);
  return types.length === 8 && isSame && types[5] === longLong && types[6] === tiny && types[7] === longLong;
}
