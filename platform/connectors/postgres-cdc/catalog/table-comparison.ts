// Compares the catalog with the tables that the connector remembers: which have joined, left or changed. Does no I/O.
import type { Config } from "@blumfeld/connect";
import { assert, groupBy } from "@blumfeld/core/base";
import {
  type ColumnRules,
  choiceText,
  type KeyChoice,
  type KnownTable,
  type KnownTables,
  type Loss,
  staleRows,
  type TableChoice,
  type TableId,
  tableGone,
  tableReplaced,
  tableText,
} from "../../cdc/index.ts";
import { isFiltered, publicationOf } from "../base/settings.ts";
import { quoted, tableSql } from "../base/sql.ts";
import { ancestry } from "./partitions.ts";
import type { Publication } from "./publication.ts";
import { type Refusal, refusalText } from "./refusals.ts";
import { hasLoggedValues, lossesBetween } from "./shape-changes.ts";
import type { CatalogState, CatalogTable, TableShape } from "./shapes.ts";

/** The catalog and the publication as one check has read them. */
export interface CatalogView extends CatalogState {
  readonly byOid: ReadonlyMap<number, CatalogTable>;
  readonly publication: Publication | null;
  /** The tables that the settings choose. The log has the changes of those that are also published. */
  readonly chosen: readonly CatalogTable[];
  /** Why chosen tables that are not published would refuse writes, by their OIDs. */
  readonly refusals: ReadonlyMap<number, Refusal>;
}

export interface Comparing {
  readonly config: Config;
  readonly choice: TableChoice;
  readonly rules: ColumnRules;
  readonly keys: KeyChoice;
  readonly rowSettings: string;
  readonly ignoresTruncates: boolean;
  /** Whether the rows of all tables are read next. */
  readonly isSnapshot: boolean;
}

export interface Comparison {
  readonly known: KnownTables<TableShape>;
  readonly losses: Loss[];
  readonly joined: TableId[];
  /** The new tables whose rows are all in the log. */
  readonly createdOids: number[];
  /** The tables that have lost their key. */
  readonly keylessOids: number[];
}

export const idOf = ({ name, namespace }: TableId): TableId => ({ namespace, name });

export function compareTables(
  before: KnownTables<TableShape> | null,
  view: CatalogView,
  comparing: Comparing,
): Comparison {
  const { config, isSnapshot, rowSettings } = comparing;
  const present = shapesOf(view, comparing);
  const choice = choiceText(config, ["table", "schema"]);
  const oidMax = view.tables.reduce((max, { oid }) => Math.max(max, oid), 0);
  const tables = new Map<string, KnownTable<TableShape>>([...(before?.tables ?? []), ...present]);
  const known = { tables, facts: { choice, oidMax, rowSettings } };
  const found: Comparison = { known, losses: [], joined: [], createdOids: [], keylessOids: [] };
  // The first check has nothing to compare with.
  if (before === null) return found;
  for (const [name, { id, shape }] of before.tables) {
    if (shape === null || present.has(name)) continue;
    tables.set(name, { id, shape: null });
    found.losses.push(...lossOfLeaving(id, shape, view, comparing));
  }
  for (const [name, { id, shape }] of present) {
    const old = before.tables.get(name)?.shape;
    const table = catalogTable(view, shape.oid);
    const lossesSince = (former: TableShape): Loss[] =>
      lossesBetween(id, former, shape, {
        hasColumn: (wanted) => table.columns.some(({ number }) => number === wanted),
        wasAttached: (oid) => catalogTable(view, oid).wasAttached,
        wasTruncated: (oid) => catalogTable(view, oid).wasTruncated,
        ignoresTruncates: comparing.ignoresTruncates,
      });
    if (old) {
      if (old.key.length > 0 && shape.key.length === 0) found.keylessOids.push(table.oid);
      found.losses.push(...lossesSince(old));
      continue;
    }
    const isCreated =
      old === undefined && before.facts.choice === choice && isPublishedSinceCreation(table, view, before);
    // Partitions may have been attached to a new table, or truncated, before this check.
    if (isCreated && !isSnapshot) found.losses.push(...lossesSince({ ...shape, parts: [] }));
    if (isCreated && hasLoggedValues(table)) found.createdOids.push(table.oid);
    else if (!isSnapshot) found.joined.push(id);
  }
  return found;
}

/** Returns the shapes of the tables that are both chosen and published, by their names. */
function shapesOf(
  { chosen, publication, tables }: CatalogView,
  { keys, rules }: Comparing,
): Map<string, { id: TableId; shape: TableShape }> {
  const shapes = new Map<string, { id: TableId; shape: TableShape }>();
  if (publication === null) return shapes;
  const partitions = partitionsByAncestor(tables);
  for (const table of chosen) {
    const published = publication.tables.get(table.oid);
    if (published === undefined) continue;
    const { columnCount, file, oid, toast } = table;
    const key = keys.chosenFor(table) ?? table.key;
    const isSent = (name: string): boolean =>
      (published.columns?.includes(name) ?? true) && (key.includes(name) || rules.includes(table, name));
    const shape: TableShape = {
      oid,
      file,
      toast,
      columnCount,
      columns: table.columns.filter(({ name }) => isSent(name)),
      key,
      entry: [publication.name, table.entry, publication.xid],
      parts: partitions.get(oid)?.map(({ attached, leaf }) => [leaf.oid, leaf.file, attached] as const) ?? [],
    };
    shapes.set(tableText(table), { id: idOf(table), shape });
  }
  return shapes;
}

/**
 * Returns the loss of a table that was captured and no longer is: it was dropped, renamed or replaced, or has left
 * the publication. There is none if the settings no longer choose it.
 */
function lossOfLeaving(id: TableId, { oid }: TableShape, view: CatalogView, { choice, config }: Comparing): Loss[] {
  const { byOid, chosen, publication, refusals } = view;
  if (!choice.has(id)) return [];
  const name = tableText(id);
  const current = byOid.get(oid);
  if (current === undefined || tableText(current) !== name) {
    const hasSuccessor = chosen.some((table) => tableText(table) === name);
    if (hasSuccessor) return [{ ...tableReplaced(id), isBlocked: true }];
    return [tableGone(id, current === undefined ? "was dropped" : `was renamed to ${tableText(current)}`)];
  }
  const blocked = (text: string): Loss[] => [{ ...staleRows(id, "publication", text), isBlocked: true }];
  if (!current.isLogged)
    return blocked(`${name} is UNLOGGED, so its changes are not captured. Run ALTER TABLE ${tableSql(id)} SET LOGGED;`);
  const refusal = refusals.get(oid);
  if (refusal !== undefined)
    return blocked(
      `${name} has left the publication, in which PostgreSQL would refuse its updates and deletes, so its changes are not captured. ${refusalText(refusal)}`,
    );
  const nextStep = isFiltered(config)
    ? "The connector adds it again. If another connector has removed it, give each its own publication.name."
    : `Run ALTER PUBLICATION ${quoted(publicationOf(config))} ADD TABLE ONLY ${tableSql(id)};`;
  const text = `${name} has vanished from the publication ${publication?.name ?? publicationOf(config)}, so the connector has missed its changes since then. ${nextStep}`;
  return blocked(text);
}

function catalogTable({ byOid }: CatalogView, oid: number): CatalogTable {
  const table = byOid.get(oid);
  assert(table !== undefined, "a shape names a table that its catalog does not have");
  return table;
}

/**
 * Whether the table was created after the last check, has not been rewritten since, and is published because all tables
 * are.
 */
function isPublishedSinceCreation(
  { file, oid }: CatalogTable,
  { publication }: CatalogView,
  before: KnownTables,
): boolean {
  // A table's first file has the table's OID as its number. A partitioned table has no file.
  const hasFirstFile = file === oid || file === 0;
  return oid > Number(before.facts.oidMax) && hasFirstFile && publication?.isForAllTables === true;
}

/**
 * Returns the partitions with rows below each partitioned table, by that table's OID. `attached` lists the transactions
 * that have linked a partition to it, one for each level.
 */
function partitionsByAncestor(tables: readonly CatalogTable[]) {
  const ancestorsOf = ancestry(tables);
  const leaves = tables.filter(({ kind }) => kind !== "p");
  const links = leaves.flatMap((leaf) => {
    const lineage = [leaf, ...ancestorsOf(leaf)];
    const attachedXids = lineage.map(({ attachedXid }) => attachedXid);
    return lineage
      .slice(1)
      .map(({ oid }, level) => ({ ancestor: oid, leaf, attached: attachedXids.slice(0, level + 1).join() }));
  });
  return groupBy(links, ({ ancestor }) => ancestor);
}
