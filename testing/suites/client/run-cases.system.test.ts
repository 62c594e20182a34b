// One table of cases for `run` of both consumers: stopping, signals, retries, dead letters, errors and the first start.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import {
  Admin,
  Consumer,
  failureOrigin,
  type Message,
  Producer,
  type RunContext,
  ShareConsumer,
  type ShareRunOptions,
} from "@blumfeld/client";
import { afterAll, test as anyTest, beforeAll, describe, expect } from "vitest";
import { lineLogger } from "../../support/line-logger.ts";
import { letTimePass } from "../../support/real-time.ts";
import { isKafka, isOlderKafka, type Subject, startMsMax, startSubject } from "./subject.ts";

let broker: Subject;
let admin: Admin;
let producer: Producer;
let topicCount = 0;

beforeAll(async () => {
  broker = await startSubject({
    "group.initial.rebalance.delay.ms": 0,
    "group.share.min.heartbeat.interval.ms": 50,
    "group.share.heartbeat.interval.ms": 100,
    "share.coordinator.state.topic.num.partitions": 2,
  });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await Promise.all([producer.close(), admin.close()]);
  await broker.close();
});

type Handler = (value: string, context: RunContext, stop: () => void) => unknown;
type RunSettings = Pick<ShareRunOptions, "concurrency" | "retry"> & { readonly onError?: () => "skip" };

const failingAt =
  (bad: string, last: string): Handler =>
  (value, _context, stop) => {
    if (value === bad) throw new Error(`${bad} is bad`);
    if (value === last) stop();
  };

describe.each([
  ["Consumer", Consumer, { orderBy: "none" }],
  ["ShareConsumer", ShareConsumer, {}],
] as const)("%s", (_, Kind, unordered) => {
  const test = anyTest.skipIf(isOlderKafka && Kind === ShareConsumer);

  async function queueOf(...values: string[]) {
    const topic = `cases-${topicCount++}`;
    const deadLetter = `${topic}.dead`;
    await admin.createTopic({ name: topic, partitions: 1 });
    await producer.send(values.map((value) => ({ topic, value })));
    const logger = lineLogger();
    const client = { bootstrapServers: broker.bootstrap, groupId: topic, fetchWaitMsMax: 100, logger };
    /** Starts a new worker, and resolves with the values that it has finished. */
    async function run(handler: Handler, settings: RunSettings = {}, start: object = { autoOffsetReset: "earliest" }) {
      await using worker = new Kind({ ...client, ...start }) as ShareConsumer;
      worker.subscribe([topic]);
      const stop = new AbortController();
      const done: string[] = [];
      async function eachMessage(message: Message, context: RunContext): Promise<void> {
        await handler(message.valueText()!, context, () => stop.abort());
        if (!context.signal.aborted) done.push(message.valueText()!);
      }
      await worker.run({ ...unordered, ...settings, signal: stop.signal, eachMessage });
      return done.sort();
    }
    /** What a further worker gets before a new last job. */
    async function rest(): Promise<string[]> {
      await producer.send({ topic, value: "z" });
      return (await run(failingAt("", "z"))).slice(0, -1);
    }
    async function letters(): Promise<unknown[]> {
      await using reader = new Consumer({ bootstrapServers: broker.bootstrap });
      await reader.assignTopics([deadLetter], "beginning");
      const found: unknown[] = [];
      for await (const letter of reader.messages({ until: "end" }))
        found.push([letter.valueText(), failureOrigin(letter)?.attempts]);
      return found;
    }
    return { deadLetter, letters, logger, rest, run, topic };
  }

  test("a stop lets the running handlers finish, and leaves the other jobs", async () => {
    const { rest, run } = await queueOf("a", "b", "c");
    const handler: Handler = async (value, _context, stop) => {
      if (value === "b") stop();
      await letTimePass(300, "the handlers are still running when the stop arrives");
    };
    expect(await run(handler, { concurrency: 2 })).toEqual(["a", "b"]);
    expect(await rest()).toEqual(["c"]);
  });

  test("an error ends the run, aborts the other handlers, and loses none of their jobs", async () => {
    const { rest, run } = await queueOf("a", "b");
    const handler: Handler = (value, { signal }) =>
      value === "a" ? once(signal, "abort") : Promise.reject(new Error("bad"));
    await expect(run(handler, { concurrency: 2 })).rejects.toThrow("bad");
    expect(await rest()).toEqual(["a", "b"]);
  });

  test("without a dead-letter topic, a job without attempts left ends every run, and stays", async () => {
    const { rest, run } = await queueOf("a");
    // Apache Kafka counts each of these deliveries to a share group, and gives up after the fifth.
    for (let start = 0; start < (isKafka ? 4 : 6); start++)
      await expect(run(failingAt("a", ""), { retry: { attempts: 2, delays: [1] } })).rejects.toThrow("a is bad");
    expect(await rest()).toEqual(["a"]);
  });

  test("onError may skip such a job", async () => {
    const { rest, run } = await queueOf("a", "b");
    expect(await run(failingAt("a", "b"), { retry: { attempts: 1 }, onError: () => "skip" })).toEqual(["b"]);
    expect(await rest()).toEqual([]);
  });

  test("with a dead-letter topic, it is kept there after its attempts", async () => {
    const { deadLetter, letters, rest, run } = await queueOf("a");
    let callCount = 0;
    const handler: Handler = (_value, _context, stop) => {
      if (++callCount === 3) stop();
      throw new Error("bad");
    };
    await run(handler, { retry: { attempts: 3, delays: [1], deadLetter } });
    expect([await letters(), await rest()]).toEqual([[["a", 3]], []]);
  });

  test("a job that waits for its retry delays no other, and a stop keeps it", async () => {
    const { deadLetter, rest, run } = await queueOf("a", "b");
    expect(await run(failingAt("a", "b"), { retry: { delays: [600_000], deadLetter } })).toEqual(["b"]);
    expect(await rest()).toContain("a");
  });

  test("five stops while a job waits for its retry leave it in the queue or as a dead letter", async () => {
    const { deadLetter, letters, rest, run } = await queueOf("a");
    const handler: Handler = (_value, _context, stop) => {
      stop();
      throw new Error("bad");
    };
    for (let start = 0; start < 5; start++) await run(handler, { retry: { delays: [600_000], deadLetter } });
    expect([await letters(), await rest()]).toEqual(isKafka && Kind === ShareConsumer ? [[["a", 5]], []] : [[], ["a"]]);
  });

  if (Kind === ShareConsumer)
    test("a job whose last delivery reaches a stopping worker is not lost", async () => {
      const { deadLetter, letters, rest, run, topic } = await queueOf("a");
      const retry = { delays: [600_000], deadLetter };
      const interrupt: Handler = (_value, _context, stop) => {
        stop();
        throw new Error("bad");
      };
      for (let start = 0; start < 3; start++) await run(interrupt, { retry });
      let stopping: Promise<unknown> | undefined;
      async function handOver(...call: Parameters<Handler>): Promise<void> {
        await producer.send({ topic, value: "b" });
        await new Promise<void>((resolve) => {
          const stopWhileFetching: Handler = (_value, _context, stop) =>
            letTimePass(300, "the second handler's fetch reaches the broker").then(stop).then(resolve);
          stopping = run(stopWhileFetching, { retry, concurrency: 2 }, { fetchWaitMsMax: 4000 });
        });
        interrupt(...call);
      }
      await run(handOver, { retry });
      await stopping;
      expect([await letters(), await rest()]).toEqual(isKafka ? [[["a", 5]], []] : [[], ["a"]]);
    });

  test("a misspelt option of retry is named", async () => {
    const { logger, run } = await queueOf("a");
    await run(failingAt("", "a"), { retry: { deadletter: "dead" } as object });
    expect(logger.lines.join()).toContain("retry.deadletter has no effect; did you mean deadLetter?");
  });

  test.each([
    [{}, [expect.stringContaining("passes over about 2 earlier records")]],
    [{ autoOffsetReset: "latest" }, []],
  ])("a new group with the options %j says what it passes over", async (start, warnings) => {
    const { logger, run, topic } = await queueOf("a", "b");
    let done: string[] | undefined;
    const running = run(failingAt("", "z"), {}, start).then((values) => {
      done = values;
    });
    for (await sleep(1000); done === undefined; await sleep(200)) await producer.send({ topic, value: "z" });
    await running;
    expect(done).toEqual(["z"]);
    // A slow start passes over some of the later records too.
    const said = logger.lines.filter((line) => line.includes("passes over"));
    expect(said.map((line) => line.replace(/about ([2-9]|\d\d+) /, "about 2 "))).toEqual(warnings);
  });
});
