// Tests when messages are done if several loops, or streams, read one consumer.
import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, range } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Message } from "./message.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 10);
});
afterEach(() => fixture.close());

function assigned(options = {}) {
  const consumer = fixture.consumer({ autoCommitIntervalMs: 100, ...options });
  consumer.assign([orders0]);
  return consumer;
}

async function next(loop: AsyncIterator<Message>): Promise<number> {
  return (await fixture.until(loop.next())).value.offset;
}

/** Closes the consumer, and returns the offset that it has committed. */
async function committedAtClose(consumer: { close(): Promise<void> }): Promise<number> {
  await fixture.until(consumer.close());
  return fixture.committed() ?? 0;
}

describe("two loops", () => {
  async function started() {
    const consumer = assigned();
    const slow = consumer.messages();
    const fast = consumer.messages();
    expect(await Promise.all([next(slow), next(fast)])).toEqual([0, 1]);
    return { consumer, fast, slow };
  }

  test("one does not finish the message of the other", async () => {
    const { consumer, fast, slow } = await started();
    expect([await next(slow), await next(fast), await next(fast)]).toEqual([2, 3, 4]);
    expect(await committedAtClose(consumer)).toBe(2);
  });

  test("the commit follows when the slower one goes on", async () => {
    const { consumer, fast, slow } = await started();
    expect([await next(fast), await next(fast), await next(slow)]).toEqual([2, 3, 4]);
    expect(await committedAtClose(consumer)).toBe(3);
  });

  test("the message of one that fails goes to the other", async () => {
    const { fast, slow } = await started();
    expect([await next(slow), await next(fast), await next(fast)]).toEqual([2, 3, 4]);
    await slow.return!();
    expect(await next(fast)).toBe(2);
  });

  test("a seek ends what the other has", async () => {
    const { consumer, fast } = await started();
    consumer.seek(orders0, 6);
    expect([await next(fast), await next(fast)]).toEqual([6, 7]);
    expect(await committedAtClose(consumer)).toBe(7);
  });

  test("those that start together on fetched messages keep their first ones", async () => {
    const consumer = assigned({ pollRecordsMax: 1 });
    await fixture.poll(consumer);
    const loops = [consumer.messages(), consumer.messages()];
    expect(await Promise.all(loops.map(next))).toEqual([1, 2]);
    expect(await committedAtClose(consumer)).toBe(1);
  });

  test("one that starts later does not finish the message of a running one", async () => {
    const consumer = assigned();
    const first = consumer.messages();
    expect([await next(first), await next(first), await next(consumer.messages())]).toEqual([0, 1, 2]);
    expect(await committedAtClose(consumer)).toBe(1);
  });

  test("a new iterator for each message finishes the last one, and so does poll", async () => {
    const consumer = assigned({ pollRecordsMax: 1 });
    for (const offset of range(0, 3)) expect(await next(consumer.messages())).toBe(offset);
    expect(await committedAtClose(consumer)).toBe(2);
    const second = assigned({ pollRecordsMax: 1 });
    const loop = second.messages();
    expect([await next(loop), await next(loop), await fixture.poll(second)]).toEqual([2, 3, [4]]);
    expect(await committedAtClose(second)).toBe(4);
  });
});

test("the message of a loop that fails comes again, although a poll has read on meanwhile", async () => {
  const consumer = assigned({ pollRecordsMax: 2 });
  const loop = consumer.messages();
  expect([await next(loop), await fixture.poll(consumer), await fixture.poll(consumer)]).toEqual([0, [1, 2], [3, 4]]);
  await fixture.advance(1000);
  await loop.return!();
  expect(await committedAtClose(consumer)).toBe(0);
});

test("workers that share one iterator do not finish each other's messages", async () => {
  const consumer = assigned();
  const shared = consumer.messages();
  expect([...(await Promise.all([next(shared), next(shared)])), await next(shared)]).toEqual([0, 1, 2]);
  expect(await committedAtClose(consumer)).toBe(0);
  expect(fixture.warnings).toEqual([expect.stringContaining("workers share one of its iterators")]);
});

type Pipe = (source: AsyncIterable<Message>, sink: Writable) => Promise<void>;

async function* passedOn(source: AsyncIterable<Message>): AsyncGenerator<Message> {
  for await (const message of source) yield message;
}

const pipes: Record<string, Pipe> = {
  pipeline: (source, sink) => pipeline(source, sink),
  "Readable.from": (source, sink) => pipeline(Readable.from(source), sink),
  "a generator in a pipeline": (source, sink) => pipeline(source, passedOn, sink),
};

/** A sink that takes 10 ms for each message, and fails at this offset. */
function sinkUntil(failingOffset: number): Writable {
  return new Writable({
    objectMode: true,
    write({ offset }: Message, _, done) {
      fixture.cluster.ports.timers.after(10, () => done(offset === failingOffset ? new Error("disk full") : null));
    },
  });
}

describe.each(Object.entries(pipes))("%s", (_, pipe) => {
  test("does not commit the message at which the sink fails, and gets it again", async () => {
    const consumer = assigned();
    const outcome = new Outcome(pipe(consumer.messages({ until: "end" }), sinkUntil(3)));
    await fixture.advance(1000);
    expect(String(outcome.error)).toContain("disk full");
    expect(await fixture.poll(consumer)).toContain(3);
    expect(await committedAtClose(consumer)).toBeLessThanOrEqual(3);
    expect(fixture.warnings).toEqual([expect.stringContaining("a stream reads this consumer")]);
  });

  test("commits everything if the program says so at the end", async () => {
    const consumer = assigned();
    await fixture.until(pipe(consumer.messages({ until: "end" }), sinkUntil(-1)));
    await fixture.until(consumer.commit());
    expect([await fixture.poll(consumer, 100), fixture.committed()]).toEqual([[], 10]);
  });

  test("commits what it has read between 10 and 20 seconds ago", async () => {
    void pipe(assigned(), sinkUntil(-1));
    const commits: number[] = [];
    for (const _round of range(0, 3)) {
      await fixture.advance(10_000);
      fixture.fill(0, 10);
      await fixture.advance(1000);
      commits.push(fixture.committed() ?? 0);
    }
    expect(commits).toEqual([0, 11, 21]);
  });
});

test("a program that commits by itself gets no warning", async () => {
  await fixture.until(pipeline(assigned({ autoCommit: false }).messages({ until: "end" }), sinkUntil(-1)));
  expect(fixture.warnings).toEqual([]);
});
