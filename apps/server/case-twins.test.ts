// Topics whose names differ only in case, on disks that tell them apart and on disks that do not.
import { Admin, Producer } from "@blumfeld/client";
import type { Disk } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { DesktopDisk } from "@blumfeld/testing/support/log/desktop-disk.ts";
import { expect, test } from "vitest";
import { startCluster } from "./start-cluster.ts";

function startOn(disk: Disk) {
  const ports = { disk, clock: systemClock, random: systemRandom, timers: systemTimers, network: new TcpNetwork() };
  return startCluster({ brokers: 1, storage: "memory", portsOf: () => ports });
}

async function errorsOf(admin: Admin, ...names: string[]): Promise<(string | null)[]> {
  const results = await admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
  return results.map(({ error }) => error?.message ?? null);
}

test("a disk that tells them apart has both", async () => {
  await using cluster = await startOn(new MemoryDisk());
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  expect(await errorsOf(admin, "Orders", "ORDERS")).toEqual([null, null]);
});

test("a disk that ignores case refuses the second, and keeps the first across a restart", async () => {
  await using cluster = await startOn(DesktopDisk.create());
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap });
  const twinOf = (name: string) => expect.stringContaining(`topic '${name}': the cluster's disk ignores case`);
  expect(await errorsOf(admin, "Orders", "ORDERS")).toEqual([null, twinOf("Orders")]);
  expect(await errorsOf(admin, "orders", "Orders", "__CLUSTER_METADATA")).toEqual([
    twinOf("Orders"),
    expect.stringContaining("already exists"),
    twinOf("__cluster_metadata"),
  ]);
  await producer.send({ topic: "Orders", value: "first" });
  await cluster.nodes[0]!.stop();
  await cluster.nodes[0]!.start();
  expect(await producer.send({ topic: "Orders", value: "second" })).toMatchObject({ offset: 1 });
});
