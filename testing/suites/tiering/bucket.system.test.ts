// The commands around replication through a bucket, on three nodes whose bucket is a folder.
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Producer } from "@blumfeld/client";
import { expect, onTestFinished, test } from "vitest";
import { BenchCluster } from "../../commands/bench/cluster-nodes.ts";
import { blum } from "../../commands/bench/service-process.ts";
import { run } from "../../commands/compat/runner/process.ts";

test("a --diskless topic costs no replication, and outlives its bucket, which the doctor reports", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bucket-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const properties = {
    "remote.log.storage.system.enable": "true",
    "rsm.config.dir": folder,
    "blumfeld.replication.bucket.bytes.per.second.min": 0,
  };
  const cluster = await BenchCluster.start("blumfeld", undefined, { hasRacks: true, properties });
  onTestFinished(() => cluster.stop());
  const { bootstrapServers } = cluster;
  const printed = async (line: string) =>
    (await run(blum, [...line.split(" "), "--bootstrap", bootstrapServers])).output;
  const soon = (line: string) => expect.poll(() => printed(line), { timeout: 60_000 });
  await soon("topic create clicks --diskless").toMatch(/warning: .*replica.selector.class/);
  await using producer = new Producer({ bootstrapServers, batchBytes: 16_384 });
  const sends: Promise<unknown>[] = [];
  const timer = setInterval(() => sends.push(producer.send({ topic: "clicks", value: Buffer.alloc(17_000) })), 40);
  onTestFinished(() => clearInterval(timer));
  await soon("cluster cost --sample 1 --price put=10").toMatch(
    /replication between zones +0 B.*PUT requests +10,368,000 +103.68/s,
  );
  await soon("doctor --sample 0").toContain("hold back the producers blumfeld");
  renameSync(join(folder, "transit"), join(folder, "gone"));
  writeFileSync(join(folder, "transit"), "");
  await soon("doctor --sample 1").toMatch(/cannot use the bucket.*will be full in/s);
  clearInterval(timer);
  await Promise.all(sends);
});
