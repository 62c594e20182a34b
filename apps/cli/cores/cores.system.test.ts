// `blum start --cores` and `--brokers` with the built command: they grow and shrink in place, and keep every record.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { freePort } from "@blumfeld/testing/commands/compat/runner/process.ts";
import { expect, test } from "vitest";
import { blum, blumStart, holderOf, temporaryFolder } from "../test-support/blum-process.ts";

const patiently = { timeout: 90_000, interval: 200 };
const partitions = [0, 1, 2, 3, 4, 5];

async function write(bootstrapServers: string): Promise<void> {
  await using producer = new Producer({ bootstrapServers });
  await producer.send(partitions.map((partition) => ({ topic: "orders", partition, value: "one" })));
}

async function ordersIn(bootstrapServers: string) {
  await using admin = new Admin({ bootstrapServers });
  const [topic] = await admin.describeTopics(["orders"]);
  const ends = await admin.listOffsets(partitions.map((partition) => ({ topic: "orders", partition, spec: "latest" })));
  return {
    brokers: [...new Set(topic!.partitions.flatMap(({ replicas }) => replicas))].sort((a, b) => a - b),
    count: ends.reduce((sum, { offset }) => sum + offset, 0),
  };
}

test("a single node gets three cores, and gives one up only when it is empty", { timeout: 300_000 }, async () => {
  const data = join(temporaryFolder(), "data");
  const start = (...args: string[]) => blumStart("--data", data, "--listen", "0", "--set", "num.partitions=6", ...args);
  const single = await start();
  await write(single.bootstrap);
  await single.end();

  const three = await start("--cores", "3", "--metrics", "0");
  const first = three.bootstrap.split(",")[0]!;
  await blum("cluster", "balance", "--yes", "--sample", "0", "-b", first);
  expect(await ordersIn(first)).toEqual({ brokers: [1, 1001, 2001], count: 6 });
  const metrics = await (await fetch(three.metricsUrl)).text();
  expect(metrics.match(/^nodejs_eventloop_utilization\{broker="\d+"\} 0/gm)).toHaveLength(3);
  expect(metrics.match(/^# TYPE nodejs_eventloop_utilization/gm)).toHaveLength(1);
  const health = async () => (await fetch(new URL("/health", three.metricsUrl))).text();
  process.kill(holderOf(`${data}-core-1`), "SIGKILL");
  expect(await health()).toMatch(/^broker 1001: /);
  await expect.poll(health, patiently).toBe("ok\n");
  await write(first);
  expect(await blum("cluster", "drain", "2001", "-b", first)).toContain("broker 2001 is empty");
  await three.end("SIGKILL");
  for (const path of [data, `${data}-core-1`, `${data}-core-2`])
    await expect.poll(() => existsSync(join(path, ".kafka_cleanshutdown")), patiently).toBe(true);

  const two = await start("--cores", "2");
  expect(await blum("cluster", "remove", "2001", "-b", two.bootstrap)).toContain("broker 2001 is removed");
  expect(await ordersIn(two.bootstrap)).toEqual({ brokers: [1, 1001], count: 12 });
  // A start after a kill may have to wait for its predecessors, and says so.
  two.errors.length = 0;
  expect([await two.end(), two.errors.join("\n")]).toEqual([0, ""]);
  for (const fewer of [[], ["--cores", "1"]])
    await expect(start(...fewer)).rejects.toThrow("still have replicas: 1001");
});

test("an id that another machine has is refused", async () => {
  const folder = temporaryFolder();
  const port = await freePort();
  const fileOf = async (id: number, roles: string, more: string): Promise<string> => {
    const file = join(folder, `${id}.properties`);
    const own = [
      `node.id=${id}`,
      `process.roles=${roles}`,
      `listeners=PLAINTEXT://127.0.0.1:${await freePort()}${more}`,
    ];
    const common = [`controller.quorum.bootstrap.servers=127.0.0.1:${port}`, "controller.listener.names=CONTROLLER"];
    writeFileSync(file, [...own, ...common, `log.dirs=${join(folder, `${id}`)}`].join("\n"));
    await blum("storage", "format", "--config", file, "--cluster-id", "4L6g3nShT-eMCtK--X86sw");
    return file;
  };
  await blumStart("--config", await fileOf(1001, "broker,controller", `,CONTROLLER://127.0.0.1:${port}`));
  const refused = blumStart("--config", await fileOf(1, "broker", ""), "--cores", "2");
  await expect(refused).rejects.toThrow(/the id 1001 is taken.*blumfeld.cores.id.step/s);
});

test("a core that refuses its settings is not reported as a bug", async () => {
  const data = join(temporaryFolder(), "data");
  const withoutStorage = ["--set", "remote.log.storage.system.enable=true"];
  const output = await blum(
    "start",
    "--no-console",
    "--data",
    data,
    "--listen",
    "0",
    "--cores",
    "2",
    ...withoutStorage,
  );
  expect(output).toMatch(/^blum: node 1: it ended with code 1 before it was ready: set either /m);
  expect(output).not.toContain("please report this");
});

test("--brokers 4 fills a new broker without a command, and --brokers 3 drains it", { timeout: 300_000 }, async () => {
  const data = temporaryFolder();
  const few = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "num.partitions=6"];
  const settings = [...few, "balancer.interval.ms=300"].flatMap((one) => ["--set", one]);
  const start = (count: number) => blumStart("--brokers", `${count}`, "--data", data, "--listen", "0", ...settings);
  const three = await start(3);
  await write(three.bootstrap);
  await three.end();
  const four = await start(4);
  await expect.poll(() => ordersIn(four.bootstrap), patiently).toEqual({ brokers: [1, 2, 3, 4], count: 6 });
  await four.end();
  await expect(start(2)).rejects.toThrow("3 are its controllers");
  const again = await start(3);
  expect(await ordersIn(again.bootstrap)).toEqual({ brokers: [1, 2, 3], count: 6 });
  expect(JSON.parse(await blum("cluster", "--json", "-b", again.bootstrap)).nodes).toHaveLength(3);
});
