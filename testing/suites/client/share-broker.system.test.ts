// Tests share consumers with a broker on real sockets: each record is held by one member at a time and is finished once, whatever happens to the members.

import { once } from "node:events";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AcknowledgementOutcome,
  Admin,
  Consumer,
  failureOrigin,
  Producer,
  ShareConsumer,
  type ShareConsumerOptions,
} from "@blumfeld/client";
import { ShareNode } from "@blumfeld/client/share/share-node.ts";
import { seededRandom } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { afterAll, test as anyTest, beforeAll, describe, expect, vi } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { isOlderKafka, type Subject, startMsMax, startSubject } from "./subject.ts";

const test = anyTest.skipIf(isOlderKafka);

let broker: Subject;
let admin: Admin;
let producer: Producer;
let bootstrapServers: string;
/** Locks are renewed after half of this time, so the tests survive a pause of the process of up to a second. */
const lockMs = 2000;

beforeAll(async () => {
  const properties = {
    "group.share.min.heartbeat.interval.ms": 50,
    "group.share.heartbeat.interval.ms": 100,
    "group.share.min.record.lock.duration.ms": lockMs,
    "group.share.record.lock.duration.ms": lockMs,
    "share.coordinator.state.topic.num.partitions": 2,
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
  const changes = [{ name: "share.auto.offset.reset", operation: "set", value: "earliest" }] as const;
  await admin.alterConfigs([{ type: "group", name: topic, changes }]);
  await producer.send(
    Array.from({ length: count }, (_, at) => ({ topic, partition: at % partitions, value: `${at}` })),
  );
}

function memberOf(topic: string, options: Partial<ShareConsumerOptions> = {}): ShareConsumer {
  const consumer = new ShareConsumer({ bootstrapServers, groupId: topic, fetchWaitMsMax: 100, ...options });
  consumer.subscribe([topic]);
  return consumer;
}

test("implicit: what was handed out is accepted with the next asking", { timeout: 30_000 }, async () => {
  await filled("implicit", 30, 2);
  const reported: AcknowledgementOutcome[] = [];
  const first = memberOf("implicit", { onAcknowledged: (outcome) => reported.push(outcome) });
  const values: string[] = [];
  for await (const message of first) {
    values.push(message.valueText()!);
    expect(message.deliveryCount).toBe(1);
    if (values.length === 30) break;
  }
  await first.commit();
  expect(reported.flatMap(({ error, offsets }) => (error === null ? offsets : []))).toHaveLength(30);
  await first.close();
  await using second = memberOf("implicit");
  await producer.send({ topic: "implicit", partition: 0, value: "new" });
  let polled = await second.poll(3000);
  while (polled.length === 0) polled = await second.poll(3000);
  expect(polled.map((message) => message.valueText())).toEqual(["new"]);
});

test.each([7, 17])(
  "a batch that arrives with a flipped bit in byte %i comes again, with those behind it",
  async (at) => {
    const topic = `damaged-${at}`;
    await filled(topic, 1);
    await producer.send({ topic, value: "1" });
    const { fetch } = ShareNode.prototype;
    const spy = vi.spyOn(ShareNode.prototype, "fetch").mockImplementation(async function (this: ShareNode, ...asked) {
      const answer = await fetch.apply(this, asked);
      const records = answer.responses[0]?.partitions[0]?.records;
      if (records?.length) {
        records[at]! ^= 1;
        spy.mockRestore();
      }
      return answer;
    });
    await using member = memberOf(topic);
    await expect(member.poll(20_000)).rejects.toMatchObject({ code: "CLIENT_CORRUPT_BATCH" });
    const values: unknown[] = [];
    for await (const message of member) if (values.push(message.valueText()) === 2) break;
    expect(values).toEqual(["0", "1"]);
  },
);

test("implicit: one loop does not accept the message of another, which comes again if that fails", async () => {
  await filled("two-loops", 6);
  await using consumer = memberOf("two-loops");
  const failing = consumer.messages();
  const working = consumer.messages();
  const [first] = await Promise.all([failing.next(), working.next()]);
  await working.next();
  await failing.return!();
  for await (const { deliveryCount, offset } of working) {
    if (offset !== first.value.offset) continue;
    expect(deliveryCount).toBe(2);
    break;
  }
});

test("implicit: a stream gets a warning", async () => {
  await filled("streamed", 1);
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) };
  await using consumer = memberOf("streamed", { logger: { ...logger, child: () => logger } });
  await once(Readable.from(consumer), "data");
  expect(warnings).toContainEqual(expect.stringContaining("a stream reads this share consumer"));
});

test("explicit: accepted, released, rejected", { timeout: 30_000 }, async () => {
  await filled("explicit", 9);
  await using consumer = memberOf("explicit", { acknowledgement: "explicit" });
  const seen = new Map<number, number[]>();
  let left = 9;
  for await (const message of consumer) {
    const { deliveryCount, offset } = message;
    seen.set(offset, [...(seen.get(offset) ?? []), deliveryCount]);
    if (offset % 3 === 0) message.accept();
    else if (offset % 3 === 1) message.reject();
    else if (deliveryCount < 3) message.release();
    else message.accept();
    expect(() => message.accept()).toThrow(/already acknowledged/);
    if (offset % 3 !== 2 || deliveryCount === 3) left--;
    if (left === 0) break;
  }
  await consumer.commit();
  expect(consumer.heldCount).toBe(0);
  expect([...seen.values()].map((counts) => counts.join())).toEqual(
    Array.from({ length: 9 }, (_, offset) => (offset % 3 === 2 ? "1,2,3" : "1")),
  );
  expect(await consumer.poll(500)).toEqual([]);
});

test("a lock that runs out gives the record to another; renewed, it stays", { timeout: 30_000 }, async () => {
  await filled("locks", 2);
  await using slow = memberOf("locks", { acknowledgement: "explicit", pollRecordsMax: 2 });
  const held = [];
  while (held.length < 2) held.push(...(await slow.poll(1000)));
  await using other = memberOf("locks", { acknowledgement: "explicit" });
  const got: { offset: number; deliveryCount: number }[] = [];
  const startedMs = performance.now();
  const reading = (async () => {
    while (got.length === 0 && performance.now() - startedMs < 10_000) {
      for (const message of await other.poll(200)) {
        got.push({ offset: message.offset, deliveryCount: message.deliveryCount });
        message.accept();
      }
    }
    await other.commit();
  })();
  for (let round = 0; round < 5; round++) {
    await letTimePass(lockMs / 2.5, "the lock would expire if it were not renewed");
    await held[0]!.renew();
  }
  await reading;
  expect(got).toEqual([{ offset: held[1]!.offset, deliveryCount: 2 }]);
  held[1]!.accept();
  await expect(slow.commit()).rejects.toMatchObject({ code: "INVALID_RECORD_STATE" });
  held[0]!.accept();
  await slow.commit();
});

test("members that come and go: every record is done, none by two", { timeout: 60_000 }, async () => {
  const count = 2000;
  await filled("moving-share", count, 3);
  // A member that closes releases its records, and each of them has then used up a delivery. So raise the limit of deliveries. Otherwise a record could be
  // archived before any member has handled it.
  const changes = [{ name: "share.delivery.count.limit", operation: "set", value: "10" }] as const;
  await admin.alterConfigs([{ type: "group", name: "moving-share", changes }]);
  const random = seededRandom(3);
  const done = new Map<string, number>();
  const start = () => {
    const taken = new Map<string, string>();
    const consumer = memberOf("moving-share", {
      acknowledgement: "explicit",
      pollRecordsMax: 50,
      // A record counts as done only once the broker has confirmed its acknowledgement.
      onAcknowledged: ({ error, offsets, partition }) => {
        if (error !== null) return;
        for (const offset of offsets) {
          const value = taken.get(`${partition}:${offset}`);
          if (value !== undefined) done.set(value, (done.get(value) ?? 0) + 1);
        }
      },
    });
    const run = (async () => {
      for await (const message of consumer) {
        const where = `${message.partition}:${message.offset}`;
        taken.delete(where);
        if (random.below(10) === 0) message.release();
        else {
          taken.set(where, message.valueText()!);
          message.accept();
        }
        if (random.below(50) === 0) await letTimePass(1, "some records take longer");
      }
    })();
    return { consumer, run };
  };
  const members = [start(), start()];
  for (let round = 0; done.size < count && round < 400; round++) {
    const before = done.size;
    for (let waits = 0; waits < 20 && done.size === before; waits++) await sleep(50);
    if (members.length < 4 && random.below(2) === 0) members.push(start());
    else if (members.length > 1) {
      const { consumer, run } = members.splice(random.below(members.length), 1)[0]!;
      await consumer.close();
      await run;
    }
  }
  for (const { consumer, run } of members) {
    await consumer.close();
    await run;
  }
  expect(done.size).toBe(count);
  expect([...done.values()].filter((times) => times !== 1)).toEqual([]);
});

test.each([
  [{ groupId: "" }, /groupId is empty/],
  [{ groupId: "g", acknowledgement: "later" as "explicit" }, /acknowledgement=later is not implicit or explicit/],
  [{ groupId: "g", pollRecordsMax: 0 }, /pollRecordsMax=0/],
])("options %j are refused", (options, message) => {
  expect(() => new ShareConsumer({ bootstrapServers, ...options })).toThrow(message);
});

test("run: each is done once, also where it takes longer than its lock; what fails for good is a dead letter", {
  timeout: 30_000,
}, async () => {
  await filled("run", 20);
  const calls = new Map<string, number>();
  const done: string[] = [];
  const stop = new AbortController();
  const deadLetters = async (): Promise<unknown[]> => {
    await using reader = new Consumer({ bootstrapServers });
    await reader.assignTopics(["run.dead"], "beginning");
    const letters: unknown[] = [];
    for await (const letter of reader.messages({ until: "end" }))
      letters.push([letter.valueText(), failureOrigin(letter)]);
    return letters;
  };
  const members = [1, 2].map(() => memberOf("run", { pollRecordsMax: 5 }));
  await Promise.all(
    members
      .map((member) =>
        member.run({
          concurrency: 3,
          signal: stop.signal,
          retry: { attempts: 3, delays: [20, 1.5 * lockMs], deadLetter: "run.dead" },
          eachMessage: async (message) => {
            const value = message.valueText()!;
            calls.set(value, (calls.get(value) ?? 0) + 1);
            if (value === "3") await letTimePass(1.5 * lockMs, "the handler outlasts its lock");
            if (value === "7" || (value === "5" && calls.get(value)! < 2)) throw new Error("not now");
            done.push(value);
          },
        }),
      )
      .concat(
        (async () => {
          while (done.length < 19 || calls.get("7") !== 3) await sleep(20);
          await expect.poll(deadLetters).not.toEqual([]);
          stop.abort();
        })(),
      ),
  );
  await Promise.all(members.map((member) => member.close()));
  expect(done.map(Number).sort((one, other) => one - other)).toEqual(
    Array.from({ length: 20 }, (_, at) => at).filter((at) => at !== 7),
  );
  expect([calls.get("5"), calls.get("7"), calls.get("3")]).toEqual([2, 3, 1]);
  expect(await deadLetters()).toMatchObject([["7", { topic: "run", offset: 7, attempts: 3 }]]);
});

/** The offset and the delivery count of the next message that this member gets. */
async function nextOf(member: ShareConsumer): Promise<[number, number]> {
  const { value } = await member.messages().next();
  return [value.offset, value.deliveryCount];
}

describe("a program that fails or stops", { timeout: 30_000 }, () => {
  test("the message whose error ended a loop comes again, and the one before it does not", async () => {
    await filled("loop-error", 2);
    await using member = memberOf("loop-error");
    const read = async (): Promise<void> => {
      for await (const message of member) if (message.offset === 1) throw new Error("the mail server is down");
    };
    await expect(read()).rejects.toThrow("the mail server is down");
    expect(await nextOf(member)).toEqual([1, 2]);
  });

  test.each(["throws", "rejects"])("an onAcknowledged that %s does not fail the commit", async (how) => {
    await filled(`listener-${how}`, 2);
    const onAcknowledged = (): Promise<void> => {
      if (how === "throws") throw new Error("the metrics are down");
      return Promise.reject(new Error("the metrics are down"));
    };
    await using member = memberOf(`listener-${how}`, { onAcknowledged });
    await nextOf(member);
    await member.commit();
    expect(await nextOf(member)).toEqual([1, 1]);
  });

  test("a handler may close its consumer, and no further handler begins", async () => {
    await filled("closing", 3);
    const first = memberOf("closing");
    const handled: number[] = [];
    await first.run({
      eachMessage: async (message) => {
        await first.close();
        handled.push(message.offset);
      },
    });
    expect(handled).toEqual([0]);
    await using second = memberOf("closing");
    expect((await nextOf(second))[0]).toBe(1);
  });

  test("timers run between the attempts that onError asks for", async () => {
    await filled("retrying", 1);
    await using member = memberOf("retrying");
    const stop = new AbortController();
    let isRepaired = false;
    await member.run({
      signal: stop.signal,
      eachMessage: () => {
        if (!isRepaired) throw new Error("not yet");
        stop.abort();
      },
      onError: (_error, _message, attempts) => {
        setImmediate(() => {
          isRepaired = true;
        });
        return attempts === 1 ? "retry" : "stop";
      },
    });
    expect(isRepaired).toBe(true);
  });
});
