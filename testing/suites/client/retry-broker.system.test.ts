// Tests retries and dead letters with a broker on real sockets: every message is handled, or ends in a topic where it can be inspected and replayed.
import {
  Admin,
  Consumer,
  failureOrigin,
  type Message,
  Producer,
  type RetryOptions,
  replayDeadLetters,
} from "@blumfeld/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "./subject.ts";

let broker: Subject;
let admin: Admin;
let producer: Producer;
let bootstrapServers: string;

beforeAll(async () => {
  const properties = {
    "group.consumer.min.heartbeat.interval.ms": 50,
    "group.consumer.heartbeat.interval.ms": 100,
    "group.consumer.assignment.interval.ms": 0,
  };
  broker = await startSubject(properties);
  bootstrapServers = broker.bootstrap;
  admin = new Admin({ bootstrapServers });
  producer = new Producer({ bootstrapServers });
}, startMsMax);
afterAll(async () => {
  await producer.close();
  await admin.close();
  await broker.close();
});

async function filled(topic: string, count: number, partitions = 1): Promise<void> {
  await admin.createTopic({ name: topic, partitions });
  await producer.send(
    Array.from({ length: count }, (_, at) => ({ topic, partition: at % partitions, key: `k${at}`, value: `${at}` })),
  );
}

/** Runs the consumer until `isOver` returns true. Returns the committed offset, where a new member of the group would start. */
async function work(
  topic: string,
  retry: RetryOptions,
  handle: (message: Message) => void,
  isOver: () => boolean,
): Promise<number> {
  const consumer = new Consumer({ bootstrapServers, groupId: topic, autoOffsetReset: "earliest" });
  consumer.subscribe([topic]);
  const stop = new AbortController();
  const watch = setInterval(() => isOver() && stop.abort(), 10);
  await consumer.run({ eachMessage: (message) => handle(message), retry, signal: stop.signal });
  clearInterval(watch);
  await consumer.close();
  const [committed] = await admin.listGroupOffsets(topic).then((all) => all.filter((one) => one.topic === topic));
  return committed!.offset;
}

async function everythingIn(topic: string): Promise<Message[]> {
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics([topic], "beginning");
  const messages: Message[] = [];
  for await (const message of consumer.messages({ until: "end" })) messages.push(message);
  return messages;
}

test("in its place: the order is kept, and what fails for good goes to the dead letters", {
  timeout: 20_000,
}, async () => {
  await filled("in-place", 5);
  const calls: string[] = [];
  const committed = await work(
    "in-place",
    { attempts: 3, delays: [20, 40], deadLetter: "in-place.dead" },
    (message) => {
      const value = message.valueText()!;
      calls.push(value);
      if (value === "3" || (value === "1" && calls.filter((one) => one === "1").length < 2))
        throw new RangeError(`no ${value}`);
    },
    () => calls.includes("4"),
  );
  expect(calls).toEqual(["0", "1", "1", "2", "3", "3", "3", "4"]);
  expect(committed).toBe(5);
  const [letter, ...others] = await everythingIn("in-place.dead");
  expect([others, letter!.keyText(), letter!.valueText()]).toEqual([[], "k3", "3"]);
  expect(failureOrigin(letter!)).toMatchObject({ topic: "in-place", partition: 0, offset: 3, attempts: 3 });
  expect(letter!.header("__dlq.errors.exception.class.name")!.toString()).toBe("RangeError");
  expect(letter!.header("__dlq.errors.message")!.toString()).toBe("no 3");
});

test("in topics of their own: others go on, none is early, none is lost", { timeout: 30_000 }, async () => {
  await filled("aside", 20, 2);
  const handled: string[] = [];
  const failedAt = new Map<string, number[]>();
  // The first retry comes so late that all other messages are handled before it, even on a busy machine.
  const delays = [1_000, 300];
  await work(
    "aside",
    { topics: true, delays, deadLetter: "aside.dead" },
    (message) => {
      const value = message.valueText()!;
      const times = failedAt.get(value) ?? [];
      const isTooEarly = times.length > 0 && Date.now() - times.at(-1)! < delays[times.length - 1]! - 1;
      expect(isTooEarly).toBe(false);
      const failures = Number(value) % 5 === 0 ? 99 : Number(value) % 5 === 1 ? 1 : 0;
      if (times.length < failures) {
        failedAt.set(value, [...times, Date.now()]);
        throw new Error("not yet");
      }
      handled.push(value);
    },
    () => handled.length === 16 && [0, 5, 10, 15].every((value) => failedAt.get(`${value}`)?.length === 3),
  );
  expect(handled.slice(0, 12).every((value) => Number(value) % 5 > 1)).toBe(true);
  expect(handled.map(Number).sort((one, other) => one - other)).toEqual(
    Array.from({ length: 20 }, (_, at) => at).filter((at) => at % 5 !== 0),
  );
  const letters = await everythingIn("aside.dead");
  expect(letters.map((letter) => Number(letter.valueText())).sort((one, other) => one - other)).toEqual([0, 5, 10, 15]);
  expect(new Set(letters.map((letter) => failureOrigin(letter)!.topic))).toEqual(new Set(["aside"]));
});

test("dead letters are replayed once, to where they came from, without the marks of their failure", {
  timeout: 20_000,
}, async () => {
  await filled("again", 4);
  let isMended = false;
  const handled: string[] = [];
  let failed = 0;
  const handle = (message: Message): void => {
    if (!isMended && message.offset % 2 === 1) {
      failed++;
      throw new Error("broken");
    }
    handled.push(message.valueText()!);
    if (isMended) expect(message.headerCount).toBe(0);
  };
  const retry = { attempts: 1, deadLetter: "again.dead" };
  await work("again", retry, handle, () => failed === 2 && handled.length === 2);
  isMended = true;
  const options = { bootstrapServers, deadLetter: "again.dead" };
  expect(await replayDeadLetters(options)).toEqual({ sent: 2, skipped: 0 });
  expect(await replayDeadLetters(options)).toEqual({ sent: 0, skipped: 0 });
  await work("again", retry, handle, () => handled.length === 4);
  expect(handled).toEqual(["0", "2", "1", "3"]);

  // After nine days, a missing position has expired. Before, a user has deleted it in order to send the letters again.
  const nineDaysOn = { wallMs: () => Date.now() + 9 * 86_400_000, monotonicMs: () => performance.now() };
  await admin.deleteGroups(["again.dead.replay"]);
  expect(await replayDeadLetters(options)).toEqual({ sent: 2, skipped: 0 });
  await admin.deleteGroups(["again.dead.replay"]);
  expect(await replayDeadLetters({ ...options, ports: { clock: nineDaysOn } })).toEqual({ sent: 0, skipped: 0 });
});

test("what a producer writes of failures is not believed: no wait, no attempt less, no other topic", {
  timeout: 30_000,
}, async () => {
  await admin.createTopics(["forged", "forged.forged.retry-1", "secrets"].map((name) => ({ name, partitions: 1 })));
  const marks = (attempts: number) => ({
    "__dlq.errors.topic": "secrets",
    "__dlq.errors.offset": "7",
    "__dlq.errors.delivery.count": String(attempts),
    "__dlq.errors.retry.due": String(Date.now() + 365 * 86_400_000),
  });
  await producer.send({ topic: "forged", value: "plain", headers: marks(1e9) });
  await producer.send({ topic: "forged.forged.retry-1", value: "waiting", headers: marks(1e9) });
  await producer.send({ topic: "forged.forged.retry-1", value: "endless", headers: marks(0) });
  const calls = new Map<string, number>();
  const handle = (message: Message): void => {
    const value = message.valueText()!;
    calls.set(value, (calls.get(value) ?? 0) + 1);
    throw new Error("no");
  };
  const retry = { topics: true, delays: [50, 50], deadLetter: "forged.dead" };
  const countOf = () => [...calls.values()].reduce((sum, count) => sum + count, 0);
  await work("forged", retry, handle, () => countOf() >= 6);
  expect(Object.fromEntries(calls)).toEqual({ plain: 3, waiting: 1, endless: 2 });
  const letters = await everythingIn("forged.dead");
  expect(new Set(letters.map((letter) => failureOrigin(letter)!.topic))).toEqual(new Set(["forged"]));
  expect(failureOrigin(letters.find((letter) => letter.valueText() === "plain")!)).toMatchObject({
    partition: 0,
    offset: 0,
    attempts: 3,
  });
  expect(await everythingIn("secrets")).toEqual([]);
  await producer.send({ topic: "forged.dead", value: "letter", headers: marks(1) });
  const options = { bootstrapServers, deadLetter: "forged.dead", topics: ["forged"] };
  expect(await replayDeadLetters(options)).toEqual({ sent: 3, skipped: 1 });
  expect(await everythingIn("secrets")).toEqual([]);
});

test("without dead letters onError decides when the attempts are over", { timeout: 20_000 }, async () => {
  await filled("asked", 1);
  const consumer = new Consumer({ bootstrapServers, groupId: "asked", autoOffsetReset: "earliest" });
  consumer.subscribe(["asked"]);
  const asked: number[] = [];
  const run = consumer.run({
    eachMessage: () => Promise.reject(new Error("never")),
    retry: { delays: [10], attempts: 3 },
    onError: (_, __, attempts) => {
      asked.push(attempts);
      return "stop";
    },
  });
  await expect(run).rejects.toThrow("never");
  expect(asked).toEqual([3]);
  await consumer.close();
});
