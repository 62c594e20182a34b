// Makes a random table for a column type, and the random statements that change it.
import { seededRandom } from "@blumfeld/core/base";
import type { Column } from "./columns.ts";

/** A table has the key `id`, the column `v` with the type under test, and the column `n`, which counts updates. */
export interface Table {
  readonly name: string;
  readonly column: Column;
  readonly key: readonly string[];
  /** Returns the statement that creates a table with the same columns. */
  definition(name: string): string;
  /** Creates the table and inserts each value, for the snapshot. */
  readonly creation: string;
  /** Inserts each value again, and then updates, moves and deletes random rows. */
  readonly changes: string;
  /** Removes the rows of `changes`. */
  readonly reset: string;
}

const firstChangedId = 100;
const statementCount = 8;

export function tableOf(column: Column, index: number, seed: number): Table {
  const random = seededRandom(Math.imul(seed, 1009) + index);
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)]!;
  const name = `t${index}`;
  const isKey = column.canBeKey && random.below(3) === 0;
  const isRequired = isKey || random.below(4) === 0;
  const constants = column.values.filter((value) => value.startsWith("'") && value.length < 100);
  const preset = constants.length > 0 && random.below(2) === 0 ? ` DEFAULT ${pick(constants)}` : "";
  const key = isKey ? ["id", "v"] : ["id"];
  const parts = ["n integer", "id integer NOT NULL"];
  parts.splice(random.below(3), 0, `v ${column.type} ${isRequired ? "NOT NULL" : "NULL"}${preset}`);
  const definition = (table: string): string => `CREATE TABLE ${table} (${parts.join(", ")}, PRIMARY KEY (${key}))`;
  const values = isRequired ? column.values : [...column.values, "NULL"];
  const insert = (firstId: number): string =>
    `INSERT INTO ${name} (id, v, n) VALUES ${values.map((value, at) => `(${firstId + at}, ${value}, 0)`).join(", ")}`;
  const hasOldRows = column.database === "PostgreSQL" && random.below(2) === 0;

  // The rows from 100 on only get updates of `n`, so each value reaches the end through the log. The others get all.
  const changed = (statement: number): string => {
    const id = firstChangedId + random.below(values.length);
    return pick([
      `UPDATE ${name} SET n = n + 1 WHERE id = ${id}`,
      `UPDATE ${name} SET v = ${pick(values)} WHERE id = ${id + 100}`,
      `UPDATE ${name} SET id = ${300 + statement} WHERE id = ${id + 100}`,
      `DELETE FROM ${name} WHERE id = ${id + 100}`,
    ]);
  };
  const changes = Array.from({ length: statementCount }, (_, statement) => changed(statement));
  const identity = hasOldRows ? [`ALTER TABLE ${name} REPLICA IDENTITY FULL`] : [];
  return {
    name,
    column,
    key,
    definition,
    creation: [definition(name), ...identity, insert(1)].join("; "),
    changes: [insert(firstChangedId), insert(firstChangedId + 100), ...changes].join("; "),
    reset: `DELETE FROM ${name} WHERE id >= ${firstChangedId}`,
  };
}
