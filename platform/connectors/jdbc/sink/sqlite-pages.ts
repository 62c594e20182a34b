// Reads a table of SQLite for `blum verify`, with one statement for each page. A statement over the whole table would
// keep the sink from committing until its end, and the driver would block the worker for as long.
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { type NameRules, plainTable, quoteName, type TableName } from "../base/table-name.ts";
import { DatabaseError, type Session, type SqlValue } from "../dialect/dialect.ts";

type Rows = readonly (readonly SqlValue[])[];

export interface PagedTable {
  readonly table: TableName;
  readonly quoted: string;
  /** The expressions of the wanted columns. */
  readonly list: readonly string[];
  readonly rules: NameRules;
}

const pageRowsMax = 2000;
const lockedAttemptsMax = 100;
const lockedWaitMs = 200;

/** A writer locks the whole file while it commits. */
export async function whenUnlocked<Result>(read: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof DatabaseError) || error.refusal !== "away" || attempt === lockedAttemptsMax) throw error;
    }
    await sleep(systemTimers, lockedWaitMs);
  }
}

function allRows(session: Session, sql: string, values: readonly SqlValue[]): Promise<Rows> {
  return whenUnlocked(async () => {
    const cursor = await session.open(sql, values);
    try {
      return await cursor.next(Number.POSITIVE_INFINITY);
    } finally {
      await cursor.close();
    }
  });
}

/** The expressions by which the table is stored. They are unique and never NULL, which a primary key need not be. */
async function orderOf(session: Session, { quoted, rules, table }: PagedTable): Promise<string[]> {
  const place = [table.name, table.schema ?? "main"];
  // Only a table WITHOUT ROWID is its own index.
  const key = await allRows(
    session,
    'SELECT name, coll FROM pragma_index_xinfo(?, ?) WHERE "key" ORDER BY seqno',
    place,
  );
  if (key.length > 0) return key.map((names) => names.map((name) => quoteName(String(name), rules)).join(" COLLATE "));
  const listed = "SELECT type FROM pragma_table_list(?) WHERE schema = ? COLLATE NOCASE";
  const [[type] = []] = await allRows(session, listed, place);
  const columns = (await whenUnlocked(() => session.columns(table, quoted))) ?? [];
  const rowId = ["rowid", "_rowid_", "oid"].find((word) => columns.every(({ name }) => name.toLowerCase() !== word));
  if (type !== "view" && rowId !== undefined) return [rowId];
  throw new Error(`${plainTable(table)} has no rowid by which it could be read in pages. Let the sink write a table.`);
}

/** Each row has further values behind those of `list`. */
export async function* sqlitePages(session: Session, paged: PagedTable): AsyncGenerator<Rows> {
  const { list, quoted } = paged;
  const order = await orderOf(session, paged);
  const later = `WHERE (${order}) > (${order.map(() => "?")})`;
  for (let last: readonly SqlValue[] = []; ; await sleep(systemTimers, 0)) {
    const from = last.length === 0 ? quoted : `${quoted} ${later}`;
    const rows = await allRows(
      session,
      `SELECT ${list}, ${order} FROM ${from} ORDER BY ${order} LIMIT ${pageRowsMax}`,
      last,
    );
    yield rows;
    if (rows.length < pageRowsMax) return;
    last = rows.at(-1)!.slice(list.length);
  }
}
