// Takes disks away from nodes with real files and sockets, and follows the steps that `blum cluster recover` prints.
import { appendFileSync, cpSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { TcpNetwork } from "@blumfeld/host/transport";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { freePorts, type RunningBroker, startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../test-support/blum-process.ts";

const clusterId = "5L6g3nShT-eMCtK--X86sw";
const both = "broker,controller";
const slow = { timeout: 180_000 };
const patience = { timeout: 60_000, interval: 200 };

async function blum(...args: string[]): Promise<string> {
  const { code, error, out } = await runBlumWith({}, ...args);
  expect(code, error + out).toBe(0);
  return out;
}

/** Starts a node for each entry of `roles`, with the ids 1, 2 and so on. */
async function clusterOf(quorum: "static" | "dynamic", roles = [both, both, both]) {
  const root = temporaryFolder();
  const ports = await freePorts(new TcpNetwork(), "127.0.0.1", 2 * roles.length);
  const ids = roles.map((_, index) => index + 1);
  const voters = ids.filter((id) => roles[id - 1] !== "broker");
  const brokers = ids.filter((id) => roles[id - 1] !== "controller");
  const address = (id: number): string => `127.0.0.1:${ports[2 * id - 2]}`;
  const ofController = (id: number): string => `127.0.0.1:${ports[2 * id - 1]}`;
  const file = (id: number): string => `${root}/${id}.properties`;
  const data = (id: number): string => `${root}/${id}`;
  const running = new Map<number, RunningBroker>();
  const clients = () => ({
    bootstrapServers: brokers
      .filter((id) => running.has(id))
      .map(address)
      .join(),
  });
  const format = (id: number, ...args: string[]) =>
    blum("storage", "format", "-c", file(id), "-t", clusterId, ...(quorum === "static" ? [] : args));
  const lab = {
    file,
    data,
    address,
    configure(id: number, voterIds: readonly number[]): void {
      const listeners = [
        brokers.includes(id) ? `PLAINTEXT://${address(id)}` : [],
        voters.includes(id) ? `CONTROLLER://${ofController(id)}` : [],
      ];
      const lines = [
        `node.id=${id}`,
        `process.roles=${roles[id - 1]}`,
        `log.dirs=${data(id)}`,
        `listeners=${listeners.flat()}`,
        "controller.listener.names=CONTROLLER",
        "min.insync.replicas=2",
        "default.replication.factor=2",
        "offsets.topic.num.partitions=1",
        "transaction.state.log.num.partitions=1",
        "broker.heartbeat.interval.ms=300",
        // Nodes start at the same time here, so empty ones could otherwise found a cluster before they hear of the survivor.
        "blumfeld.quorum.empty.voter.wait.ms=-1",
        "controlled.shutdown.enable=false",
        quorum === "static"
          ? `controller.quorum.voters=${voterIds.map((voter) => `${voter}@${ofController(voter)}`)}`
          : `controller.quorum.bootstrap.servers=${voterIds.map(ofController)}`,
      ];
      writeFileSync(file(id), lines.join("\n"));
    },
    start: (...which: number[]) =>
      Promise.all(which.map(async (id) => running.set(id, await startBroker({ propertiesFile: file(id) })))),
    async stop(...which: number[]): Promise<void> {
      await Promise.all(which.map((id) => running.get(id)?.close()));
      for (const id of which) running.delete(id);
    },
    async replaceDisks(...which: number[]): Promise<void> {
      for (const id of which) {
        rmSync(data(id), { recursive: true });
        await format(id, "--no-initial-controllers");
      }
    },
    recover: (id: number, ...args: string[]) => blum("cluster", "recover", "-c", file(id), ...args),
    async admin<Result>(work: (admin: Admin) => Promise<Result>): Promise<Result> {
      const admin = new Admin(clients());
      return work(admin).finally(() => admin.close());
    },
    create: (topic: string, assignment: string) =>
      blum(
        "kafka-topics",
        "--bootstrap-server",
        clients().bootstrapServers,
        "--create",
        "--topic",
        topic,
        "--replica-assignment",
        assignment,
      ),
    state: async (topic: string, partition = 0) =>
      (await lab.admin((admin) => admin.describeTopics([topic])))[0]!.partitions[partition]!,
    inSync: (topic: string, count: number, partition = 0) =>
      expect.poll(async () => (await lab.state(topic, partition)).isr.length, patience).toBe(count),
    async write(topic: string, value: string, partition = 0): Promise<void> {
      const producer = new Producer({ ...clients(), acks: "all" });
      await producer.send({ topic, partition, value }).finally(() => producer.close());
    },
    async has(topic: string, values: readonly string[], partition = 0): Promise<void> {
      const consumer = new Consumer({ ...clients(), autoOffsetReset: "earliest" });
      onTestFinished(() => consumer.close());
      await consumer.assign([{ topic, partition }]);
      const seen: string[] = [];
      for await (const { value } of consumer) if (seen.push(String(value)) === values.length) break;
      await consumer.close();
      expect(seen).toEqual(values);
    },
  };
  onTestFinished(() => lab.stop(...ids), 60_000);
  const initial = voters.map((id) => `${id}@${ofController(id)}:${Buffer.alloc(16, id).toString("base64url")}`).join();
  for (const id of ids) {
    lab.configure(id, voters);
    await format(id, ...(voters.includes(id) ? ["--initial-controllers", initial] : []));
  }
  await lab.start(...ids);
  return lab;
}

test.each(["static", "dynamic"] as const)("a %s quorum continues from one outdated disk", async (quorum) => {
  const lab = await clusterOf(quorum);
  await lab.create("orders", "2:3:1");
  await lab.create("elsewhere", "2:3");
  await lab.write("orders", "a");
  await lab.write("elsewhere", "lost");
  expect((await runBlumWith({}, "cluster", "recover", "-c", lab.file(1), "--yes")).error).toContain("is in use");
  await lab.stop(1);
  await lab.write("orders", "lost");
  await lab.stop(2, 3);
  await lab.replaceDisks(2, 3);

  expect(await lab.recover(1)).toMatch(/elsewhere +0 .*LOST.*orders +0 +1 .*kept.*Nothing was changed/s);
  expect(await lab.recover(1, "--yes")).toContain("On nodes 2, 3, format empty directories");
  await lab.start(1, 2, 3);
  await lab.inSync("orders", 3);
  await lab.write("orders", "b");
  await lab.write("elsewhere", "new");
  for (const id of quorum === "dynamic" ? [2, 3] : [])
    await blum(
      "kafka-metadata-quorum",
      "--bootstrap-server",
      lab.address(1),
      "--command-config",
      lab.file(id),
      "add-controller",
    );
  await lab.stop(1);
  await lab.write("orders", "c");
  await lab.has("orders", ["a", "b", "c"]);
  await lab.has("elsewhere", ["new"]);
});

test("a producer whose epoch was lost does not share it with its successor", async () => {
  const lab = await clusterOf("static");
  await lab.create("orders", "2:3:1");
  const started = async () => {
    const producer = new Producer({ bootstrapServers: [1, 2].map(lab.address).join(), transactionalId: "billing" });
    onTestFinished(() => producer.close());
    await producer.initTransactions();
    return (value: string) => producer.transaction(() => producer.send({ topic: "orders", value }));
  };
  await started();
  await lab.stop(1);
  const writeAsOld = await started();
  await lab.stop(2, 3);
  lab.configure(1, [1]);
  await lab.recover(1, "--without", "2,3", "--yes");
  await lab.start(1);
  const write = await started();
  await expect(writeAsOld("old")).rejects.toThrow(/fenced|epoch/i);
  await write("new");
  await lab.has("orders", ["new"]);
});

test("a survivor continues alone, and the doctor does not say that writes are refused", async () => {
  const lab = await clusterOf("static");
  await lab.create("orders", "2:3:1,2:1:3");
  await lab.write("orders", "a");
  await lab.stop(1, 2, 3);
  lab.configure(1, [1]);
  await lab.recover(1, "--without", "2,3", "--yes");
  await lab.start(1);
  await lab.write("orders", "b");
  await lab.has("orders", ["a", "b"]);
  const { out } = await runBlumWith({}, "doctor", "--bootstrap", lab.address(1));
  // The doctor fails for another reason: the settings still ask for internal topics with three replicas.
  process.exitCode = undefined;
  expect(out).toContain("all replicas of 2 partitions are in sync");
});

test.each(["static", "dynamic"] as const)("a broker's disk gives a %s quorum its metadata", async (quorum) => {
  const lab = await clusterOf(quorum, ["controller", "broker", "broker"]);
  await lab.create("orders", "3:2");
  await lab.write("orders", "a");
  await lab.stop(1, 2, 3);
  rmSync(lab.data(1), { recursive: true });
  await lab.replaceDisks(3);
  await lab.recover(2, "--controller", lab.file(1), "--yes");
  await lab.start(1, 2);
  await lab.has("orders", ["a"]);
  await lab.start(3);
  await lab.write("orders", "b");
  await lab.has("orders", ["a", "b"]);
});

test("brokers that know more than the surviving controller bring their topics along", slow, async () => {
  const lab = await clusterOf("dynamic", ["controller", "broker", "broker"]);
  await lab.create("orders", "2:3");
  const backup = `${lab.data(1)}-backup`;
  cpSync(lab.data(1), backup, { recursive: true, filter: (path) => !/(\.lock.*|disk-reserve|\.tmp)$/.test(path) });
  await lab.create("later", "2,3");
  await lab.write("orders", "a");
  for (const partition of [0, 1]) await lab.write("later", `p${partition}`, partition);
  await lab.stop(1, 2, 3);
  rmSync(lab.data(1), { recursive: true });
  cpSync(backup, lab.data(1), { recursive: true });

  expect(await lab.recover(1, "--yes")).toContain("On nodes 2, 3, run `blum cluster recover --config FILE --join");
  await lab.start(1);
  for (const id of [2, 3]) {
    await lab.recover(id, "--join", "--yes");
    await lab.start(id);
  }
  await lab.write("orders", "b");
  await lab.has("orders", ["a", "b"]);
  for (const partition of [0, 1]) await lab.has("later", [`p${partition}`], partition);
});

test.each(["joins it", "prevails"])("a node that has met another history %s, and no topic is lost", async (choice) => {
  const lab = await clusterOf("static");
  for (const topic of ["orders", "old"]) {
    await lab.create(topic, "1:2:3");
    await lab.write(topic, "first");
  }
  await lab.stop(1, 2, 3);
  await lab.replaceDisks(2, 3);
  for (const id of [2, 3]) appendFileSync(lab.file(id), "\nblumfeld.quorum.empty.voter.wait.ms=30000");
  await lab.start(2, 3);
  await lab.create("orders", "2:3");
  await lab.write("orders", "second");

  if (choice === "joins it") {
    await lab.recover(1, "--join", "--yes");
    await lab.start(1);
  } else {
    await lab.stop(2, 3);
    await lab.recover(1, "--yes");
    for (const id of [2, 3]) await lab.recover(id, "--join", "--yes");
    await lab.start(1, 2, 3);
  }
  await lab.inSync("old", 3);
  await lab.write("old", "more");
  await lab.has("old", ["first", "more"]);
  await lab.has("orders", [choice === "joins it" ? "second" : "first"]);
  await lab.has("orders-recovered", [choice === "joins it" ? "first" : "second"]);
});

test("a stray folder is adopted while the other nodes run", async () => {
  const lab = await clusterOf("static");
  const strays = () => readdirSync(lab.data(3)).filter((name) => name.endsWith("-stray"));
  await lab.create("payments", "2:3");
  await lab.write("payments", "a");
  await lab.stop(3);
  await lab.admin((admin) => admin.deleteTopics(["payments"]));
  await lab.start(3);
  await lab.stop(3);
  expect(strays()).toHaveLength(1);
  expect(await lab.recover(3, "--adopt", "--yes")).toContain("There is nothing to adopt");
  await lab.recover(3, "--adopt", "--topic", "payments", "--yes");
  await lab.start(3);
  await lab.inSync("payments", 2);
  await lab.write("payments", "b");
  await lab.has("payments", ["a", "b"]);
  expect(strays()).toEqual([]);
});
