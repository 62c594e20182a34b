// Tests the folder in which a gateway stores its jobs.
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startService } from "@blumfeld/service";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test } from "vitest";
import { listJobs } from "./gateway-client.ts";
import { GatewayClient, sqlServiceOf } from "./index.ts";

test("only its owner reads a job, and a second gateway continues it only when the first has ended", async () => {
  const broker = await startSubject({});
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-stored-jobs-"));
  onTestFinished(async () => {
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const start = () =>
    startService(sqlServiceOf([]), {
      bootstrapServers: broker.bootstrap,
      port: 0,
      properties: { "state.dir": folder },
    });
  await using first = await start();
  const client = await GatewayClient.open({ url: first.url, fetch });
  for (const statement of [
    "CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')",
    "CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole')",
    "INSERT INTO nowhere SELECT * FROM numbers",
  ])
    for await (const _ of client.run(statement));
  const [job] = await listJobs({ url: first.url, fetch });
  expect(readdirSync(folder).sort()).toEqual([".expected.json", ".gateway.json", ".lock", job!.jid]);
  if (process.platform !== "win32") expect(statSync(join(folder, job!.jid)).mode & 0o077).toBe(0);

  const starting = start();
  // A gateway that did not wait would be ready long before the first has answered these requests.
  let isReady = false;
  starting.then(
    () => (isReady = true),
    () => {},
  );
  for (let i = 0; i < 100; i++) await listJobs({ url: first.url, fetch });
  expect(isReady).toBe(false);
  await first.close();
  await using second = await starting;
  expect(await listJobs({ url: second.url, fetch })).toMatchObject([{ jid: job!.jid, state: "RUNNING" }]);
});
