// Runs queries for tests that look only at the final rows of the result, and not at each change.
import type { InputItem } from "./golden-case.ts";
import { runCase } from "./run-case.ts";

/** Runs a query on tables with these rows, and returns the rows of its result at the end. Throws what the query throws. */
export function finalRows(
  query: string,
  tables: Readonly<Record<string, readonly [definition: string, ...rows: InputItem[]]>>,
  mode: "streaming" | "batch" = "streaming",
): unknown {
  const setup = Object.entries(tables).map(([name, [definition]]) => `CREATE TABLE ${name} ${definition}`);
  const sources = Object.fromEntries(Object.entries(tables).map(([name, [, ...rows]]) => [name, rows]));
  const { error, results } = runCase({ id: "", setup, sources, query, mode }, () => []);
  if (error !== null) throw error.cause;
  return results[0]!.table;
}
