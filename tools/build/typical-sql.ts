// What people do first with `blum sql`: queries on a topic of JSON records, on the command line and through the gateway. V8 compiles a function when it is
// first called, so the build runs this before it stores the compiled code.
import { setTimeout as delay } from "node:timers/promises";
import type { CompiledSql } from "@blumfeld/cli/load-sql.ts";
import { GatewayClient } from "@blumfeld/sql/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";

const writeOrders = (bootstrap: string): string => `
  CREATE TABLE written (id BIGINT, total DOUBLE, customer ROW<name STRING>) WITH (
    'connector' = 'kafka', 'topic' = 'orders', 'properties.bootstrap.servers' = '${bootstrap}', 'format' = 'json');
  INSERT INTO written VALUES (1, 12.5, ROW('a')), (2, 7.25, ROW('b'))`;
const filtering = "SELECT id, customer.name FROM orders WHERE id = 1 AND total > 10";
const grouping =
  "SELECT customer.name, COUNT(*) AS n, SUM(total) FROM orders GROUP BY customer.name ORDER BY n DESC LIMIT 10";

/** The user's profiles and variables must not decide which cluster the build talks to, so the commands get no environment. */
const quiet: CliIo = { ...processIo, out() {}, isTerminal: false, environment: {} };

export async function runTypicalSql({ runSql }: CompiledSql, bootstrap: string): Promise<void> {
  const run = async (args: readonly string[], io = quiet): Promise<void> => {
    const code = await runSql(["sql", ...args, "--bootstrap", bootstrap], io);
    if (code !== 0) throw new Error(`blum sql ${args.join(" ")} ended with the exit code ${code}`);
  };
  await run([writeOrders(bootstrap)]);
  await run([filtering, "--json"]);
  await run([`SELECT * FROM orders; ${grouping}`]);

  let stop = (): void => {};
  let onReady = (_line: string): void => {};
  const readyLine = new Promise<string>((resolve) => {
    onReady = resolve;
  });
  const served = run(["start", "--port", "0", "--json", "--log-level", "silent"], {
    ...quiet,
    out: onReady,
    onStopSignal(callback) {
      stop = () => callback("SIGTERM");
      return () => {};
    },
  });
  await Promise.all([served, readyLine.then(readFirstRow).finally(() => stop())]);
}

async function readFirstRow(readyLine: string): Promise<void> {
  const { url } = JSON.parse(readyLine) as { readonly url: string };
  const session = await GatewayClient.open({ url, fetch, sleep: delay });
  for await (const { rows } of session.run(filtering)) if (rows.length > 0) break;
  await session.close();
}
