// Looks up in the binlog which tables were written to during a short time.
import type { LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import type { TableName } from "../tables/definitions.ts";
import { quoteText } from "./sql-text.ts";

type Place = Pick<LogStart, "file" | "position">;

/** Those of `tables` that may have changes between the two positions. */
export async function writtenBetween(
  connection: Pick<ServerConnection, "rows">,
  from: Place,
  to: Place,
  tables: readonly TableName[],
): Promise<readonly TableName[]> {
  if (from.file !== to.file) return tables;
  if (from.position === to.position) return [];
  const found = new Set<string>();
  for await (const batch of connection.rows(`SHOW BINLOG EVENTS IN ${quoteText(from.file)} FROM ${from.position}`))
    for (const [, position, kind, , , info] of batch)
      if (String(kind) === "Table_map" && Number(String(position)) < to.position) found.add(String(info));
  // An event reads `table_id: 90 (shop.orders)`. The server cuts long names off, even within a character.
  const names = [...found].map((info) => /\(([^)?\uFFFD]*\)?)/.exec(info.toLowerCase())?.[1] ?? "");
  return tables.filter(({ database, name }) =>
    names.some((each) => `${database}.${name})`.toLowerCase().startsWith(each)),
  );
}
