// The process in which the states of jobs and the results of a query outgrow the heap, one after the other, beside a job
// with a small state. It prints how each job has fared.
import { SqlEngine } from "@blumfeld/sql";

const engine = new SqlEngine();
const runner = engine.openRunner();
for (const statement of [
  `CREATE TABLE fast (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000')`,
  `CREATE TABLE finite (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000', 'number-of-rows' = '60000')`,
  `CREATE TABLE timed (n BIGINT, t AS TIMESTAMP '2024-01-01 12:00:00.000', WATERMARK FOR t AS t)
    WITH ('connector' = 'datagen', 'rows-per-second' = '100000000')`,
  `CREATE TABLE slow (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '10000')`,
  "CREATE TABLE nowhere (n BIGINT, s STRING) WITH ('connector' = 'blackhole')",
  "INSERT INTO nowhere SELECT MOD(n, 1000), MAX(CAST(n AS STRING)) FROM slow GROUP BY MOD(n, 1000)",
])
  await runner.execute(statement);
const long = "UPPER(REPEAT('x', 2000) || CAST(n AS STRING))";
// Each short string keeps a long one alive, which no estimate shows.
const cut = "SUBSTRING(UPPER(REPEAT('x', 8000) || CAST(n AS STRING)), 7980)";
const day =
  "TABLE(HOP(TABLE timed, DESCRIPTOR(t), INTERVAL '1' DAY, INTERVAL '2' DAY)) GROUP BY n, window_start, window_end";
async function runToEnd(statement: string): Promise<void> {
  await runner.execute(statement);
  await Promise.allSettled([engine.jobs.all().at(-1)!.done]);
}
// This one fits, because its state is evicted to disk.
await runToEnd(`INSERT INTO nowhere SELECT n, MAX(${long}) FROM finite GROUP BY n`);
// No folder can be created below a file, so the following states have to stay in memory.
await runner.execute(`SET 'io.tmp.dirs' = '${process.execPath}/evicted'`);
for (const query of [
  `SELECT n, MAX(${long}) FROM ${day}`,
  "SELECT COUNT(DISTINCT n), '' FROM fast",
  `SELECT n, MAX(${cut}) FROM ${day}`,
])
  await runToEnd(`INSERT INTO nowhere ${query}`);
// These rows are so large that they fill the heap before UNNEST pauses.
await runToEnd(
  `SELECT n, UPPER(REPEAT(part, 50000)) FROM fast CROSS JOIN UNNEST(SPLIT(REPEAT('x,', 3000) || CAST(n AS STRING), ',')) AS parts(part)`,
);
const jobs = engine.jobs.all().map(({ status: { error, restarts, state } }) => ({ state, restarts, error }));
process.stdout.write(JSON.stringify(jobs));
await engine.close();
