// Runs one random ksqlDB query over random records, and compares its result with what SQLite computes.
import { seededRandom } from "@blumfeld/core/base";
import { Choices } from "../compat/sql/random/choices.ts";
import { type Query, randomQuery } from "./queries.ts";
import { type Delivery, RunningQuery, scriptOf } from "./running-query.ts";
import { closingRecords, type InputRecord, randomRecords } from "./sources.ts";
import { SqliteResult } from "./sqlite-result.ts";

/** Records that are processed together. The results are compared after each batch. */
interface Batch {
  readonly restartsBefore: boolean;
  readonly records: readonly InputRecord[];
}

interface Case {
  readonly query: Query;
  readonly delivery: Delivery;
  readonly batches: readonly Batch[];
}

function caseOf(seed: number): Case {
  const choice = new Choices(seededRandom(seed));
  const query = randomQuery(choice);
  const { sources, waits } = query.relation;
  const records = [...randomRecords(choice, sources), ...(waits ? closingRecords(sources) : [])];
  // A delay changes which rows of a table a stream's record meets, but not what tables give at rest.
  const mayDelay = sources[0]!.kind === "TABLE";
  const delivery = choice.of<Delivery>(["one by one", "one by one", "cached", mayDelay ? "delayed" : "cached"]);
  const batches: Batch[] = [];
  while (records.length > 0)
    batches.push({ restartsBefore: choice.is(4), records: records.splice(0, 1 + choice.below(20)) });
  return { query, delivery, batches };
}

/** The small addend keeps a number that ends with an exact half from being rounded by its last bit. */
const rounded = (_: string, cell: unknown): unknown =>
  typeof cell === "number" ? Math.round(cell * 1e4 + 0.001) / 1e4 : cell;

const rowText = (row: readonly unknown[]): string => JSON.stringify(row, rounded);
const rowsText = (rows: readonly unknown[][]): string => rows.map(rowText).sort().join(" ");

/** Null if the results are equal. */
function differenceOf({ keyCount }: Query, running: RunningQuery, sqlite: SqliteResult): string | null {
  // A group stays when it loses its last row. Whether a group has ever been written depends on the cache.
  const empty = sqlite.emptyGroup();
  const rows = running.rows().filter((row) => empty === undefined || rowText(row.slice(keyCount)) !== rowText(empty));
  const actual = rowsText(rows);
  const expected = rowsText(sqlite.rows());
  return actual === expected ? null : `ksqlDB gives ${actual}\nSQLite gives ${expected}`;
}

function batchText({ records, restartsBefore }: Batch): string {
  const lines = records.map(
    ({ key, source, time, value }) => `  ${source.name} at ${time}: ${JSON.stringify(key)} ${JSON.stringify(value)}`,
  );
  return [restartsBefore ? "a restart, and then" : "then", ...lines].join("\n");
}

/** Each seed is a case of its own. A failure shows the statements, the records so far, and both results. */
export async function runKsqlSeed(seed: number): Promise<{ failure: string | null }> {
  const { batches, delivery, query } = caseOf(seed);
  const given: Batch[] = [];
  const failed = (reason: string) => {
    const head = `seed ${seed}, records ${delivery}`;
    return { failure: [head, scriptOf(query), ...given.map(batchText), reason].join("\n") };
  };
  try {
    using sqlite = new SqliteResult(query);
    await using running = new RunningQuery(query, delivery);
    await running.start();
    for (const batch of batches) {
      given.push(batch);
      if (batch.restartsBefore) await running.restart();
      await running.add(batch.records);
      sqlite.add(batch.records);
      // No rule says how soon a record without a partner is sent after its window has closed.
      if (query.relation.waits && batch !== batches.at(-1)) continue;
      const difference = differenceOf(query, running, sqlite);
      if (difference !== null) return failed(difference);
    }
    return { failure: null };
  } catch (error) {
    return failed(`the run failed: ${(error as Error).stack}`);
  }
}
