// What an application does about aborted and deleted input, missing topics, and instances that come and go.
import { Producer, type Serde, string } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock } from "@blumfeld/host/process";
import { type KafkaStreams, StreamsBuilder, type Topology } from "@blumfeld/streams";
import { expect, onTestFinished, test, vi } from "vitest";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const timeout = 120_000;
const patiently = { timeout };
const world = new World({ "group.initial.rebalance.delay.ms": 0, "group.min.session.timeout.ms": 1000 });
const classic = { groupProtocol: "classic", heartbeatIntervalMs: 100 } as const;

function copying(from: string, to: string): Topology {
  const builder = new StreamsBuilder();
  builder.stream(from, text).to(to, text);
  return builder.build();
}

async function send(topic: string, values: readonly string[]): Promise<void> {
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(values.map((value) => ({ topic, key: value, value })));
}

function recordingLogger() {
  const warnings: string[] = [];
  return { warnings, logger: { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) } };
}

const committed = async (group: string) => (await world.admin.listGroupOffsets(group)).map(({ offset }) => offset);
const tasksOf = (app: KafkaStreams) => app.metadataForLocalThreads().flatMap(({ activeTasks }) => activeTasks);

test("at least once can leave out aborted records, and the lag reaches 0 after transactions", async () => {
  await world.createTopics({ payments: 1, paid: 1 });
  await using writer = new Producer({ bootstrapServers: world.bootstrapServers, transactionalId: "payer" });
  await writer.initTransactions();
  for (const value of ["aborted", "good", "aborted"]) {
    const transaction = writer.beginTransaction();
    await transaction.send({ topic: "payments", key: "k", value });
    await (value === "good" ? transaction.commit() : transaction.abort());
  }
  await using app = world.newApp(copying("payments", "paid"), {
    applicationId: "pay",
    isolationLevel: "read_committed",
  });
  await app.start();
  await expect.poll(() => committed("pay"), patiently).toEqual([6]);
  expect(await world.recordsOf("paid", 1)).toEqual(["k=good"]);
});

test("records that were deleted unread stop the application, or are counted", { timeout }, async () => {
  await world.createTopics({ aged: 1, rest: 1 });
  await send("aged", ["a", "b", "c", "d", "e"]);
  await world.admin.alterGroupOffsets("aged", [{ topic: "aged", partition: 0, offset: 1 }]);
  await world.admin.deleteRecords([{ topic: "aged", partition: 0, beforeOffset: 4 }]);
  const printed = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => printed.mockRestore());
  const listeners = process.listenerCount("beforeExit");
  await using strict = world.newApp(copying("aged", "rest"), { applicationId: "aged", autoOffsetReset: "none" });
  await strict.start();
  await until(() => strict.state === "error");
  // The program does not listen, so the error is printed, and decides about the exit code until the program reads it.
  expect(printed.mock.calls.join()).toContain("deleted 3 unread records of aged-0, offsets 1 to 3, and offsetReset is");
  const withFailure = process.listenerCount("beforeExit");
  expect(strict.failure).toBeInstanceOf(Error);
  expect([withFailure > 0, process.listenerCount("beforeExit")]).toEqual([true, listeners]);
  await strict.close();

  await using app = world.newApp(copying("aged", "rest"), { applicationId: "aged" });
  await app.start();
  expect(await world.recordsOf("rest", 1)).toEqual(["e=e"]);
  expect(app.droppedRecords()).toMatchObject([{ reason: "deletedUnread", count: 3, last: { offset: 3 } }]);
  expect(printed.mock.calls.join()).toContain("the application continues with the records that are left");
});

test.each(["streams", "classic"] as const)(
  "a missing source is named, and stops the application (%s)",
  { timeout },
  async (groupProtocol) => {
    const { logger, warnings } = recordingLogger();
    const options = { applicationId: `absent-${groupProtocol}`, groupProtocol, logger, taskTimeoutMs: 200 };
    await using app = world.newApp(copying("absent", "absent"), options);
    await app.start().catch(() => {});
    await until(() => app.state === "error");
    expect(String(app.failure)).toMatch(/source topics are still missing after taskTimeoutMs, 200 ms \(.*absent/);
    expect(warnings.join()).toContain("the topic absent does not exist");
  },
);

test("a missing sink does not hold up close, and the handler may drop its records", { timeout }, async () => {
  await world.createTopics({ letters: 1 });
  await send("letters", ["a"]);
  const { logger, warnings } = recordingLogger();
  const builder = new StreamsBuilder();
  builder.stream("letters", text).to((key) => `nowhere-${key}`, text);
  // Without giving up, close would wait for longer than this test may take.
  const clients = { producer: { blockMsMax: 10 * timeout } };
  const waiting = world.newApp(builder.build(), { applicationId: "letters", logger, clients });
  await waiting.start();
  await until(() => warnings.join().includes("the topic nowhere-a does not exist"));
  await waiting.close();
  expect(await committed("letters")).toEqual([]);

  await using app = world.newApp(builder.build(), {
    applicationId: "letters",
    logger,
    clients: { producer: { blockMsMax: 500 } },
    productionErrorHandler: () => "continue",
  });
  await app.start();
  await expect.poll(() => committed("letters"), patiently).toEqual([1]);
  expect(app.droppedRecords()).toMatchObject([{ processor: "nowhere-a", reason: "refused", count: 1 }]);
});

test("close gives up a commit that takes too long, and releases the state", { timeout }, async () => {
  await world.createTopics({ calls: 1 });
  await send("calls", ["a"]);
  let isCalled = false;
  const builder = new StreamsBuilder();
  const never = () => {
    isCalled = true;
    return new Promise<string>(() => {});
  };
  builder
    .stream("calls", text)
    .mapValuesAsync(never, { timeoutMs: 10 * timeout })
    .toTable({ ...text, store: "calls" });
  const app = world.newApp(builder.build(), { applicationId: "calls", logger: silentLogger });
  await app.start();
  await until(() => isCalled);
  await app.close({ timeoutMs: 50 });
  expect(app.state).toBe("closed");
  await app.close();
  await app.cleanUp();
  expect([app.failure, await committed("calls")]).toEqual([null, []]);
});

test.each([{ groupProtocol: "streams" } as const, classic])(
  "an instance without tasks runs ($groupProtocol)",
  async (options) => {
    const name = `spare-${options.groupProtocol}`;
    await world.createTopics({ [name]: 1, [`${name}-out`]: 1 });
    await using first = world.newApp(copying(name, `${name}-out`), { ...options, applicationId: name });
    await using second = world.newApp(copying(name, `${name}-out`), { ...options, applicationId: name });
    for (const app of [first, second]) {
      await app.start();
      await until(() => app.state === "running");
    }
    expect([first, second].flatMap(tasksOf)).toHaveLength(1);
  },
);

test("global tables run without a group, and are read again after a pause that outlasts deletions", async () => {
  await world.createTopics({ prices: 1 });
  await send("prices", ["tea", "milk"]);
  const builder = new StreamsBuilder();
  builder.globalTable("prices", { ...text, store: "prices" });
  let pausedMs = 0;
  const clock = { ...systemClock, wallMs: () => systemClock.wallMs() + pausedMs };
  await using app = world.newApp(builder.build(), { applicationId: "prices", ports: { clock } });
  await app.start();
  await until(() => app.state === "running");
  expect((await app.query("prices").get("tea"))?.value).toBe("tea");
  expect((await world.admin.listGroups()).map(({ groupId }) => groupId)).not.toContain("prices");
  // Like compaction, this removes a key without a tombstone that the application could read.
  await world.admin.deleteRecords([{ topic: "prices", partition: 0, beforeOffset: 1 }]);
  pausedMs = 2 * 86_400_000;
  await expect.poll(async () => (await app.query("prices").all()).map(({ key }) => key), patiently).toEqual(["milk"]);
});

test("a task warms up before it moves, and a static member gets its tasks back after a restart", async () => {
  await world.createTopics({ rows: 2 });
  const keys = Array.from({ length: 40 }, (_, index) => `key ${index}`);
  await send("rows", keys);
  const builder = new StreamsBuilder();
  builder.table("rows", { ...text, store: "rows" });
  const newApp = (groupInstanceId: string) =>
    world.newApp(
      builder.build(),
      { ...classic, applicationId: "rows", acceptableRecoveryLag: 0, groupInstanceId },
      groupInstanceId,
    );
  await using first = newApp("first");
  await first.start();
  await expect.poll(async () => (await committed("rows")).reduce((sum, each) => sum + each, 0), patiently).toBe(40);
  await using second = newApp("second");
  const events: string[] = [];
  second.setStandbyUpdateListener({ onUpdateSuspended: (...args) => void events.push(String(args.at(-1))) });
  second.setGlobalStateRestoreListener({
    onRestoreEnd: (_changelog, _store, count) => void events.push(`restored ${count}`),
  });
  await second.start();
  await until(() => tasksOf(second).length === 1);
  expect(events).toEqual(["promoted", "restored 0"]);

  const own = tasksOf(second);
  const states = [] as string[];
  await until(() => first.state === "running");
  first.onStateChange((state) => states.push(state));
  await second.close();
  await using again = newApp("second");
  await again.start();
  await until(() => again.state === "running");
  expect([tasksOf(again), states]).toEqual([own, []]);
});

test("the session timeout of a streams group is set, or a warning says why not", { timeout }, async () => {
  await world.createTopics({ beats: 1, beaten: 1 });
  const { logger, warnings } = recordingLogger();
  for (const sessionTimeoutMs of [50_000, 10]) {
    await using app = world.newApp(copying("beats", "beaten"), { applicationId: "beats", logger, sessionTimeoutMs });
    await app.start();
  }
  const name = "streams.session.timeout.ms";
  const [group] = await world.admin.describeConfigs([{ type: "group", name: "beats" }], { keys: [name] });
  expect(group!.entries).toMatchObject([{ name, value: "50000" }]);
  expect(warnings.join()).toContain(`the brokers refuse ${name}=10 for the group beats`);
});

test("a record waits for the schema of a topic that a function has chosen, and none is repeated", {
  timeout,
}, async () => {
  await world.createTopics({ mixed: 1, sorted: 1, "sorted-b": 1 });
  const known = new Set<string>();
  const fetching: Serde<string> = {
    ...string(),
    prepareWrite: (_value, { topic }) =>
      known.has(topic) ? null : Promise.resolve().then(() => void known.add(topic)),
  };
  const seen: string[] = [];
  const builder = new StreamsBuilder();
  builder
    .stream("mixed", text)
    .peek((_key, value) => void seen.push(value))
    .to((key) => (key === "b" ? "sorted-b" : "sorted"), { key: string(), value: fetching });
  await send("mixed", ["a", "b", "c"]);
  await using app = world.newApp(builder.build(), { applicationId: "mixed" });
  await app.start();
  expect([await world.recordsOf("sorted", 2), await world.recordsOf("sorted-b", 1)]).toEqual([["a=a", "c=c"], ["b=b"]]);
  expect(seen).toEqual(["a", "b", "c"]);
});
