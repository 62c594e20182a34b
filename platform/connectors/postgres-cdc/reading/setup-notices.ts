// Finds what keeps a topic from becoming equal to its table, in the way the database is set up, and says so in the
// task's status: tables and kinds of changes that the publication lacks, and data that the log never has.
import { ColumnRules, tableText } from "../../cdc/index.ts";
import { isFiltered, isOn, publicationOf } from "../base/settings.ts";
import { quoted, tableSql } from "../base/sql.ts";
import { ancestry, chooseTables, type TableOutline } from "../catalog/partitions.ts";
import { type Publication, readPublication } from "../catalog/publication.ts";
import { type Refusal, readRefusals, refusalText } from "../catalog/refusals.ts";
import { hasIdentitySql, keyJoinSql, keyNamesSql, namesOf, notBuiltInSql, outlineSql } from "../catalog/tables.ts";
import type { Running } from "./running.ts";

interface Outline extends TableOutline {
  readonly isUnlogged: boolean;
  readonly hasIdentity: boolean;
  readonly key: readonly string[];
  /** The generated columns that the publication does not send. */
  readonly generated: readonly string[];
}

interface TablesNotice {
  readonly text: string;
  readonly tables: readonly string[];
}

/** Renews these notices. Its queries wait for no lock on a table, except on one with a row filter. */
export async function noticeSetup(running: Running): Promise<void> {
  const { choice, config, notices, session } = running;
  const publication = await readPublication(session, publicationOf(config));
  if (publication === null) return;
  const unsent = publication.hasGenerated ? "a.attgenerated = 'v'" : "a.attgenerated <> ''";
  const generated = session.version >= 120_000 ? unsent : "false";
  const rows = await session.query<{ facts: string }>(
    `SELECT json_build_object(${outlineSql}, 'isUnlogged', c.relpersistence = 'u', 'hasIdentity', ${hasIdentitySql}, 'key', ${keyNamesSql}, 'generated', ARRAY(
       SELECT a.attname FROM pg_catalog.pg_attribute a WHERE a.attrelid = c.oid AND NOT a.attisdropped AND ${generated})) AS facts
     FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace ${keyJoinSql(session.version)}
     WHERE c.relkind IN ('r', 'p') AND ${notBuiltInSql} ORDER BY n.nspname, c.relname`,
  );
  const all = rows.map(({ facts }) => JSON.parse(facts) as Outline);
  const isViaRoot = isOn(config, "publish.via.partition.root");
  const chosen = chooseTables(all, { has: (table) => choice.has(table), isViaRoot, publication });
  const logged = chosen.filter(({ isUnlogged }) => !isUnlogged);
  const unlogged = chosen.filter(({ isUnlogged }) => isUnlogged);
  const refusals = await readRefusals(session, publication.name);
  const unwritable = chosen.filter(({ oid }) => publication.tables.has(oid) && refusals.has(oid));
  // A refusal may name a partition, which has no copy of its own.
  const refusing = unwritable.map(({ oid }) => refusals.get(oid)!);
  const setAbout = (subject: string, notice: TablesNotice | null): void =>
    notices.set(subject, notice?.text ?? null, notice?.tables);
  notices.set("writes", writesNotice(publication, refusing), unwritable.map(tableText));
  setAbout("unpublished", unpublishedNotice(running, publication, all, logged, refusals));
  notices.set("partitions", partitionsNotice(running, publication, all, chosen));
  notices.set("operations", operationsNotice(running, publication));
  setAbout("generated", generatedNotice(running, publication, logged));
  notices.set(
    "unlogged",
    unlogged.length === 0
      ? null
      : `The connector does not read the unlogged tables ${namesOf(unlogged)}. Run ALTER TABLE ${tableSql(unlogged[0]!)} SET LOGGED; or exclude them with table.exclude.list.`,
    unlogged.map(tableText),
  );
}

function writesNotice({ name }: Publication, refusing: readonly Refusal[]): string | null {
  if (refusing.length === 0) return null;
  return `PostgreSQL refuses updates and deletes of ${namesOf(refusing)} because of the publication ${name}. ${refusalText(refusing[0]!)}`;
}

function unpublishedNotice(
  { config }: Running,
  { name, tables }: Publication,
  all: readonly Outline[],
  chosen: readonly Outline[],
  refusals: ReadonlyMap<number, Refusal>,
): TablesNotice | null {
  // Without a list of tables and without a snapshot, the publication alone chooses the tables.
  const isNamed = ["table.include.list", "schema.include.list"].some((each) => (config[each] ?? "").trim() !== "");
  const isLeftToPublication = !isNamed && /^\s*(no_data|never)/i.test(config["snapshot.mode"] ?? "");
  const signalTable = all.filter((table) => tableText(table) === config["signal.data.collection"]?.trim());
  const ancestorsOf = ancestry(all);
  const isSent = (table: Outline): boolean => [table, ...ancestorsOf(table)].some(({ oid }) => tables.has(oid));
  // The connector adds a table to its own publication as soon as that does no harm, and says so in another notice.
  const isAwaited = (table: Outline): boolean => isFiltered(config) && (!table.hasIdentity || refusals.has(table.oid));
  const missing = [...new Set([...(isLeftToPublication ? [] : chosen), ...signalTable])].filter(
    (each) => !isSent(each) && !isAwaited(each),
  );
  if (missing.length === 0) return null;
  const [refusal] = missing.flatMap(({ oid }) => refusals.get(oid) ?? []);
  const caution =
    refusal === undefined
      ? ""
      : ` Publishing ${tableText(refusal)} now would make its updates fail. ${refusalText(refusal)}`;
  const harmless = missing.filter(({ oid }) => !refusals.has(oid)).map((table) => `ONLY ${tableSql(table)}`);
  const advice =
    harmless.length === 0 ? "You can" : `Run ALTER PUBLICATION ${quoted(name)} ADD TABLE ${harmless.join(", ")}; or`;
  const text = `The publication ${name} lacks ${namesOf(missing)}, so the connector gets no changes of them. ${advice} name only the other tables in table.include.list.${caution}`;
  return { text, tables: missing.map(tableText) };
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

function generatedNotice(
  { config, resyncs }: Running,
  publication: Publication,
  chosen: readonly Outline[],
): TablesNotice | null {
  // The automatic mode reads the values from the table, if the log has the row's key.
  const isRead = ({ generated, key }: Outline): boolean =>
    resyncs.isAutomatic && key.length > 0 && !key.some((name) => generated.includes(name));
  const rules = new ColumnRules(config);
  const columns = chosen
    .filter((table) => publication.tables.get(table.oid)?.columns === null && !isRead(table))
    .flatMap((table) =>
      table.generated
        .filter((name) => rules.includes(table, name))
        .map((name) => ({ namespace: tableText(table), name })),
    );
  if (columns.length === 0) return null;
  const text = `The log has no values of the generated columns ${namesOf(columns)}, so only the rows of snapshots have them. Exclude them with column.exclude.list. With blumfeld.resync.mode=auto, the connector reads them from a table that has a key of other columns.`;
  return { text, tables: [...new Set(columns.map(({ namespace }) => namespace))] };
}
