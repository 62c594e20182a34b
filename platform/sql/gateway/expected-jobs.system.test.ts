// Tests which jobs a gateway still reports as steps of pipelines after its restart.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freshnessPath, type StepReport } from "@blumfeld/core/freshness";
import { startService } from "@blumfeld/service";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test } from "vitest";
import { cancelJob, listJobs } from "./gateway-client.ts";
import { GatewayClient, sqlServiceOf } from "./index.ts";

test.each([
  ["false", "lost stalled"],
  ["true", "lost runs"],
])(
  "with failover %s, a job that does not run is reported until it is replaced or cancelled",
  async (hasFailover, ofLost) => {
    const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-expected-jobs-"));
    const start = () =>
      startService(sqlServiceOf([]), {
        bootstrapServers: broker.bootstrap,
        port: 0,
        properties: { "state.dir": folder, "sql-gateway.failover.enable": hasFailover },
      });
    let gateway = await start();
    onTestFinished(async () => {
      await gateway.close();
      await broker.close();
      rmSync(folder, { recursive: true, force: true });
    });
    const address = () => ({ url: gateway.url, fetch });
    const run = async (...statements: string[]): Promise<void> => {
      const client = await GatewayClient.open(address());
      for (const statement of statements) for await (const _ of client.run(statement));
    };
    const insert = async (name: string): Promise<string> => {
      await run(
        `SET 'pipeline.name' = '${name}'`,
        "CREATE TEMPORARY TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')",
        `CREATE TEMPORARY TABLE ${name} (n INT) WITH ('connector' = 'blackhole')`,
        `INSERT INTO ${name} SELECT * FROM numbers`,
      );
      return (await listJobs(address())).find((job) => job.name === name)!.jid;
    };
    const stepsAfterRestart = async (meanwhile = (): void => {}): Promise<string[]> => {
      await gateway.close();
      meanwhile();
      gateway = await start();
      const { steps } = (await (await fetch(gateway.url + freshnessPath)).json()) as StepReport;
      return steps.map(({ obstacle, tasks, title }) => `${title} ${tasks.length > 0 ? "runs" : obstacle?.state}`);
    };
    const savepoints = `SET 'execution.checkpointing.savepoint-dir' = '${folder}/savepoints'`;
    await run(savepoints, `STOP JOB '${await insert("stopped")}' WITH SAVEPOINT`);
    await run(`STOP JOB '${await insert("cancelled")}'`);
    const dropped = await insert("dropped");
    await run(savepoints, `STOP JOB '${dropped}' WITH SAVEPOINT`);
    const lost = await insert("lost");
    const lose = () => rmSync(join(folder, lost), { recursive: true });
    expect((await stepsAfterRestart(lose)).sort()).toEqual(["dropped paused", ofLost, "stopped paused"]);
    expect(await listJobs(address())).toMatchObject([
      { name: "stopped", state: "FINISHED", error: null },
      { jid: dropped, state: "FINISHED" },
      { jid: lost, state: hasFailover === "true" ? "RUNNING" : "FAILED" },
    ]);
    expect(await (await fetch(`${gateway.url}/jobs/${dropped}`)).json()).toMatchObject({ name: "dropped" });
    await expect(run(savepoints, `STOP JOB '${dropped}' WITH SAVEPOINT`)).rejects.toThrow("has no savepoint");
    await run(`STOP JOB '${dropped}'`);
    await insert("stopped");
    await cancelJob(address(), lost);
    expect(await stepsAfterRestart()).toEqual(["stopped runs"]);
  },
);
