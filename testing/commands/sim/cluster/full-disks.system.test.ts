// Histories in which disks fill to their last byte, and an operator frees them with the cluster's own requests.
import { type Admin, Producer } from "@blumfeld/client";
import { expect, test } from "vitest";
import type { ClusterNode } from "./cluster-node.ts";
import { runClusterSeed } from "./cluster-sim.ts";

const diskBytes = 1_000_000;
const clicks = { topic: "clicks", partition: 0 };
const click = { ...clicks, value: Buffer.alloc(20_000) };

interface Stage {
  readonly admin: Admin;
  readonly producer: Producer;
  readonly nodes: readonly ClusterNode[];
  sleep(ms: number): Promise<void>;
}

/** Plays the history on three nodes, and returns the first failure of the history or of the cluster; null if there is none. */
async function play(history: (stage: Stage) => Promise<void>): Promise<string | null> {
  let admin: Admin;
  let isOver = false;
  let problem: string | null = null;
  const { failure } = await runClusterSeed(1, false, {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 1,
    loads: () => [
      {
        topics: [],
        confirmedCount: 0,
        prepare: (operator) => {
          admin = operator;
          return admin.createTopics(["clicks", "orders"].map((name) => ({ name, assignments: [[1, 2, 3]] })));
        },
        start() {},
        finish() {},
        open: () => (isOver ? null : "the history is not over"),
        judge() {},
      },
    ],
    plan: ({ clients, nodes }) =>
      clients.run("history", async (options, process) => {
        const sleep = (ms: number): Promise<void> => clients.sleep(process, ms);
        await sleep(10);
        const producer = new Producer({ ...options, lingerMs: 0, deliveryTimeoutMs: 4_000 });
        await history({ admin, producer, nodes, sleep }).catch((error: Error) => {
          problem = error.stack ?? error.message;
        });
        isOver = true;
        await producer.close();
      }),
  });
  return problem ?? failure;
}

/** Another program takes every byte that is left. */
function takeTheRest({ disk }: ClusterNode): void {
  const file = disk.open("/other", "append");
  file.write([Buffer.alloc(disk.freeBytes("/"))], file.sizeBytes());
  file.close();
}

async function sendUntilRefused(producer: Producer): Promise<never> {
  for (;;) await producer.send(click);
}

test("three full disks take commits, let all nodes start again, and are freed by deleting a topic", async () => {
  const failure = await play(async ({ admin, nodes, producer, sleep }) => {
    for (const { disk } of nodes) disk.bytesMax = diskBytes;
    await sleep(1_500);
    await expect(sendUntilRefused(producer)).rejects.toThrow("the disk of /data is full");
    for (const node of nodes) {
      takeTheRest(node);
      node.kill();
      node.disk.bytesMax = diskBytes;
      node.start();
    }
    const processes = nodes.map(({ process }) => process);
    while (!nodes.every(({ isReady }) => isReady)) await sleep(100);
    const commits = await admin.alterGroupOffsets("readers", [{ ...clicks, offset: 3 }]);
    expect(commits).toMatchObject([{ error: null }]);
    await admin.deleteTopics(["clicks"]);
    await sleep(4_000);
    await producer.send({ topic: "orders", value: "one" });
    expect(nodes.every(({ process }, index) => process === processes[index])).toBe(true);
  });
  expect(failure).toBeNull();
});

test("a follower with a small disk stops above its last bytes, and is in sync again after DeleteRecords", async () => {
  const failure = await play(async ({ admin, nodes, producer, sleep }) => {
    const small = nodes[2]!;
    small.disk.bytesMax = diskBytes;
    await sleep(1_500);
    const send = () => producer.send(click).catch(() => {});
    const log = small.process!.broker!.parts.partitions.get("clicks", 0)!.log!;
    for (let count = 0; count < 50; count++) await send();
    const { logEndOffset } = log;
    expect(logEndOffset).toBeLessThan(48);
    // The follower's log is not below the leader's start, so only the start offset in the responses can free it.
    await admin.deleteRecords([{ ...clicks, beforeOffset: logEndOffset }]);
    while (log.logEndOffset < 50) await sleep(100);
    // The other replicas still have their deleted records, and the final comparison is one of bytes.
    await admin.deleteTopics(["clicks"]);
    await sleep(1_000);
  });
  expect(failure).toBeNull();
}, 120_000);
