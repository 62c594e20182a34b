// Finds the tables whose rows a foreign key deletes or changes. InnoDB does that below the layer that writes the binlog,
// so no records tell of it. MySQL logs such rows since 9.6.
import { someOf } from "@blumfeld/core/base";
import { type ReaderRun, type TableChoice, tableText } from "../../cdc/index.ts";
import type { StatementEffect } from "../ddl/statements.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableName } from "../tables/definitions.ts";
import { deniedNumbers } from "./problems.ts";
import { idOf } from "./schema-store.ts";
import type { ServerFacts } from "./server-facts.ts";
import { isMissing } from "./snapshot-schema.ts";
import { quoteTable } from "./sql-text.ts";
import type { TableWatch } from "./table-watch.ts";

type Server = Pick<ServerConnection, "query">;

const tablesShownMax = 5;
/** REFERENTIAL_CONSTRAINTS has the rules too, but MariaDB hides its rows from a user who may only read. */
const referringQuery = `
SELECT DISTINCT BINARY TABLE_SCHEMA, BINARY TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE
WHERE REFERENCED_TABLE_NAME IS NOT NULL`;

export const cascadeStep =
  "Let programs change these rows themselves before the row that they refer to, or give copies of the tables the same foreign keys";

const logsCascades = ({ isMariadb, variables, version }: ServerFacts): boolean =>
  !isMariadb && version >= 90_600 && variables.get("innodb_native_foreign_keys") !== "ON";

const namesCascade = (ddl: string): boolean =>
  /\bON\s+(DELETE|UPDATE)\s+(CASCADE|SET\s+NULL)\b/i.test(ddl.replace(/`[^`]*`|'(\\.|[^'\\])*'/gs, " "));

/** Null if the table is gone, or if the user may not see its definition. */
async function hasCascade(server: Server, table: TableName): Promise<boolean | null> {
  try {
    return namesCascade((await server.query(`SHOW CREATE TABLE ${quoteTable(table)}`))[0]![1]!);
  } catch (error) {
    if (isMissing(error) || (error instanceof ServerError && deniedNumbers.has(error.number))) return null;
    throw error;
  }
}

/** The names of the chosen tables that are affected. */
export async function findCascading(
  server: Server,
  facts: ServerFacts,
  choice: Pick<TableChoice, "has">,
): Promise<string[]> {
  if (logsCascades(facts)) return [];
  const names: string[] = [];
  for (const [database, name] of await server.query(referringQuery)) {
    const table = { database: database!, name: name! };
    if (choice.has(idOf(table)) && (await hasCascade(server, table))) names.push(tableText(idOf(table)));
  }
  return names;
}

/** Null if no table is affected. */
export function cascadeProblem(names: readonly string[]): string | null {
  if (names.length === 0) return null;
  return `the binlog does not have the rows that a foreign key's CASCADE or SET NULL changes in ${someOf(names.toSorted(), tablesShownMax)}`;
}

export interface CascadeWatchOptions {
  readonly server: Server;
  readonly facts: ServerFacts;
  readonly choice: Pick<TableChoice, "has">;
  readonly watch: Pick<TableWatch, "onCascades">;
  readonly notices: Pick<ReaderRun["notices"], "set">;
}

/** Keeps the warning about such tables up to date through migrations. */
export class CascadeWatch {
  readonly #options: CascadeWatchOptions;
  #names = new Set<string>();

  constructor(options: CascadeWatchOptions) {
    this.#options = options;
  }

  async begin(connection: Server): Promise<void> {
    this.#names = new Set(await findCascading(connection, this.#options.facts, this.#options.choice));
    await this.#report([]);
  }

  async onStatement(effects: readonly StatementEffect[]): Promise<void> {
    const { choice, facts, server } = this.#options;
    if (logsCascades(facts)) return;
    for (const { changes, ddl } of effects.filter((effect) => effect.kind === "schema"))
      for (const change of changes) {
        const previous = change.type === "ALTER" ? change.previous : null;
        // The server shows the present, in which a later migration may have removed this statement's key.
        const isAdded = namesCascade(ddl);
        for (const table of previous === null ? [change.table] : [previous, change.table]) {
          const name = tableText(idOf(table));
          const mayDiffer = isAdded || previous !== null || this.#names.has(name);
          if (!mayDiffer || !choice.has(idOf(table))) continue;
          if ((await hasCascade(server, table)) ?? isAdded) this.#names.add(name);
          else this.#names.delete(name);
          await this.#report(isAdded ? [name] : []);
        }
      }
  }

  #report(passing: readonly string[]): Promise<void> {
    const names = [...this.#names];
    const problem = cascadeProblem(names);
    this.#options.notices.set("foreign keys", problem && `${problem}. ${cascadeStep}`, names);
    return this.#options.watch.onCascades(names, passing);
  }
}
