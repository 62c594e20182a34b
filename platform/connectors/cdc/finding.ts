// What `blum cdc check` reports about a database.
import type { TableId } from "./table.ts";

export interface DatabaseFinding {
  /** How serious the finding is. `problem`: the connector cannot run with this database, or would lose changes. */
  readonly level: "ok" | "warning" | "problem";
  /** What was checked, in one or two words. */
  readonly check: string;
  readonly text: string;
  /** What the user should do besides running the statements in `sql`. Null if there is nothing. */
  readonly nextStep: string | null;
  /** SQL statements with which the user can solve the problem. Empty if there are none. */
  readonly sql: readonly string[];
  /** Set if the finding is about tables whose records have no key. */
  readonly keyless?: readonly TableId[];
  /** The tables that a connector would read. A check lists them only for `publishes`. */
  readonly chosen?: readonly TableId[];
  /** Settings that the connector needs for this database. */
  readonly sourceOptions?: Readonly<Record<string, string>>;
}

export interface DatabaseCheckOptions {
  /** The tables that a connector is to read, as in `table.include.list`. Default: all. */
  readonly tables?: string;
  /**
   * Whether the caller is about to create the connector. The findings then list its tables, and PostgreSQL wants their
   * owner for a publication of its own.
   */
  readonly publishes?: boolean;
  /** With `publishes`: the settings of that connector, such as `publication.name`. */
  readonly source?: Readonly<Record<string, string>>;
}

/** Checks whether a database is ready for a connector. Changes nothing. Throws if the database cannot be reached. */
export type DatabaseCheck = (url: URL, options: DatabaseCheckOptions) => Promise<readonly DatabaseFinding[]>;

export const fine = (check: string, text: string): DatabaseFinding => ({
  level: "ok",
  check,
  text,
  nextStep: null,
  sql: [],
});

export const listing = (chosen: readonly TableId[]): DatabaseFinding => ({
  ...fine("tables", `${chosen.length} are chosen`),
  chosen: chosen.map(({ name, namespace }) => ({ namespace, name })),
});

export function lacking(
  level: "warning" | "problem",
  check: string,
  text: string,
  { nextStep = null, sql = [] }: { readonly nextStep?: string | null; readonly sql?: readonly string[] },
): DatabaseFinding {
  return { level, check, text, nextStep, sql };
}
