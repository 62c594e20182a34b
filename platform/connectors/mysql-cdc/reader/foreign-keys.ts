// Finds the tables whose rows a foreign key deletes or changes. InnoDB does that below the layer that writes the binlog,
// so no records tell of it. MySQL logs such rows since 9.6.
import type { ServerConnection } from "../protocol/connection.ts";
import type { TableName } from "../tables/definitions.ts";
import type { ServerFacts } from "./server-facts.ts";

const tablesShownMax = 5;
const query = `
SELECT DISTINCT CONSTRAINT_SCHEMA, TABLE_NAME FROM information_schema.REFERENTIAL_CONSTRAINTS
WHERE DELETE_RULE IN ('CASCADE', 'SET NULL') OR UPDATE_RULE IN ('CASCADE', 'SET NULL') ORDER BY 1, 2`;

export const cascadeStep =
  "Let programs change these rows themselves before the row that they refer to, or give copies of the tables the same foreign keys";

/** Says which of the connector's tables are affected. Null if none is. */
export async function cascadeProblem(
  connection: ServerConnection,
  { isMariadb, variables, version }: ServerFacts,
  isRead: (table: TableName) => boolean,
): Promise<string | null> {
  if (!isMariadb && version >= 90_600 && variables.get("innodb_native_foreign_keys") !== "ON") return null;
  const tables = (await connection.query(query))
    .map(([database, name]) => ({ database: database!, name: name! }))
    .filter(isRead);
  if (tables.length === 0) return null;
  const names = tables.slice(0, tablesShownMax).map(({ database, name }) => `${database}.${name}`);
  const more = tables.length > tablesShownMax ? ` and ${tables.length - tablesShownMax} more` : "";
  return `the binlog does not have the rows that a foreign key's CASCADE or SET NULL changes in ${names.join(", ")}${more}`;
}
