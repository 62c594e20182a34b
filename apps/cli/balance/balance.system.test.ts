// Drains and the balancer's commands, on brokers in this process that have two log directories each.
import { startBalancer } from "@blumfeld/balancer";
import { Admin, Producer } from "@blumfeld/client";
import { startCluster } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { blum } from "../test-support/blum-process.ts";

const patiently = { timeout: 60_000, interval: 100 };

async function world() {
  const few = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  const cluster = await startCluster({ brokers: 4, properties: { "log.dirs": "/a,/b", ...few } });
  const bootstrapServers = cluster.bootstrap;
  const admin = new Admin({ bootstrapServers });
  const producer = new Producer({ bootstrapServers });
  onTestFinished(() => Promise.all([admin.close(), producer.close()]).then(() => cluster.close()), 60_000);
  await admin.createTopic({ name: "orders", assignments: Array.from({ length: 8 }, () => [1, 2, 3]) });
  for (let at = 0; at < 16; at++)
    await producer.send({ topic: "orders", partition: at % 8, value: Buffer.alloc(900_000) });
  const run = (words: string) => blum(...words.split(" "), "-b", bootstrapServers);
  const counts = async (id: number) =>
    (await admin.describeLogDirs([id])).map(
      ({ replicas }) => replicas.filter(({ topic }) => topic === "orders").length,
    );
  const throttles = async () => {
    const brokers = ["1", "2", "3", "4"].map((name) => ({ type: "broker" as const, name }));
    const described = await admin.describeConfigs([...brokers, { type: "topic", name: "orders" }]);
    return described.flatMap(({ entries }) =>
      entries.filter((one) => /throttled|alter\.log/.test(one.name) && one.source !== "default"),
    );
  };
  return { admin, bootstrapServers, cluster, counts, producer, run, throttles };
}

test("without a balancer, the commands drain, refuse and remove by themselves", async () => {
  const { admin, cluster, counts, run, throttles } = await world();
  expect(await run("cluster drian 3")).toContain("unknown command 'cluster drian'");
  expect(await run("cluster drain 9")).toContain("the cluster has no broker 9");
  expect(await run("cluster drain 2 --directory /c")).toContain("it has /a, /b");
  expect(await run("cluster remove 3")).toContain("the quorum's voters are fixed");
  expect(await run("cluster drain 2 --directory /b --throttle 50000000")).toContain("/b of broker 2 is empty");
  expect(await counts(2)).toEqual([8, 0]);
  expect(await run("cluster drain 1")).toContain("broker 1 is empty; 8 partitions with 13.7 MiB were moved");
  expect(await counts(4)).toEqual([4, 4]);
  expect(await run("cluster drain 4")).toMatch(/cannot be drained: orders-\d needs 3 brokers, and 2 would remain/);
  expect((await admin.describeLogDirs([4])).map(({ isCordoned }) => isCordoned)).toEqual([false, false]);
  expect(await throttles()).toEqual([]);
  await run("cluster drain 1 --cancel");
  await cluster.nodes[3]!.stop();
  expect(await run("cluster remove 4")).toContain("broker 4 is removed");
  expect(await counts(1)).toEqual([4, 4]);
});

test("the balancer only advises until it is turned on, stops at a word, and respects an operator", {
  timeout: 180_000,
}, async () => {
  const { admin, bootstrapServers, counts, producer, run, throttles } = await world();
  const properties = { "balancer.mode": "advise", "interval.ms": 200, "throttle.bytes.max": 100_000 };
  await using _balancer = await startBalancer({ bootstrapServers, port: 0, properties });
  await producer.send(["{", '"fast"'].map((value) => ({ topic: "_balancer", key: "setting/mode", value })));
  await expect.poll(() => run("cluster moves"), patiently).toMatch(/Advised: .*bytes stored: .*broker 4 has 0 %/s);
  expect(await counts(4)).toEqual([0, 0]);
  expect(await run("balancer set moves.max=0")).toContain("moves.max=0 is");

  await run("balancer set mode=full");
  await expect.poll(() => run("cluster moves"), patiently).toMatch(/of 1.7 MiB +bytes stored.*throttled to 97.7 KiB/s);
  await run("balancer set mode=off throttle.bytes.max=50000000");
  await expect.poll(async () => [await admin.listReassignments(), await throttles()], patiently).toEqual([[], []]);

  const own = [0, 1, 2, 3, 4, 5, 6, 7].map((partition) => ({ topic: "orders", partition, replicas: [3, 2, 1] }));
  await admin.alterReassignments(own);
  await run("balancer set mode=advise");
  await expect.poll(() => run("cluster moves"), patiently).toContain("mode advise");
  const { status } = JSON.parse(await run("cluster moves --json"));
  expect(status.planned).not.toContainEqual(expect.objectContaining({ topic: "orders" }));
  await run("balancer set mode=safety");
  expect(await run("cluster drain 3 --directory /a")).toContain("is empty");
  expect(await counts(3)).toEqual([0, 8]);
  await expect.poll(throttles, patiently).toEqual([]);
});
