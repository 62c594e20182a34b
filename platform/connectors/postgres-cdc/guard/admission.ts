// Decides which tables may join the connector's own publication without harm to the application. Does no I/O.
import { tableText } from "../../cdc/index.ts";
import { tableSql } from "../base/sql.ts";
import { ancestry } from "../catalog/partitions.ts";
import type { Publication } from "../catalog/publication.ts";
import { refusalText } from "../catalog/refusals.ts";
import type { CatalogTable } from "../catalog/shapes.ts";
import type { CatalogView } from "../catalog/table-comparison.ts";
import { namesOf } from "../catalog/tables.ts";

export interface Admission {
  readonly table: CatalogTable;
  /** What it needs first: REPLICA IDENTITY FULL, or that the publication sends generated columns. */
  readonly needs: "nothing" | "identity" | "generated";
}

export interface Remedies {
  /** Whether the connector may give the table of this name an identity. */
  mayLend(name: string): boolean;
  readonly maySendGenerated: boolean;
}

/** Returns the chosen tables that the publication lacks and can get, and a notice about the others. */
export function admissionsOf(view: CatalogView, publication: Publication, remedies: Remedies) {
  const ancestorsOf = ancestry(view.tables);
  const isPublished = (table: CatalogTable): boolean =>
    [table, ...ancestorsOf(table)].some(({ oid }) => publication.tables.has(oid));
  // The kind `p` is a partitioned table, which has changes under its own name only with `isViaRoot`.
  const missing = view.chosen.filter(
    (table) => table.isLogged && !isPublished(table) && (table.kind !== "p" || publication.isViaRoot),
  );
  const admitted: Admission[] = [];
  const refused: CatalogTable[] = [];
  for (const table of missing) {
    const needs = needsOf(table, view, remedies);
    if (needs === null) refused.push(table);
    else admitted.push({ table, needs });
  }
  return { admitted, refused, notice: refusedNotice(refused, view) };
}

function needsOf(table: CatalogTable, { refusals }: CatalogView, remedies: Remedies): Admission["needs"] | null {
  const reason = refusals.get(table.oid)?.reason;
  if (reason === undefined) return table.hasIdentity ? "nothing" : null;
  if (reason === "stored") return remedies.maySendGenerated ? "generated" : null;
  // NOTHING is the user's own choice, and a copy cannot follow the updates of a table without any key.
  const isWorthIt = reason === "identity" && table.identity !== "n" && table.key.length > 0;
  const isPossible = table.kind === "r" && !table.columns.some(({ generated }) => generated === "v");
  return isWorthIt && isPossible && remedies.mayLend(tableText(table)) ? "identity" : null;
}

function refusedNotice(tables: readonly CatalogTable[], { refusals }: CatalogView): string | null {
  const [first] = tables;
  if (first === undefined) return null;
  const refusal = refusals.get(first.oid);
  const advice = refusal ? refusalText(refusal) : `Run ALTER TABLE ${tableSql(first)} REPLICA IDENTITY FULL;`;
  return `The connector does not capture ${namesOf(tables)}: PostgreSQL would then refuse updates and deletes. ${advice}`;
}
