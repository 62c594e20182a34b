// Says before a connector is created what its publication would do to the application's writes. Does no I/O.
import { type DatabaseFinding, fine, lacking } from "../cdc/finding.ts";
import { tableText } from "../cdc/index.ts";
import { quoted, tableSql } from "./base/sql.ts";
import { type Refusal, refusalText } from "./catalog/refusals.ts";
import { namesOf, type TableFacts } from "./catalog/tables.ts";
import type { GuardMode } from "./guard/withdrawal.ts";

/** The tables that refuse writes as they are now. */
export function refusalFindings(refusals: readonly Refusal[]): DatabaseFinding[] {
  // A partition is listed for itself and for its table.
  const distinct = [...new Map(refusals.map((each) => [tableText(each), each])).values()];
  const needsFull = ({ ifFull, reason }: Refusal): boolean => reason === "identity" && !ifFull;
  const keyless = distinct.filter(needsFull);
  const refused = "updates and deletes would be refused for";
  const others = distinct
    .filter((each) => !needsFull(each))
    .map((each) => lacking("problem", "keys", `${refused} ${tableText(each)}`, { nextStep: refusalText(each) }));
  if (keyless.length === 0) return others;
  const finding = lacking(
    "problem",
    "keys",
    `${refused} ${namesOf(keyless)}, which have no primary key that the log can use`,
    {
      sql: keyless.map((table) => `ALTER TABLE ${tableSql(table)} REPLICA IDENTITY FULL;`),
      nextStep: "A primary key is better still: it also becomes the records' key",
    },
  );
  return [finding, ...others];
}

/** The migrations after which writes fail, and for how long. `mode`: what the user's rights allow. */
export function migrationFindings(mode: GuardMode, version: number, tables: readonly TableFacts[]): DatabaseFinding[] {
  if (mode === "trigger") {
    const byIndex = tables.filter(({ identity }) => identity === "i");
    if (byIndex.length === 0) return [fine("migrations", "an event trigger keeps the published tables writable")];
    const text = `updates and deletes of ${namesOf(byIndex)} fail while DROP INDEX CONCURRENTLY drops the index of the replica identity`;
    return [lacking("warning", "migrations", text, { nextStep: "Set another REPLICA IDENTITY before you drop it" })];
  }
  const causes = [
    "drops its primary key or identity index",
    "makes the key deferrable",
    "sets REPLICA IDENTITY NOTHING",
    ...(version >= 180_000 ? ["combines REPLICA IDENTITY FULL with an unpublished generated column"] : []),
    "or adds a partition without an identity",
  ];
  const duration =
    mode === "poll"
      ? "in the rest of that transaction and for about a second after it, or until the connector runs again"
      : "until the table has an identity again or an administrator takes it out of the publication";
  const text = `updates and deletes of a table fail after a migration that ${causes.join(", ")}: ${duration}. SET UNLOGGED fails for a published table${version >= 180_000 ? ", and SET EXPRESSION for its virtual columns" : ""}`;
  const exception = version >= 180_000 ? ", unless the table has an unpublished generated column" : "";
  const nextStep = `Set REPLICA IDENTITY FULL before you drop a key${exception}. None of this happens if the connector makes its own publication as a user who may create event triggers`;
  return [lacking("warning", "migrations", text, { nextStep })];
}

/**
 * The list for a suggested publication, without the tables that would then refuse writes. Without ONLY, a table would
 * bring along those that inherit from it.
 */
export function publishableSql(tables: readonly TableFacts[], refusing: readonly Refusal[]): string {
  const roots = new Set(refusing.map(({ root }) => root));
  return tables
    .filter(({ oid }) => !roots.has(oid))
    .map((table) => `ONLY ${tableSql(table)}`)
    .join(", ");
}

/** For a publication that an administrator has made. `isNamed`: whether the user has asked for the tables it lacks. */
export function readyFindings(
  name: string,
  unpublished: readonly TableFacts[],
  isNamed: boolean,
  refusing: readonly Refusal[] = [],
): DatabaseFinding[] {
  const ready = {
    ...fine("publication", `${name} is used as it is`),
    sourceOptions: { "publication.autocreate.mode": "disabled" },
  };
  if (unpublished.length === 0) return [ready];
  const text = `${name} lacks ${namesOf(unpublished)}, which cannot be copied`;
  const list = publishableSql(unpublished, refusing);
  const obstacles = refusing.map((each) => `${refusalText(each)} Until then, publishing it makes its updates fail. `);
  const finding = lacking(isNamed ? "problem" : "warning", "publication", text, {
    sql: list === "" ? [] : [`ALTER PUBLICATION ${quoted(name)} ADD TABLE ${list};`],
    nextStep: `${obstacles.join("")}If you need them, let the publication's owner add them, and run this again`,
  });
  const patterns = unpublished.map((table) => tableText(table).replaceAll(/\W/gu, "\\$&"));
  // The group's name tells the next run of `blum lake add` that this list is not the user's.
  return [ready, { ...finding, sourceOptions: { "table.exclude.list": `(?<unpublished>${patterns.join("|")})` } }];
}
