// A standby one step off the path: what it shows, what it refuses, and what a forced switch leaves behind.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { Backup } from "@blumfeld/standby/backup";
import { FolderStore } from "@blumfeld/standby/stores";
import {
  blum,
  newCluster,
  newFolder,
  patient,
  run,
  slow,
  startStandby,
} from "@blumfeld/testing/support/standby-lab.ts";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { measure } from "./running.ts";

const valuesAt = (bootstrap: string, topic = "orders"): Promise<string> =>
  blum("consume", topic, "--exit", "-b", bootstrap);

/** Returns the source and the standby. The source has the topic orders. */
async function twoClusters(configs: Record<string, string> = {}): Promise<[string, string]> {
  const clusters = await Promise.all([newCluster(), newCluster()]);
  await using admin = new Admin({ bootstrapServers: clusters[0] });
  await admin.createTopic({ name: "orders", partitions: 1, configs });
  return clusters;
}

test("a gap reaches the status, the doctor and the metrics, until it is dismissed", slow, async () => {
  const [east, west] = await twoClusters();
  await using producer = new Producer({ bootstrapServers: east });
  await using admin = new Admin({ bootstrapServers: east });
  await producer.send({ topic: "orders", value: "copied" });
  const first = await startStandby(east, west);
  await expect.poll(() => valuesAt(west), patient).toBe("copied\n");
  await first.close();
  for (const value of ["deleted", "kept"]) await producer.send({ topic: "orders", value });
  await admin.deleteRecords([{ topic: "orders", partition: 0, beforeOffset: 2 }]);

  const registry = new MetricRegistry();
  measure(registry, "standby", await startStandby(east, west));
  const metrics = async (): Promise<string> => (await registry.parts()).join("");
  await expect.poll(() => valuesAt(west), patient).toBe("kept\n");
  const gap = "deleted the offsets 1 to 1 of orders-0";
  expect(await run("standby", "status", "-b", west)).toMatchObject({ code: 1, out: expect.stringContaining(gap) });
  expect((await run("doctor", "-b", west)).out).toContain(gap);
  await expect.poll(metrics, patient).toContain('blumfeld_copy_notices{copy="standby",kind="missing"} 1');
  await blum("standby", "dismiss", "gap:orders-0", "-b", west);
  await expect.poll(metrics, patient).toContain('blumfeld_copy_notices{copy="standby",kind="missing"} 0');
  await blum("standby", "status", "-b", west);
});

test("the first report of a standby names a topic that was created again", slow, async () => {
  const [east, west] = await twoClusters();
  await (await startStandby(east, west)).close();
  await using admin = new Admin({ bootstrapServers: east });
  await admin.deleteTopic("orders");
  await admin.createTopic({ name: "orders", partitions: 1 });
  expect((await startStandby(east, west)).status.problems).toMatchObject([{ subject: "recreated:orders" }]);
});

test("a forced switch aborts open transactions, and a reversal keeps what only the old cluster has", slow, async () => {
  const [east, west] = await twoClusters();
  const standby = await startStandby(east, west);
  await using inEast = new Producer({ bootstrapServers: east, transactionalId: "shop" });
  await inEast.initTransactions();
  const transaction = inEast.beginTransaction();
  await transaction.send({ topic: "orders", value: "in flight" });
  const preview = () => blum("standby", "promote", "--force", "-b", west);
  await expect.poll(preview, patient).toContain("abort the transactions that are open in orders-0");
  await standby.close();
  await transaction.send({ topic: "orders", value: "not copied" });
  await transaction.commit();

  expect(await blum("standby", "promote", "--force", "--yes", "-b", west)).toContain("were aborted");
  await using inWest = new Producer({ bootstrapServers: west });
  await inWest.send({ topic: "orders", value: "after the switch" });
  const committed = (bootstrap: string) =>
    blum("consume", "orders", "--exit", "--isolation", "read_committed", "-b", bootstrap);
  expect(await committed(west)).toBe("after the switch\n");
  expect((await run("standby", "status", "-b", west)).out).toContain("of orders that this cluster lacks");

  const keep = newFolder();
  await blum("standby", "reverse", "--from", west, "-b", east, "--keep", keep, "--yes");
  const files = readdirSync(keep, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.map(({ name, parentPath }) => readFileSync(join(parentPath, name), "utf8")).join("")).toMatch(
    /in flight.*not copied/s,
  );
  await startStandby(west, east);
  await expect.poll(() => committed(east), patient).toBe("after the switch\n");
});

test("a delayed record that waits at the switch is delivered by the promoted cluster, once", slow, async () => {
  const [east, west] = await twoClusters({ "blumfeld.delivery.delay.enable": "true" });
  await startStandby(east, west);
  await using producer = new Producer({ bootstrapServers: east });
  const send = (value: string, inMs: number) =>
    producer.send({ topic: "orders", value, headers: { "deliver-at": String(Date.now() + inMs) } });
  await send("early", 200);
  await expect.poll(() => valuesAt(west), patient).toBe("early\n");
  await send("late", 4_000);
  await blum("standby", "promote", "--yes", "-b", west);
  await expect.poll(() => valuesAt(west), patient).toBe("early\nlate\n");
  await blum("standby", "status", "-b", west);
});

test("only a promotion makes a following topic writable, and `blum apply` leaves it alone", slow, async () => {
  const [east, west] = await twoClusters();
  await startStandby(east, west);
  const unset = await run("config", "alter", "topic", "orders", "--unset", "blumfeld.follows", "-b", west);
  expect(unset.error).toContain("cannot be removed on its own");
  const file = join(newFolder(), "cluster.yaml");
  writeFileSync(file, "topics:\n  orders:\n    partitions: 3\n");
  const { code, error, out } = await run("apply", file, "-b", west);
  expect([code, out + error]).toEqual([1, expect.stringContaining("follows another cluster")]);
});

test("a copy that may have missed a tombstone says so, also after a short pause", slow, async () => {
  const cleaning = await startBroker({ storage: "memory", port: 0, properties: { "log.cleaner.backoff.ms": 100 } });
  onTestFinished(() => cleaning.close());
  const east = cleaning.bootstrap;
  const west = await newCluster();
  await using admin = new Admin({ bootstrapServers: east });
  await using producer = new Producer({ bootstrapServers: east });
  const configs = {
    "cleanup.policy": "compact",
    "segment.ms": "1",
    "delete.retention.ms": "200",
    "min.cleanable.dirty.ratio": "0",
  };
  await admin.createTopic({ name: "orders", partitions: 1, configs });
  await producer.send({ topic: "orders", key: "ann", value: "tulips" });
  const place = newFolder();
  await blum("backup", "start", place, "--once", "-b", east);
  const first = await startStandby(east, west);
  await expect.poll(() => valuesAt(west), patient).toBe("tulips\n");
  await first.close();
  await producer.send({ topic: "orders", key: "ann", value: null });
  const keys = async (): Promise<string> => {
    await producer.send({ topic: "orders", key: "bob", value: "roses" });
    return blum("consume", "orders", "--exit", "--json", "-b", east);
  };
  await expect.poll(keys, patient).not.toContain("ann");

  const missed = expect.stringContaining("may have missed tombstones");
  expect(await run("backup", "start", place, "--once", "-b", east)).toMatchObject({ code: 1, out: missed });
  await startStandby(east, west);
  await expect.poll(() => run("standby", "status", "-b", west), patient).toMatchObject({ code: 1, out: missed });
});

test("a running backup whose files are removed says so, and copies the cluster again", slow, async () => {
  const [east] = await twoClusters();
  const place = newFolder();
  const store = new FolderStore(new FileDisk(), place);
  const options = { source: { bootstrapServers: east }, store, intervalMs: 100, retentionMs: 3_600_000 };
  const backup = await Backup.open({ ...options, logger: silentLogger });
  const running = backup.run();
  await expect.poll(() => backup.status.completeMs, patient).not.toBeNull();
  rmSync(join(place, "000001"), { recursive: true });
  await expect.poll(async () => (await run("backup", "status", "-b", east)).out, patient).toContain("were removed");
  backup.stop();
  await running;
  expect(await blum("restore", place, "--topics", "orders", "--as", "copy", "--yes", "-b", east)).toContain("Restored");
});

test("a restore names the deleted topics that it omits, and the moment that several share", slow, async () => {
  const [east, west] = await twoClusters();
  await using admin = new Admin({ bootstrapServers: east });
  await admin.createTopic({ name: "returns", partitions: 1 });
  const place = newFolder();
  await blum("backup", "start", place, "--once", "-b", east);
  await admin.deleteTopic("returns");
  await blum("backup", "start", place, "--once", "-b", east);
  expect(await blum("restore", place, "-b", west)).toContain("only if --topics names each: returns");
  expect(await blum("restore", place, "--topics", "orders,returns", "-b", west)).toContain(
    "when the first of them was deleted",
  );
});

test("a pattern of deleted topics restores the one that went last, and names the others", slow, async () => {
  const [east, west] = await twoClusters();
  await using admin = new Admin({ bootstrapServers: east });
  const place = newFolder();
  const backUp = () => blum("backup", "start", place, "--once", "-b", east);
  for (const name of ["log-a", "log-b"]) {
    await admin.createTopic({ name, partitions: 1 });
    await backUp();
  }
  await admin.deleteTopic("log-b");
  await backUp();
  await using producer = new Producer({ bootstrapServers: east });
  await producer.send({ topic: "log-a", value: "late" });
  await backUp();
  await admin.deleteTopic("log-a");
  await backUp();
  expect(await blum("restore", place, "--topics", "log-*", "--yes", "-b", west)).toContain("An earlier topic log-b");
  expect(await blum("consume", "log-a", "--exit", "-b", west)).toContain("late");
});
