// A team's member deploys the shop to a secured cluster, takes orders, and sends a dead letter to its worker again.
// With BLUMFELD_SUBJECT=kafka, the broker is Apache Kafka, without logins.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PostgresRuns } from "@blumfeld/testing/commands/compat/cdc/postgres-runs.ts";
import { freePort, run, startService } from "@blumfeld/testing/commands/compat/runner/process.ts";
import { newFolder } from "@blumfeld/testing/commands/compat/standby/processes.ts";
import { startKafkaWithServices, startTeamCluster } from "@blumfeld/testing/support/service/shop-clusters.ts";
import { expect, onTestFinished, test } from "vitest";

const here = import.meta.dirname;
const patiently = { timeout: 90_000, interval: 500 };

test("each order is charged once", { timeout: 400_000 }, async () => {
  const postgres = await PostgresRuns.start();
  onTestFinished(() => postgres.close(), 60_000);
  await postgres.client.query("CREATE ROLE shop LOGIN REPLICATION PASSWORD 'secret'");
  await postgres.client.query("CREATE DATABASE shop OWNER shop");
  const database = await postgres.connect("shop", "secret", "shop");
  onTestFinished(() => database.end());
  const host = `127.0.0.1:${postgres.server.port}`;

  const variables = await (process.env.BLUMFELD_SUBJECT === "kafka"
    ? startKafkaWithServices()
    : startTeamCluster(host));
  const folder = newFolder();
  const file = (name: string): string => join(folder, name);
  writeFileSync(file("blum.yaml"), readFileSync(join(here, "blum.yaml"), "utf8").replace("127.0.0.1", host));
  copyFileSync(join(here, "revenue.ksql"), file("revenue.ksql"));
  const blum = async (...args: string[]): Promise<string> => {
    const { code, output } = await run(process.execPath, [join(here, "../../bin/blum"), ...args], {
      cwd: folder,
      env: variables,
    });
    expect(code, output).toBe(0);
    return output;
  };
  await blum("apply", ".");
  expect(await blum("plan", ".")).toContain("matches the file");

  const port = await freePort();
  const start = (program: string, more = {}) => {
    const env = {
      ...variables,
      BOOTSTRAP_SERVERS: variables.BLUM_BOOTSTRAP,
      DATABASE_URL: `postgresql://shop:secret@${host}/shop`,
      PORT: String(port),
      ...more,
    };
    const logFile = file(`${program}.log`);
    const service = startService(process.execPath, ["--import", "tsx", program], { cwd: here, env, logFile });
    onTestFinished(async ({ task }) => {
      await service.stop();
      if (task.result?.state === "fail") console.error(readFileSync(logFile, "utf8"));
    }, 60_000);
    return service;
  };
  const order = async (id: string, cents: number): Promise<number> => {
    const body = JSON.stringify({ id, customer: "c1", cents });
    return (await fetch(`http://127.0.0.1:${port}`, { method: "POST", body })).status;
  };
  const charged = async () =>
    (await database.query("SELECT * FROM charges ORDER BY 1")).rows.map((row) => row.order_id);
  start("checkout.ts");
  const billing = start("billing.ts");
  await expect.poll(() => order("a", 1200), patiently).toBe(201);
  expect(await order("a", 1200)).toBe(201);
  expect(await order("b", 250_000)).toBe(201);
  expect(await order("c", 34)).toBe(201);
  expect(await order("d", -1)).toBe(400);
  await expect.poll(charged, patiently).toEqual(["a", "c"]);

  await billing.stop();
  start("billing.ts", { CENTS_MAX: "500000" });
  await blum("topic", "replay", "shop-billing-dead");
  await expect.poll(charged, patiently).toEqual(["a", "b", "c"]);
  await expect.poll(() => blum("consume", "SHOP_REVENUE", "-e"), patiently).toContain("251234");

  // A changed query applies to the orders that were charged before, too.
  const query = readFileSync(file("revenue.ksql"), "utf8");
  writeFileSync(file("revenue.ksql"), query.replace("GROUP BY", "WHERE cents > 1000 GROUP BY"));
  expect(await blum("apply", ".")).toContain("recompute from the retained input");
  const lastRevenue = async () => (await blum("consume", "SHOP_REVENUE", "-e")).trim().split("\n").at(-1);
  await expect.poll(lastRevenue, patiently).toBe('{"CENTS":251200}');
  expect(await blum("plan", ".")).toBe("the cluster matches the file\n");
});
