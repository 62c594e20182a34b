// Finds what keeps a topic from becoming equal to its table, in the way the database is set up, and says so in the
// task's status: tables and kinds of changes that the publication lacks, and data that the log never has.
import { ColumnRules, tableText } from "../../cdc/index.ts";
import { isFiltered, isOn, publicationOf } from "../base/settings.ts";
import { quoted, tableSql } from "../base/sql.ts";
import { ancestry, chooseTables, type TableOutline } from "../catalog/partitions.ts";
import { type Publication, readPublication } from "../catalog/publication.ts";
import { hasIdentitySql, namesOf, notBuiltInSql, outlineSql } from "../catalog/tables.ts";
import type { Running } from "./running.ts";

interface Outline extends TableOutline {
  readonly isUnlogged: boolean;
  readonly hasIdentity: boolean;
  readonly generated: readonly string[];
}

/** Renews these notices. Its queries wait for no lock on a table, except on one with a row filter. */
export async function noticeSetup(running: Running): Promise<void> {
  const { choice, config, notices, session } = running;
  const publication = await readPublication(session, publicationOf(config));
  if (publication === null) return;
  const generated = session.version >= 120_000 ? "a.attgenerated <> ''" : "false";
  const rows = await session.query<{ facts: string }>(
    `SELECT json_build_object(${outlineSql}, 'isUnlogged', c.relpersistence = 'u', 'hasIdentity', ${hasIdentitySql}, 'generated', ARRAY(
       SELECT a.attname FROM pg_catalog.pg_attribute a WHERE a.attrelid = c.oid AND NOT a.attisdropped AND ${generated})) AS facts
     FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
     WHERE c.relkind IN ('r', 'p') AND ${notBuiltInSql} ORDER BY n.nspname, c.relname`,
  );
  const all = rows.map(({ facts }) => JSON.parse(facts) as Outline);
  const isViaRoot = isOn(config, "publish.via.partition.root");
  const chosen = chooseTables(all, { has: (table) => choice.has(table), isViaRoot, publication });
  const logged = chosen.filter(({ isUnlogged }) => !isUnlogged);
  const unlogged = chosen.filter(({ isUnlogged }) => isUnlogged);
  notices.set("unpublished", unpublishedNotice(running, publication, all, logged));
  notices.set("partitions", partitionsNotice(running, publication, all, chosen));
  notices.set("operations", operationsNotice(running, publication));
  notices.set("generated", generatedNotice(running, publication, logged));
  notices.set(
    "unlogged",
    unlogged.length === 0
      ? null
      : `The connector does not read the unlogged tables ${namesOf(unlogged)}. Run ALTER TABLE ${tableSql(unlogged[0]!)} SET LOGGED; or exclude them with table.exclude.list.`,
  );
}

function unpublishedNotice(
  { config }: Running,
  { name, tables }: Publication,
  all: readonly Outline[],
  chosen: readonly Outline[],
): string | null {
  // Without a list of tables and without a snapshot, the publication alone chooses the tables.
  const isNamed = ["table.include.list", "schema.include.list"].some((each) => (config[each] ?? "").trim() !== "");
  const isLeftToPublication = !isNamed && /^\s*(no_data|never)/i.test(config["snapshot.mode"] ?? "");
  const signalTable = all.filter((table) => tableText(table) === config["signal.data.collection"]?.trim());
  const ancestorsOf = ancestry(all);
  const isSent = (table: Outline): boolean => [table, ...ancestorsOf(table)].some(({ oid }) => tables.has(oid));
  // The connector adds a table to its own publication as soon as that does no harm, and says so in another notice.
  const isAwaited = (table: Outline): boolean => isFiltered(config) && !table.hasIdentity;
  const missing = [...new Set([...(isLeftToPublication ? [] : chosen), ...signalTable])].filter(
    (each) => !isSent(each) && !isAwaited(each),
  );
  if (missing.length === 0) return null;
  return `The publication ${name} lacks ${namesOf(missing)}, so the connector gets no changes of them. Run ALTER PUBLICATION ${quoted(name)} ADD TABLE ${tableSql(missing[0]!)}; or name only the other tables in table.include.list.`;
}

/** The settings choose a partitioned table and the log names its partitions, or the other way round. */
function partitionsNotice(
  { choice }: Running,
  { name, tables }: Publication,
  all: readonly Outline[],
  chosen: readonly Outline[],
): string | null {
  const ancestorsOf = ancestry(all);
  for (const table of chosen) {
    const root = ancestorsOf(table).find(({ oid }) => tables.has(oid));
    if (root !== undefined && !tables.has(table.oid))
      return `The publication ${name} sends the changes of the partition ${tableText(table)} as those of ${tableText(root)}, which the connector does not read. Add it to table.include.list.`;
  }
  const isChosen = new Set(chosen);
  const withPartitions = new Set(all.flatMap(ancestorsOf));
  const readInParts = new Set(chosen.flatMap(ancestorsOf));
  const unread = [...withPartitions].filter(
    (table) =>
      choice.has(table) &&
      !readInParts.has(table) &&
      ![table, ...ancestorsOf(table)].some((each) => isChosen.has(each)),
  );
  if (unread.length === 0) return null;
  return `The connector does not read the partitioned tables ${namesOf(unread)}, because the publication ${name} does not send changes under their names. Add their partitions to table.include.list, or publish the tables with ALTER PUBLICATION ${quoted(name)} SET (publish_via_partition_root = true);`;
}

function operationsNotice({ config }: Running, { name, publishes }: Publication): string | null {
  const letters = { insert: "c", update: "u", delete: "d", truncate: "t" } as const;
  const skipped = (config["skipped.operations"] ?? "t").split(",").map((each) => each.trim());
  const kinds = Object.keys(letters) as (keyof typeof letters)[];
  const missing = kinds.filter((kind) => !publishes[kind] && !skipped.includes(letters[kind]));
  if (missing.length === 0) return null;
  const intended = kinds.filter((kind) => !publishes[kind]).map((kind) => letters[kind]);
  return `The publication ${name} does not send ${missing.join(", ")}, so the topics miss these changes. Run ALTER PUBLICATION ${quoted(name)} SET (publish = '${kinds.join(", ")}'); and read the tables again with blum resync, or set skipped.operations=${intended.join(",")} if this is intended.`;
}

function generatedNotice({ config }: Running, publication: Publication, chosen: readonly Outline[]): string | null {
  if (publication.hasGenerated) return null;
  const rules = new ColumnRules(config);
  const columns = chosen
    .filter(({ oid }) => publication.tables.get(oid)?.columns === null)
    .flatMap((table) =>
      table.generated
        .filter((name) => rules.includes(table, name))
        .map((name) => ({ namespace: tableText(table), name })),
    );
  if (columns.length === 0) return null;
  return `The log has no values of the generated columns ${namesOf(columns)}, so only the rows of snapshots have them. Exclude them with column.exclude.list.`;
}
