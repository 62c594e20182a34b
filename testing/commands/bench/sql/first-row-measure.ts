// npm run check -- bench sql-first-row: how long a person waits for the first row of a query on a topic for which nobody has created a table.
import { setTimeout as delay } from "node:timers/promises";
import { GatewayClient } from "@blumfeld/sql/client";
import { startProgram } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { blum, startServiceProcess } from "../service-process.ts";

export const firstRowFigures: readonly Figure[] = [
  { name: "first row of a gateway's first query", unit: "ms", better: "lower", bound: 300 },
  { name: "first row of its next query, in a new session", unit: "ms", better: "lower", bound: 300 },
  { name: "first row of `blum sql`, with its start", unit: "ms", better: "lower", bound: 1000 },
];

/** Returns a value for each of `firstRowFigures`. The topic must have the events of nexmark. */
export async function measureFirstRow(bootstrap: string, topic: string): Promise<number[]> {
  const query = `SELECT bid.auction, bid.price FROM \`${topic}\` WHERE kind = 2`;
  await using gateway = await startServiceProcess("sql", bootstrap);
  const first = await firstRowOfGateway(gateway.url, query);
  const next = await firstRowOfGateway(gateway.url, `${query} AND bid.price > 1000`);
  return [first, next, await firstRowOfCommand(bootstrap, query)];
}

async function firstRowOfGateway(url: string, query: string): Promise<number> {
  const session = await GatewayClient.open({ url, fetch, sleep: delay });
  try {
    const startedMs = performance.now();
    for await (const { rows } of session.run(query)) if (rows.length > 0) return performance.now() - startedMs;
    throw new Error(`${query} has no rows`);
  } finally {
    await session.close();
  }
}

async function firstRowOfCommand(bootstrap: string, query: string): Promise<number> {
  const startedMs = performance.now();
  let waitedMs: number | undefined;
  const program = startProgram(process.execPath, [blum, "sql", "--bootstrap", bootstrap, "--json", query], {
    onLine() {
      if (waitedMs !== undefined) return;
      waitedMs = performance.now() - startedMs;
      program.signal("SIGTERM");
    },
  });
  await program.ended;
  if (waitedMs === undefined) throw new Error(`blum sql printed no row: ${program.errors()}`);
  return waitedMs;
}
