import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { blackhole } from "../connectors/blackhole.ts";
import { type Connector, sinkOnly } from "../connectors/connector.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";

const upserts: Connector = {
  ...blackhole,
  name: "upserts",
  abilities: () => sinkOnly([rowKinds.insert, rowKinds.updateAfter, rowKinds.delete]),
};

test("a job continues without the rows that its sink has chosen among, if upsert-materialize is NONE now", async () => {
  const engine = new SqlEngine({ directory: "state", disk: new MemoryDisk() }, [upserts]);
  const runner = engine.openRunner();
  try {
    await runner.execute("CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100')");
    await runner.execute("CREATE TABLE t (k BIGINT PRIMARY KEY NOT ENFORCED, n INT) WITH ('connector' = 'upserts')");
    const insert = "INSERT INTO t SELECT COUNT(*), n FROM numbers GROUP BY n ON CONFLICT DO DEDUPLICATE";
    await runner.execute(insert);
    const first = engine.jobs.all().at(-1)!;
    while (!first.status.written[0]) await new Promise((resolve) => setTimeout(resolve, 1));
    await runner.execute(`SET 'execution.state-recovery.path' = '${await first.stop("savepoints")}'`);
    await runner.execute("SET 'table.exec.sink.upsert-materialize' = 'NONE'");
    await runner.execute(insert);
    expect(engine.jobs.all().map(({ status }) => status.state)).toEqual(["FINISHED", "RUNNING"]);
    await expect(runner.execute("INSERT INTO t SELECT 1, n FROM numbers")).rejects.toThrow(
      /fits no part.*GroupAggregate/,
    );
  } finally {
    await runner.close();
    await engine.close();
  }
});
