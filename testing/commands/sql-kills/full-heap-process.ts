// The process in which the states of three jobs and the results of a query outgrow the heap, one after the other, beside
// a job with a small state. It prints how each job has fared.
import { SqlEngine } from "@blumfeld/sql";

const engine = new SqlEngine();
const runner = engine.openRunner();
for (const statement of [
  `CREATE TABLE fast (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000')`,
  `CREATE TABLE slow (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '10000')`,
  "CREATE TABLE nowhere (n BIGINT, s STRING) WITH ('connector' = 'blackhole')",
  "INSERT INTO nowhere SELECT MOD(n, 1000), MAX(CAST(n AS STRING)) FROM slow GROUP BY MOD(n, 1000)",
])
  await runner.execute(statement);
for (const query of [
  "SELECT n, MAX(UPPER(REPEAT('x', 2000) || CAST(n AS STRING))) FROM fast GROUP BY n",
  "SELECT COUNT(DISTINCT n), '' FROM fast",
  // Each short string keeps a long one alive, which no estimate shows.
  "SELECT n, MAX(SUBSTRING(UPPER(REPEAT('x', 8000) || CAST(n AS STRING)), 7980)) FROM fast GROUP BY n",
]) {
  await runner.execute(`INSERT INTO nowhere ${query}`);
  await Promise.allSettled([engine.jobs.all().at(-1)!.done]);
}
// The rows come in large batches. Otherwise the query would wait for its reader before its results fill the heap.
await runner.execute(
  "CREATE TABLE small (n INT) WITH ('connector' = 'datagen', 'number-of-rows' = '3000', 'rows-per-second' = '100000000')",
);
await runner.execute("SET 'execution.runtime-mode' = 'batch'");
await runner.execute("SELECT * FROM small a CROSS JOIN small b");
await Promise.allSettled([engine.jobs.all().at(-1)!.done]);
const jobs = engine.jobs.all().map(({ status: { error, restarts, state } }) => ({ state, restarts, error }));
process.stdout.write(JSON.stringify(jobs));
await engine.close();
