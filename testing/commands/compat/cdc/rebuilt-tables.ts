// Rebuilds tables from the records of a connector for MySQL or MariaDB, and notices if a change is missing or repeated.
import type { WrittenRecord } from "./shown-records.ts";

/** A row whose `version` rises with every change, so that a lost or repeated change is noticed. */
export interface CountedRow {
  readonly id: number;
  readonly version: number;
  readonly text: string;
}

interface Change {
  readonly op: string;
  readonly before: CountedRow | null;
  readonly after: CountedRow | null;
  readonly source: { readonly file: string; readonly pos: number };
}

interface RebuiltTable {
  readonly rows: Map<number, CountedRow>;
  /** The binlog position of the snapshot from which the rows come. */
  snapshot: string;
}

/**
 * Rebuilds the tables from the records of their changes. Returns the rows by `table/id`. Throws if a change is missing or repeated: then the old row in a
 * record is not the row that the previous change has left.
 *
 * If a snapshot was interrupted, it begins again at a later position, and its rows replace those of the first attempt.
 * Before them come the deletes between the two positions, without the updates, so their old rows are not compared.
 */
export function rebuilt(records: readonly Pick<WrittenRecord, "topic" | "value">[]): ReadonlyMap<string, CountedRow> {
  const tables = new Map<string, RebuiltTable>();
  const changes = records.flatMap(({ topic, value }) =>
    value === null ? [] : [{ topic, ...(JSON.parse(value) as Change) }],
  );
  const lastRead = changes.findLastIndex(({ op }) => op === "r");
  for (const [index, { after, before, op, source, topic }] of changes.entries()) {
    const name = topic.split(".").at(-1)!;
    const table = tables.get(name) ?? { rows: new Map<number, CountedRow>(), snapshot: "" };
    tables.set(name, table);
    const { rows } = table;
    const { id } = (after ?? before)!;
    const row = rows.get(id);
    if (op === "r") {
      const snapshot = `${source.file}:${source.pos}`;
      if (snapshot !== table.snapshot) rows.clear();
      table.snapshot = snapshot;
    } else if (!(op === "d" && index < lastRead) && (before?.version !== row?.version || before?.text !== row?.text))
      throw new Error(
        `${name}/${id}: ${op} begins with ${JSON.stringify(before)}, and the row was ${JSON.stringify(row)}`,
      );
    if (after === null) rows.delete(id);
    else rows.set(id, { id, version: after.version, text: after.text });
  }
  return new Map([...tables].flatMap(([name, { rows }]) => [...rows].map(([id, row]) => [`${name}/${id}`, row])));
}
