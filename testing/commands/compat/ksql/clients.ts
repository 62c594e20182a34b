// Installs the clients of other projects, and runs the programs that use them.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startKsql } from "@blumfeld/ksql";
import { passwordOf, startSecuredCluster } from "../../../support/service/secured-cluster.ts";
import { compatDir } from "../runner/cache.ts";
import { parseChecks } from "../runner/checks.ts";
import { npmProgram } from "../runner/npm.ts";
import { run } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";
import type { Checklist } from "./checklist.ts";

const folder = join(compatDir, "ksql");
const programMsMax = 300_000;

export interface ClientOptions {
  readonly url: string;
  readonly bootstrap: string;
  readonly registryUrl: string;
  readonly log: (line: string) => void;
}

export async function checkClients(
  list: Checklist,
  { bootstrap, log, registryUrl, url }: ClientOptions,
): Promise<void> {
  const python = await fetchPython();
  const js = await npmProgram("ksql", { "ksqldb-client": "1.0.5", ws: "8.23.4" });
  const cluster = await startSecuredCluster([]);
  try {
    const properties = cluster.serviceProperties();
    await using secured = await startKsql({ bootstrapServers: cluster.broker.bootstrap, port: 0, properties });
    const types: unknown = JSON.parse(readFileSync(join(folder, "all-types.json"), "utf8"));
    const login = { url: secured.url, user: "admin", password: passwordOf("admin") };
    const given = JSON.stringify({ url, bootstrap, registryUrl, types, login });
    for (const [name, command, file] of [
      ["ksqldb-client", process.execPath, "main.mjs"],
      ["ws", process.execPath, "web-socket.mjs"],
      ["ksqldb", python, join(folder, "with_ksqldb.py")],
      ["ksql-python-ng", python, join(folder, "with_ksql_ng.py")],
      ["confluent-kafka", python, join(folder, "with_serdes.py")],
    ] as const) {
      const env = { PYTHONDONTWRITEBYTECODE: "1", PYTHONPATH: join(compatDir, "librdkafka"), no_proxy: "127.0.0.1" };
      const result = await run(command, [file, given], { cwd: js, env, deadlineMs: programMsMax });
      log(`${name} (${result.seconds.toFixed(1)} s)\n${result.output}`);
      for (const check of parseChecks(result.output, result))
        list.checks.push({ ...check, name: `${name} ${check.name}` });
    }
  } finally {
    await cluster.close();
  }
}

const fetchPython = (): Promise<string> => pythonFor("ksql-venv", join(folder, "requirements.txt"));
