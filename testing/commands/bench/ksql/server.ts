// A ksqlDB server in a process of its own, with the default settings and nothing stored.
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type ServiceProcess, startServiceProcess } from "../service-process.ts";
import { declarations } from "./workload.ts";

export interface BenchServer extends ServiceProcess {
  /** Resolves with the entities. */
  run<Entity>(statements: string): Promise<Entity[]>;
  /** Resolves when the query that writes RESULTS has read at least this many records, with their number. */
  hasRead(count: number): Promise<number>;
}

let started = 0;

export async function startServer(bootstrap: string, folder: string): Promise<BenchServer> {
  const settings = [
    `ksql.service.id=bench${++started}_`,
    `ksql.streams.state.dir=${mkdtempSync(join(folder, "state-"))}`,
  ];
  const service = await startServiceProcess(
    "ksql",
    bootstrap,
    settings.flatMap((setting) => ["--set", setting]),
  );
  const run = async <Entity>(ksql: string) => {
    const body = JSON.stringify({ ksql, streamsProperties: { "auto.offset.reset": "earliest" } });
    const response = await fetch(`${service.url}/ksql`, {
      method: "POST",
      body,
      headers: { "content-type": "application/json" },
    });
    if (!response.ok) throw new Error(`ksqlDB refuses ${ksql}: ${await response.text()}`);
    return (await response.json()) as Entity[];
  };
  const hasRead = async (count: number) => {
    for (;;) {
      const [listed] = await run<{ queries: { id: string; state: string; processedCount: number }[] }>("SHOW QUERIES;");
      const query = listed!.queries.find(({ id }) => id.includes("RESULTS"))!;
      if (query.state === "ERROR") throw new Error(`the query ${query.id} has failed`);
      if (query.processedCount >= count) return query.processedCount;
      await setTimeout(500);
    }
  };
  await run(declarations).catch(async (error: unknown) => {
    await service[Symbol.asyncDispose]();
    throw error;
  });
  return Object.assign(service, { run, hasRead });
}
