// Tests that nodes with slow directories change no file on the event loop, by watching the calls of node:fs.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { FileDisk } from "@blumfeld/host/disk";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCluster } from "./start-cluster.ts";

const changingCalls = [
  ...["write", "writev", "writeFile", "ftruncate", "fsync", "fdatasync"],
  ...["rename", "unlink", "rm", "mkdir", "utimes", "futimes"],
];

/** Notes each synchronous call that changes a file, with the file's path, until the test ends. */
function watchChanges(): string[] {
  const calls: string[] = [];
  const system = fs as unknown as Record<string, (...args: unknown[]) => unknown>;
  const paths = new Map<unknown, unknown>();
  const replace = (
    name: string,
    replacement: (original: (typeof system)[string], args: unknown[]) => unknown,
  ): void => {
    const original = system[name]!;
    system[name] = (...args) => replacement(original, args);
    onTestFinished(() => {
      system[name] = original;
      syncBuiltinESMExports();
    });
  };
  for (const name of changingCalls) {
    replace(`${name}Sync`, (original, args) => {
      calls.push(`${name} ${paths.get(args[0]) ?? args[0]}`);
      return original(...args);
    });
  }
  replace("openSync", (original, args) => {
    const isNew = !fs.existsSync(args[0] as string);
    const descriptor = original(...args);
    if (isNew) calls.push(`create ${args[0]}`);
    paths.set(descriptor, args[0]);
    return descriptor;
  });
  replace("open", (original, args) => {
    const done = args.pop() as (error: unknown, descriptor: number) => void;
    return original(...args, (error: unknown, descriptor: number) => {
      paths.set(descriptor, args[0]);
      done(error, descriptor);
    });
  });
  syncBuiltinESMExports();
  return calls;
}

test("records, rolls, checkpoints, metadata, snapshots and an election", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "blumfeld-slow-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const calls = watchChanges();
  const congestion = vi.spyOn(FileDisk.prototype, "isCongested").mockReturnValue(true);
  onTestFinished(() => congestion.mockRestore());
  await using cluster = await startCluster({
    storage: "file",
    dataDirectory: folder,
    properties: {
      "replica.high.watermark.checkpoint.interval.ms": 100,
      "metadata.log.max.record.bytes.between.snapshots": 1_000,
    },
  });
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap, acks: "all" });
  const read = (nodeId: number, name: string): string => fs.readFileSync(`${folder}/node-${nodeId}/${name}`, "utf8");
  const leaderOf = (nodeId: number): number => JSON.parse(read(nodeId, "__cluster_metadata-0/quorum-state")).leaderId;
  const snapshotCountOf = (nodeId: number): number =>
    fs.readdirSync(`${folder}/node-${nodeId}/__cluster_metadata-0`).filter((name) => name.endsWith(".checkpoint"))
      .length;
  const firstLeader = leaderOf(1);
  const watched = [1, 2, 3].filter((nodeId) => nodeId !== firstLeader);
  await admin.createTopic({ name: "orders", assignments: [watched], configs: { "segment.bytes": "1048576" } });
  await producer.send({ topic: "orders", value: "first" });
  // Creating a partition is synchronous, which shows that the calls are seen.
  expect(calls).toContain(`mkdir ${folder}/node-${watched[0]}/orders-0`);
  calls.length = 0;

  const snapshotCounts = watched.map(snapshotCountOf);
  await cluster.nodes.find(({ nodeId }) => nodeId === firstLeader)!.stop();
  for (let round = 0; round < 30; round++) {
    await producer.send({ topic: "orders", value: Buffer.alloc(200_000) });
    const changes = [{ name: "retention.ms", operation: "set", value: String(1e9 + round) }] as const;
    await admin.alterConfigs([{ type: "topic", name: "orders", changes }]);
  }
  for (const [index, nodeId] of watched.entries()) {
    await expect
      .poll(() => read(nodeId, "replication-offset-checkpoint"), { timeout: 20_000 })
      .toContain("orders 0 31");
    await expect.poll(() => snapshotCountOf(nodeId), { timeout: 20_000 }).toBeGreaterThan(snapshotCounts[index]!);
    expect(watched).toContain(leaderOf(nodeId));
    const files = fs.readdirSync(`${folder}/node-${nodeId}/orders-0`);
    const counts = [".log", ".timeindex", ".snapshot"].map((end) => files.filter((name) => name.endsWith(end)).length);
    expect(counts).toEqual([6, 5, 5]);
  }
  expect(calls.filter((call) => watched.some((nodeId) => call.includes(`${folder}/node-${nodeId}`)))).toEqual([]);
});
