// Slow work of a share consumer on a real broker with a simulated clock, where a lock lasts 3,000 ms.
import { sleep } from "@blumfeld/core/base";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, onTestFinished, test } from "vitest";
import { ShareConsumer } from "./share-consumer.ts";

const shortLocks = { "group.share.record.lock.duration.ms": 3000, "group.share.min.record.lock.duration.ms": 3000 };

async function queueOf(count: number, configs: Record<string, string> = {}, brokers = 1) {
  const cluster = await startCluster({ brokers, properties: shortLocks });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const place = { topic: "jobs", partition: 0 };
  await cluster.admin().createTopics([{ name: "jobs", partitions: 1, replicationFactor: brokers }]);
  await cluster.producer().send(Array.from({ length: count }, () => ({ ...place, value: "job" })));
  const admin = cluster.admin();
  await admin.alterShareGroupOffsets("workers", [{ ...place, startOffset: 0 }]);
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value, operation: "set" as const }));
  await admin.alterConfigs([{ type: "group", name: "workers", changes }]);
  const logger = lineLogger();
  const acknowledged: number[] = [];
  function member(): ShareConsumer {
    const consumer = new ShareConsumer({
      ...cluster.clientOptions,
      groupId: "workers",
      logger,
      onAcknowledged: ({ offsets }) => acknowledged.push(...offsets),
    });
    consumer.subscribe(["jobs"]);
    return consumer;
  }
  /** What another member gets, as offset:deliveryCount. */
  async function rest(): Promise<string[]> {
    await using other = member();
    return (await other.poll(2000)).map(({ deliveryCount, offset }) => `${offset}:${deliveryCount}`);
  }
  return {
    acknowledged,
    cluster,
    rest,
    worker: member(),
    warnings: () => logger.lines.filter((line) => line.includes("may be delivered again")),
    work: (workMs: number) => sleep(cluster.clientOptions.ports!.timers!, workMs),
    simulate: (program: () => Promise<void>) => cluster.clock.until(program()),
  };
}

test.each([700, 4000])("a run whose fetch outlasts the lock handles each message once (%i ms each)", async (workMs) => {
  const { acknowledged, rest, simulate, warnings, work, worker } = await queueOf(6);
  await simulate(async () => {
    await worker.run({
      async eachMessage({ offset }) {
        await work(workMs);
        if (offset === 5) await worker.close();
      },
    });
    expect(await rest()).toEqual([]);
  });
  expect([acknowledged, warnings()]).toEqual([[0, 1, 2, 3, 4, 5], []]);
});

test.each([0, 4])("so does a loop that renews each message %i times", async (renewals) => {
  const { rest, simulate, work, worker } = await queueOf(3);
  await simulate(async () => {
    for await (const message of worker) {
      for (let done = 0; done < renewals; done++) await work(2000).then(() => message.renew());
      await work(2200);
      if (message.offset === 2) break;
    }
    await worker.commit();
    await worker.close();
    expect(await rest()).toEqual([]);
  });
});

test("a slow stop repeats no handled message, and uses up no delivery of the others", async () => {
  const { rest, simulate, work, worker } = await queueOf(5);
  const stop = new AbortController();
  await simulate(async () => {
    await worker.run({
      concurrency: 2,
      signal: stop.signal,
      onError: () => ({ retryAfterMs: 1e6 }),
      async eachMessage({ offset }) {
        if (offset === 0) throw new Error("bad order");
        await work(offset === 1 ? 7000 : 100);
        stop.abort();
      },
    });
    await worker.close();
    expect(await rest()).toEqual(["0:1", "3:1", "4:1"]);
  });
});

test("the locks end with the run, also if the consumer stays open", async () => {
  const { rest, simulate, worker } = await queueOf(2);
  const stop = new AbortController();
  await simulate(async () => {
    await worker.run({ signal: stop.signal, eachMessage: () => stop.abort() });
    expect(await rest()).toEqual(["1:1"]);
    await worker.close();
  });
});

test("a loop's message that outlasts its lock is the only one that is delivered again", async () => {
  const { rest, simulate, warnings, work, worker } = await queueOf(3);
  await simulate(async () => {
    for await (const { offset } of worker) {
      await work(offset === 0 ? 3300 : 10);
      if (offset === 2) break;
    }
    await expect(worker.commit()).rejects.toMatchObject({ code: "INVALID_RECORD_STATE" });
    await worker.close();
    expect(await rest()).toEqual(["0:2"]);
  });
  expect(warnings()).toHaveLength(1);
});

test("a stalled loop loses its messages, and its commit reports a refusal that came before it", async () => {
  const { rest, simulate, warnings, work, worker } = await queueOf(2);
  await simulate(async () => {
    const { value } = await worker.messages().next();
    expect(await work(6000).then(rest)).toEqual(["0:2", "1:2"]);
    value.accept();
    await work(1200);
    expect(warnings()).toEqual([expect.stringContaining("an acknowledgement has failed")]);
    await expect(worker.commit()).rejects.toMatchObject({ code: "INVALID_RECORD_STATE" });
    await worker.commit();
    await worker.close();
  });
});

test("a group that forbids renewals gets one warning, and its acknowledgements still count", async () => {
  const { rest, simulate, warnings, work, worker } = await queueOf(1, { "share.renew.acknowledge.enable": "false" });
  await simulate(async () => {
    await worker.run({ eachMessage: () => work(2800).then(() => void worker.close()) });
    await worker.close();
    expect(await rest()).toEqual([]);
  });
  expect(warnings()).toEqual([expect.stringContaining("locks were not renewed")]);
});

test("a poll whose messages outlast their lock gets a warning with the remedy", async () => {
  const { simulate, warnings, work, worker } = await queueOf(1);
  await simulate(async () => {
    await worker.poll(2000);
    await work(3100);
    await worker.poll(2000);
    await worker.close();
  });
  expect(warnings()).toEqual([expect.stringContaining("lower pollRecordsMax")]);
});

test.each(["restart", "new leader"])(
  "after a %s, the buffered messages wait for their next delivery",
  async (event) => {
    const { cluster, simulate, work, worker } = await queueOf(4, {}, event === "restart" ? 1 : 2);
    const handled: number[] = [];
    const messages = worker.messages();
    await cluster.clock.until(messages.next());
    await (event === "restart" ? cluster.restartBroker() : cluster.moveLeader("jobs"));
    await simulate(async () => {
      await work(2000);
      for await (const { offset } of messages) {
        handled.push(offset);
        if (offset === 3) break;
      }
      await worker.close();
    });
    expect(handled).toEqual([0, 1, 2, 3]);
  },
);

test("an acknowledgement just before the lock's end does not wait for the next round", async () => {
  const { rest, simulate, work, worker } = await queueOf(1);
  await simulate(async () => {
    const [message] = await worker.poll(2000);
    await work(2800);
    message!.accept();
    expect(await rest()).toEqual([]);
    await worker.close();
  });
});

test("a run does not retry its copy of a message whose lock is gone", async () => {
  const { cluster, simulate, work, worker } = await queueOf(2);
  const running = worker.run({
    eachMessage: ({ offset }) => (offset === 0 ? Promise.reject(new Error("bad order")) : busy),
    onError: () => ({ retryAfterMs: 1e6 }),
  });
  let finish = () => {};
  const busy = new Promise<void>((resolve) => {
    finish = resolve;
  });
  await simulate(() => work(2000));
  expect(worker.heldCount).toBe(2);
  await cluster.restartBroker();
  await simulate(() => work(2500));
  expect(worker.heldCount).toBe(0);
  finish();
  await simulate(() => worker.close().then(() => running));
});

test("a new leader of one partition leaves the buffered messages of another", async () => {
  const { cluster, simulate, work, worker } = await queueOf(2, {}, 2);
  await simulate(() => worker.close());
  const admin = cluster.admin();
  const places = [0, 1].map((partition) => ({ topic: "pair", partition }));
  await admin.createTopics([{ name: "pair", partitions: 2, replicationFactor: 2 }]);
  await cluster.producer().send([...places, ...places].map((place) => ({ ...place, value: "job" })));
  await admin.alterShareGroupOffsets(
    "pair",
    places.map((place) => ({ ...place, startOffset: 0 })),
  );
  const consumer = cluster.shareConsumer({ groupId: "pair", logger: lineLogger() });
  consumer.subscribe(["pair"]);
  const { value } = await cluster.clock.until(consumer.messages().next());
  await simulate(() => work(200));
  expect(consumer.heldCount).toBe(4);
  await cluster.moveLeader("pair", { partition: 1 - value.partition });
  await simulate(() => work(2000));
  expect(consumer.heldCount).toBe(2);
});
