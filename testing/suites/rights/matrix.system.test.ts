// The matrix of rights: every route and operation of every service, for each kind of user and each kind of login, directly
// and through the console. The routes come from the running services, so a route without a row fails the test.
// With BLUMFELD_SUBJECT=kafka and `-t "by (password|certificate)"`, the cluster is Apache Kafka.

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { passwordOf } from "../../support/service/secured-cluster.ts";
import { secrets, who } from "./actors.ts";
import { runBroadGrants } from "./broad-grants.ts";
import { catalogTable } from "./rows/catalog.ts";
import { connectTable } from "./rows/connect.ts";
import { consoleTable } from "./rows/console.ts";
import { ksqlTable } from "./rows/ksql.ts";
import { mqttTable } from "./rows/mqtt.ts";
import { registryTable } from "./rows/registry.ts";
import { restTable } from "./rows/rest.ts";
import { sqlTable } from "./rows/sql.ts";
import { runTable, type Table } from "./table.ts";
import { type ServiceName, startWorld, type World } from "./world.ts";

const tables: Record<ServiceName, (world: World) => Promise<Table>> = {
  registry: registryTable,
  catalog: catalogTable,
  connect: connectTable,
  rest: restTable,
  mqtt: mqttTable,
  sql: sqlTable,
  ksql: ksqlTable,
  // It has only the routes that every service has. The ACLs of its topic decide who sees and steers it.
  balancer: async () => ({ values: {}, rows: {} }),
  console: consoleTable,
};

let totalCells = 0;
afterAll(() => void process.stdout.write(`the matrix of permissions has ${totalCells} cells\n`));

const logins = ["password", "bearer token", "certificate"] as const;

describe.each(logins)("by %s", (login) => {
  let world: World;
  beforeAll(async () => {
    world = await startWorld(login);
    expect(Object.keys(world.services)).toEqual(Object.keys(tables));
  });
  afterAll(() => world?.close());

  test.for(Object.keys(tables) as ServiceName[])("%s", async (service) => {
    const { cellCount, wrong } = await runTable(world, service, await tables[service](world));
    totalCells += cellCount;
    expect.assert(wrong.length === 0, wrong.join("\n"));
  });

  test("grants on * and the default user do not reach the services' topics", async () => {
    const { cellCount, wrong } = await runBroadGrants(world);
    totalCells += cellCount;
    expect.assert(wrong.length === 0, wrong.join("\n"));
  });

  const passwords = [secrets.password.text, secrets.stored.text, ...["service", ...who.users].map(passwordOf)];
  const linesWith = (markers: readonly string[], lines: readonly string[]): string[] =>
    lines.filter((line) => markers.some((marker) => line.includes(marker))).map((line) => line.slice(0, 500));

  // The log of a service's process is for whoever runs its machine, so it may quote a record that has failed.
  test("the services' logs have no password, secret or file", () => {
    expect(world.logLines.length).toBeGreaterThan(100);
    expect(linesWith([...passwords, secrets.file.text], world.logLines)).toEqual([]);
  });

  // Apache Kafka has no audit log.
  if (process.env.BLUMFELD_SUBJECT === "kafka") return;
  test("the audit log has none of these, and no record", async () => {
    const body = { value: secrets.stored.text };
    await world.must("owner", "connect", "PUT /secrets/the-last-change", body);
    const lines: string[] = [];
    await world.cluster.audited({ event: "change", resource: "the-last-change" }, (line) => lines.push(line));
    expect(lines.length).toBeGreaterThan(100);
    expect(linesWith([...passwords, secrets.file.text, secrets.record.text], lines)).toEqual([]);
  });
});
