// Dead letters are listed, and return once, to the group that has failed.
import { randomBytes } from "node:crypto";
import {
  Admin,
  Consumer,
  type ConsumerOptions,
  fitFailedRecords,
  KafkaError,
  listDeadLetters,
  type Message,
  Producer,
  type ReplayOptions,
  type RunMessages,
  replayDeadLetters,
  SendListError,
} from "@blumfeld/client";
import { clientError } from "@blumfeld/client/base/errors.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { lineLogger } from "../../support/line-logger.ts";
import { type Subject, startMsMax, startSubject } from "./subject.ts";

const slow = { timeout: 60_000 };
const patiently = { timeout: 30_000, interval: 20 };
const client = { bootstrapServers: "", logger: lineLogger() };
let broker: Subject;
let admin: Admin;
let producer: Producer;

beforeAll(async () => {
  broker = await startSubject({
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.min.isr": 1,
    "group.consumer.assignment.interval.ms": 0,
  });
  client.bootstrapServers = broker.bootstrap;
  admin = new Admin(client);
  producer = new Producer({ ...client, requestBytesMax: 5e6 });
}, startMsMax);
afterAll(async () => {
  await Promise.all([admin.close(), producer.close()]);
  await broker.close();
});

function member(groupId: string, topic: string, options: Partial<ConsumerOptions> = {}): Consumer {
  const consumer = new Consumer({
    ...client,
    groupId,
    autoOffsetReset: "earliest",
    isolationLevel: "read_committed",
    ...options,
  });
  onTestFinished(() => consumer.close());
  consumer.subscribe([topic]);
  return consumer;
}

/** Runs until the handler has had `count` calls, and returns their messages. */
async function handle(consumer: Consumer, count: number, options: RunMessages): Promise<Message[]> {
  const messages: Message[] = [];
  const stop = new AbortController();
  await consumer.run({
    ...options,
    signal: stop.signal,
    eachMessage(message, context) {
      if (messages.push(message) === count) stop.abort();
      return options.eachMessage(message, context);
    },
  });
  await consumer.close();
  return messages;
}

const working = (deadLetter: string) => ({ retry: { attempts: 1, deadLetter, redelivery: true }, eachMessage() {} });
const failing = (deadLetter: string) => ({
  ...working(deadLetter),
  eachMessage: () => Promise.reject(new Error("broken")),
});

async function waiting(deadLetter: string): Promise<string[]> {
  const lines: string[] = [];
  for await (const { error, group, origin } of listDeadLetters({ ...client, deadLetter }))
    lines.push(`${group} ${origin?.topic}@${origin?.offset} ${origin?.attempts} ${error}`);
  return lines;
}

async function values(topic: string): Promise<unknown[]> {
  await using consumer = new Consumer({ ...client, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const all = [];
  for await (const message of consumer.messages({ until: "end" })) all.push(message.valueText());
  return all;
}

test(
  "groups that share a dead-letter topic get their own letters, once and at their original place",
  slow,
  async () => {
    const deadLetter = "orders.dead";
    const { timestamp } = await producer.send({ topic: "orders", key: "k", value: "a", headers: { trace: "7" } });
    for (const group of ["mail", "ship"]) await handle(member(group, "orders"), 1, failing(deadLetter));
    expect(await waiting(deadLetter)).toEqual(["mail orders@0 1 broken", "ship orders@0 1 broken"]);
    expect(await replayDeadLetters({ ...client, deadLetter, failedGroup: "ship" })).toEqual({ sent: 1, skipped: 0 });
    await handle(member("ship", "orders"), 1, failing(deadLetter));
    expect(await waiting(deadLetter)).toEqual(["mail orders@0 1 broken", "ship orders@0 1 broken"]);
    expect(await replayDeadLetters({ ...client, deadLetter, audience: "auto" })).toMatchObject({ sent: 2 });
    expect(await replayDeadLetters({ ...client, deadLetter, failedGroup: "mail" })).toMatchObject({ sent: 0 });
    await admin.deleteGroups(["mail"]);
    for (const group of ["mail", "ship"]) {
      const again = (await handle(member(group, "orders", { autoOffsetReset: "latest" }), 1, working(deadLetter)))[0]!;
      expect([again.topic, again.offset, again.timestamp]).toEqual(["orders", 0, timestamp]);
      expect([again.keyText(), again.valueText(), String(again.header("trace"))]).toEqual(["k", "a", "7"]);
    }
    expect(await values("orders")).toEqual(["a"]);
  },
);

test("a letter that cannot go to its group alone is refused, or the other groups are named", slow, async () => {
  const options = { ...client, deadLetter: "shared.dead" };
  await producer.send({ topic: "shared", value: "a" });
  await handle(member("manual", "shared", { autoCommit: false }), 1, failing("shared.dead"));
  for (const group of ["manual", "other"])
    await admin.alterGroupOffsets(group, [{ topic: "shared", partition: 0, offset: 1 }]);
  await expect(replayDeadLetters({ ...options, audience: "group" })).rejects.toThrow(
    "manual-blumfeld-redelivery is missing",
  );
  await admin.createTopic({ name: "manual-blumfeld-redelivery" });
  void member("manual", "shared").run({ eachMessage() {} });
  await expect.poll(() => admin.describeGroups(["manual"]), patiently).toMatchObject([{ state: "Stable" }]);
  await expect(replayDeadLetters({ ...options, audience: "group" })).rejects.toThrow("none of its members reads");
  const onOtherGroups = vi.fn();
  await replayDeadLetters({ ...options, audience: "auto", onOtherGroups });
  expect([onOtherGroups.mock.calls, await values("shared")]).toEqual([[["shared", ["other"]]], ["a", "a"]]);
});

test("a redelivered record of a topic that the worker does not read never reaches its handler", slow, async () => {
  await admin.createTopic({ name: "own" });
  const letterOf = (value: string) => ({
    topic: "strict-blumfeld-redelivery",
    value,
    headers: { "__dlq.errors.topic": value },
  });
  await producer.send(["foreign", "own"].map(letterOf));
  const [first] = await handle(member("strict", "own"), 1, { eachMessage() {}, retry: { deadLetter: "own.dead" } });
  expect([first!.valueText(), await values("own.dead")]).toEqual(["own", ["foreign"]]);
  expect(await waiting("own.dead")).toEqual([expect.stringContaining("strict foreign@0")]);
  await replayDeadLetters({ ...client, deadLetter: "own.dead", audience: "group", to: () => "own" });
  const [renamed] = await handle(member("strict", "own"), 1, working("own.dead"));
  expect([renamed!.topic, renamed!.valueText(), await values("own")]).toEqual(["own", "foreign", []]);
});

test.each([false, true])(
  "a transactional run writes each result and letter once; retry topics: %s",
  slow,
  async (topics) => {
    const topic = `pay-${topics}`;
    const deadLetter = `${topic}.dead`;
    await admin.createTopic({ name: `${topic}.out` });
    await producer.send(["good", "bad"].map((value) => ({ topic, value })));
    await using transaction = new Producer({ ...client, transactionalId: topic });
    const consumer = member(topic, topic);
    let failures = 0;
    const running = consumer.run({
      transaction,
      retry: { delays: [0], deadLetter, topics },
      async eachMessage(message, context) {
        await context.transaction.send({ topic: `${topic}.out`, value: message.value });
        if (message.valueText() === "bad" && ++failures <= 2) throw new Error("broken");
      },
    });
    await expect.poll(() => waiting(deadLetter), patiently).toEqual([`${topic} ${topic}@1 2 broken`]);
    await expect
      .poll(() => consumer.committed([{ topic, partition: 0 }]), patiently)
      .toMatchObject([{ offset: 2, metadata: `blumfeld-worker:${deadLetter}:` }]);
    await replayDeadLetters({ ...client, deadLetter, audience: "group" });
    await expect.poll(() => values(`${topic}.out`), patiently).toEqual(["good", "bad"]);
    await consumer.close();
    await running;
  },
);

test.each(["new", "existing", "transactional"])(
  "a large record becomes a dead letter and returns: %s",
  slow,
  async (topic) => {
    const deadLetter = `${topic}.dead`;
    const value = randomBytes(1_100_000);
    await admin.createTopic({ name: topic, configs: { "max.message.bytes": "1100100" } });
    if (topic === "existing") await admin.createTopic({ name: deadLetter });
    await producer.send({ topic, value });
    await using transaction = new Producer({ ...client, transactionalId: topic });
    const consumer = member(topic, topic);
    const options = failing(deadLetter);
    const running = topic === "transactional" ? consumer.run({ ...options, transaction }) : consumer.run(options);
    await expect.poll(() => waiting(deadLetter), patiently).toEqual([`${topic} ${topic}@0 1 broken`]);
    await consumer.close();
    await running;
    await replayDeadLetters({ ...client, deadLetter, audience: "group" });
    const [again] = await handle(member(topic, topic), 1, working(deadLetter));
    expect([again!.value!.equals(value), String(again!.header("__dlq.errors.group"))]).toEqual([true, topic]);
  },
);

test("a worker can do without a redelivery topic", slow, async () => {
  await producer.send({ topic: "plain", value: "a" });
  await handle(member("plain", "plain"), 1, { eachMessage() {}, retry: { deadLetter: "dead", redelivery: false } });
  expect((await admin.listTopics()).map(({ name }) => name)).not.toContain("plain-blumfeld-redelivery");
});

test("the neighbours of a refused letter are not sent twice", slow, async () => {
  const options = { ...client, deadLetter: "mixed.dead" };
  await admin.createTopics([{ name: "wide" }, { name: "narrow", configs: { "max.message.bytes": "10" } }]);
  await producer.send(
    ["wide", "narrow", "wide"].map((to, at) => ({
      topic: "mixed.dead",
      value: `${at}`,
      headers: { "__dlq.errors.topic": to },
    })),
  );
  await expect(replayDeadLetters(options)).rejects.toThrow();
  await expect(replayDeadLetters(options)).rejects.toThrow();
  expect(await replayDeadLetters({ ...options, to: () => "wide" })).toEqual({ sent: 1, skipped: 0 });
  expect(await values("wide")).toEqual(["0", "2", "1"]);
});

/** A topic and a group of this name, whose messages have failed and were replayed. Returns the dead-letter topic. */
async function replayed(topic: string, ...texts: string[]): Promise<string> {
  const deadLetter = `${topic}.dead`;
  await producer.send(texts.map((value) => ({ topic, partition: 0, value })));
  await handle(member(topic, topic), texts.length, failing(deadLetter));
  await replayDeadLetters({ ...client, deadLetter, failedGroup: topic });
  return deadLetter;
}

test("a handler that commits a letter's offset does not move its group back", slow, async () => {
  const deadLetter = await replayed("aware", "a", "b");
  const consumer = member("aware", "aware");
  let committed: unknown;
  await handle(consumer, 1, {
    ...working(deadLetter),
    async eachMessage({ offset, partition, topic }) {
      await consumer.commit([{ topic, partition, offset: offset + 1 }]);
      committed = await consumer.committed([{ topic, partition }]);
    },
  });
  expect(committed).toMatchObject([{ offset: 2 }]);
});

test("a handler that logs a letter's offset beside its work gets it, with a warning", slow, async () => {
  const deadLetter = await replayed("logs", "a");
  const lines: string[] = [];
  const eachMessage = ({ offset, value }: Message) => lines.push(`${offset} ${value}`);
  await handle(member("logs", "logs"), 1, { retry: { deadLetter }, eachMessage });
  expect([lines, await waiting(deadLetter)]).toEqual([["0 a"], []]);
  expect(client.logger.lines.join()).toContain("has read the old offset");
});

test("a letter of which the handler reads only the offset waits for the next replay", slow, async () => {
  const deadLetter = await replayed("passes", "a");
  await handle(member("passes", "passes"), 1, { retry: { deadLetter }, eachMessage: ({ offset }) => offset });
  expect(await waiting(deadLetter)).toEqual([expect.stringContaining("may have skipped it, so another replay")]);
});

test("a worker that keeps its own positions returns a letter without calling its handler", slow, async () => {
  const deadLetter = await replayed("ledger", "a");
  const consumer = member("ledger", "ledger");
  consumer.subscribe(["ledger"], {
    onAssigned(partitions) {
      for (const where of partitions) if (where.topic === "ledger") consumer.seek(where, 1);
    },
  });
  const eachMessage = vi.fn();
  void consumer.run({ retry: { deadLetter }, eachMessage });
  await expect.poll(() => waiting(deadLetter), patiently).toEqual([expect.stringContaining("calls seek")]);
  expect(eachMessage).not.toHaveBeenCalled();
});

test.each([
  ["guarded", true, undefined, ["a", "a"]],
  ["declared", true, true, ["a"]],
  ["unaware", false, undefined, ["a"]],
])(
  "a letter gets a new offset if its handler may skip the old one: %s",
  slow,
  async (topic, reads, redelivery, wanted) => {
    const deadLetter = `${topic}.dead`;
    await producer.send({ topic, value: "a" });
    const consumer = member(topic, topic);
    const onAssigned = vi.fn();
    consumer.subscribe([topic], { onAssigned });
    await handle(consumer, 1, {
      retry: { attempts: 1, deadLetter, redelivery },
      async eachMessage(message) {
        if (reads && message.offset < 0) return;
        throw new Error(`${JSON.stringify(message)} is broken`);
      },
    });
    expect(await replayDeadLetters({ ...client, deadLetter, audience: "auto" })).toMatchObject({ sent: 1 });
    expect([await values(topic), onAssigned.mock.calls.flat(2)]).toEqual([wanted, [{ topic, partition: 0 }]]);
  },
);

test("letters that wait for a worker without redelivery are named, or become dead letters again", slow, async () => {
  const deadLetter = await replayed("off", "a");
  const manual = member("off", "off", { autoCommit: false });
  void manual.run(working(deadLetter));
  await expect.poll(() => client.logger.lines.join(), patiently).toContain("wait in off-blumfeld-redelivery");
  await manual.close();
  const handled = handle(member("off", "off"), 1, { eachMessage() {}, retry: { deadLetter, redelivery: false } });
  await expect.poll(() => waiting(deadLetter), patiently).toEqual([expect.stringContaining("set to false")]);
  await replayDeadLetters({ ...client, deadLetter, audience: "auto" });
  expect((await handled)[0]!.offset).toBe(1);
});

/** Writes one batch of letters of the topic and group with this name. Returns the options for their replay. */
async function lettersOf(name: string, texts: readonly string[], configs = {}) {
  const deadLetter = `${name}.dead`;
  await admin.createTopics([{ name, configs }, { name: deadLetter }]);
  const headers = { "__dlq.errors.topic": name, "__dlq.errors.group": name };
  await producer.send(texts.map((value) => ({ topic: deadLetter, value, headers })));
  return { ...client, deadLetter, audience: "topic" } as const;
}

/** As `onProgress`, this ends a replay between the brokers' acknowledgement and its commit. */
function kill(): never {
  throw new Error("killed");
}

test.each([undefined, "cut"])("an interrupted replay of group %s is continued exactly", slow, async (failedGroup) => {
  const topic = failedGroup ?? "cut-all";
  const options = await lettersOf(topic, ["a", "a", "b", "c"]);
  const to = ({ offset }: Message) => (offset % 2 === 0 ? topic : null);
  await expect(replayDeadLetters({ ...options, failedGroup, to, onProgress: kill })).rejects.toThrow("killed");
  await producer.send({ topic, value: "c", timestamp: Date.now() + 1000 });
  await expect(replayDeadLetters({ ...options, onProgress: kill })).rejects.toThrow("killed");
  expect(await replayDeadLetters(options)).toEqual({ sent: 0, skipped: 0 });
  expect(await values(topic)).toEqual(["a", "b", "c", "a", "c"]);
});

test.each([
  ["all-all", undefined, undefined],
  ["all-one", undefined, "all-one"],
  ["one-all", "one-all", undefined],
])(
  "a replay waits for another one whose letters are on their way (%s)",
  slow,
  async (topic, failedGroup, otherGroup) => {
    const options = await lettersOf(topic, ["a", "b"]);
    let second: Promise<unknown> | undefined;
    beforeNextSend(
      () =>
        new Promise((onWait) => {
          second = replayDeadLetters({ ...options, failedGroup: otherGroup, onWait });
        }),
    );
    expect(await replayDeadLetters({ ...options, failedGroup })).toEqual({ sent: 2, skipped: 0 });
    expect(await second).toEqual({ sent: 0, skipped: 0 });
    expect(await values(topic)).toEqual(["a", "b"]);
  },
);

function beforeNextSend(delay: () => Promise<unknown>): void {
  const spy = vi.spyOn(Producer.prototype, "send").mockImplementationOnce(async (records: unknown) => {
    spy.mockRestore();
    await delay();
    return producer.send(records as never) as never;
  });
}

test("replays that begin together send each letter once", slow, async () => {
  const options = await lettersOf("together", ["a", "b"]);
  const groups = [undefined, undefined, "together", "together"];
  const results = await Promise.all(groups.map((failedGroup) => replayDeadLetters({ ...options, failedGroup })));
  expect(results.map(({ sent }) => sent).sort()).toEqual([0, 0, 0, 2]);
  expect(await values("together")).toEqual(["a", "b"]);
  expect(client.logger.lines.join()).toContain("waiting for another replay that uses group together.dead.replay");
});

/** Does what the coordinator does to a frozen replay, and then runs another one. */
async function overtake(options: ReplayOptions): Promise<void> {
  await admin.removeMembers(`${options.deadLetter}.replay`, null);
  await replayDeadLetters(options);
}

test.each([undefined, "frozen"])(
  "a replay of group %s that has lost its lock changes nothing",
  slow,
  async (failedGroup) => {
    const topic = failedGroup ?? "frozen-all";
    const options = { ...(await lettersOf(topic, ["a", "b"])), failedGroup };
    const spy = vi.spyOn(Admin.prototype, "listGroups").mockImplementationOnce(async () => {
      spy.mockRestore();
      await overtake(options);
      return [];
    });
    await expect(replayDeadLetters(options)).rejects.toThrow(/has lost its lock(?!;)/);
    expect([await values(topic), await waiting(options.deadLetter)]).toEqual([["a", "b"], []]);
  },
);

test("a replay that loses its lock just after its commit sends nothing", slow, async () => {
  const options = { ...(await lettersOf("late", ["a", "b"])), failedGroup: "late" };
  const spy = vi.spyOn(Admin.prototype, "alterGroupOffsets").mockImplementationOnce(async (...commit) => {
    spy.mockRestore();
    const results = await admin.alterGroupOffsets(...commit);
    await overtake(options);
    return results;
  });
  await expect(replayDeadLetters(options)).rejects.toThrow("in partition 0 may have been set back to 0");
  expect(await values("late")).toEqual(["a", "b"]);
});

test("a replay that loses its lock while it sends reports the repeats", slow, async () => {
  const options = await lettersOf("overtaken", ["a"]);
  beforeNextSend(() => overtake(options));
  await expect(replayDeadLetters(options)).rejects.toThrow("may have sent 1 of the letters in partition 0 too");
});

test("a letter whose acknowledgement was lost is not sent again", slow, async () => {
  const options = await lettersOf("unanswered", ["a"]);
  const spy = vi.spyOn(Producer.prototype, "send").mockImplementationOnce(async (records: unknown) => {
    spy.mockRestore();
    await producer.send(records as never);
    const lost = clientError("CLIENT_TIMEOUT", "no answer");
    throw new SendListError(lost, [lost]);
  });
  await expect(replayDeadLetters(options)).rejects.toThrow("no answer");
  await replayDeadLetters(options);
  expect(await values("unanswered")).toEqual(["a"]);
});

test("a replay that cannot recognize what has arrived says so", slow, async () => {
  const options = await lettersOf("stamped", ["a"], { "message.timestamp.type": "LogAppendTime" });
  await expect(replayDeadLetters({ ...options, onProgress: kill })).rejects.toThrow("killed");
  expect(await replayDeadLetters(options)).toMatchObject({ sent: 1 });
  expect(client.logger.lines.join()).toContain("may be repeated in stamped");
});

test("a group's position that the user may not read stops a replay, if there can be one", slow, async () => {
  const untouched = await lettersOf("untouched", ["a"]);
  const hidden = await lettersOf("hidden", ["a"]);
  await replayDeadLetters({ ...hidden, failedGroup: "hidden" });
  const list = admin.listGroupOffsets.bind(admin);
  const denial = new KafkaError({ code: "GROUP_AUTHORIZATION_FAILED", message: "denied", retriable: false });
  const spy = vi.spyOn(Admin.prototype, "listGroupOffsets");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation((group) => (group.includes(".of.") ? Promise.reject(denial) : list(group)));
  await expect(replayDeadLetters(hidden)).rejects.toThrow("Describe on the group hidden.dead.replay.of.hidden");
  expect(await replayDeadLetters(untouched)).toMatchObject({ sent: 1 });
});

test("a topic for failed records gets its source's size limit, unless it has its own", slow, async () => {
  const limit = (bytes: number) => ({ "max.message.bytes": String(bytes) });
  await admin.createTopics([
    { name: "big", configs: limit(5e6) },
    { name: "set", configs: limit(99) },
    { name: "unset" },
  ]);
  const fit = (name: string) => fitFailedRecords(admin, { topic: { name }, sources: ["big"], logger: client.logger });
  await expect.poll(() => fit("missing"), patiently).toEqual({ name: "missing", configs: limit(5_032_768) });
  await Promise.all([fit("set"), fit("unset")]);
  expect(client.logger.lines.join()).toContain("set refuses failed records of more than 99 bytes");
  await expect
    .poll(() => admin.describeConfigs([{ type: "topic", name: "unset" }], { keys: ["max.message.bytes"] }), patiently)
    .toMatchObject([{ entries: [{ value: "5032768" }] }]);
});
