// Tests what the consumer does after an election that has truncated the log. It may have read records that no longer exist. The program must still see every
// record that remains in the log (KIP-320).
import { ApiKey } from "@blumfeld/core/protocol";
import fc from "fast-check";
import { beforeEach, describe, expect, test } from "vitest";
import { ModelCluster, type ModelPartition } from "../test-support/model-cluster.ts";
import { ModelGroup } from "../test-support/model-group.ts";
import { Consumer } from "./consumer.ts";
import { LogTruncatedError } from "./log-truncated.ts";
import type { ConsumerOptions } from "./options.ts";

const here = { topic: "orders", partition: 0 };
let cluster: ModelCluster;
let partition: ModelPartition;

beforeEach(() => start());

function start(): void {
  cluster = new ModelCluster(1);
  partition = cluster.createTopic("orders", 1).partitions[0]!;
}

function add(prefix: string, count: number): string[] {
  const values = Array.from({ length: count }, (_, index) => `${prefix}${index}`);
  for (const value of values)
    cluster.append(partition, (builder) => {
      builder.append(1000, null, value);
      return builder.build();
    });
  return values;
}

/** Makes another replica the leader. Its log ends at `endOffset`: the records from there on are lost. */
function elect(endOffset: number): void {
  partition.batches = partition.batches.filter(({ baseOffset }) => baseOffset < endOffset);
  partition.endOffset = endOffset;
  partition.leaderEpoch++;
}

function make(options: Partial<ConsumerOptions> = {}): Consumer {
  const { bootstrapServers, ports } = cluster;
  return new Consumer({ bootstrapServers, ports, metricsPush: false, autoCommit: false, ...options });
}

async function read(consumer: Consumer, count: number): Promise<string[]> {
  const values: string[] = [];
  for (let tries = 0; values.length < count && tries < 20; tries++)
    for (const message of await cluster.time.until(consumer.poll(1000))) values.push(`${message.value}`);
  return values;
}

describe.each(["latest", "earliest"] as const)("autoOffsetReset %s", (autoOffsetReset) => {
  test.each([0, 3, 8])(
    "after an election that cut the log, %d new records: all are read, none again",
    async (count) => {
      add("old", 10);
      const consumer = make({ autoOffsetReset });
      consumer.assign([{ ...here, startAt: "beginning" }]);
      await read(consumer, 10);
      elect(5);
      const added = add("new", count);
      expect(await read(consumer, count)).toEqual(added);
      expect(await read(consumer, 1)).toEqual([]);
      const later = add("later", 2);
      expect(await read(consumer, 2)).toEqual(later);
      await cluster.time.until(consumer.close());
    },
  );

  test("a consumer that has only waited at the end of the log goes back too", async () => {
    add("old", 10);
    const consumer = make({ autoOffsetReset });
    consumer.assign([{ ...here, startAt: "end" }]);
    expect(await cluster.time.until(consumer.position(here))).toBe(10);
    elect(5);
    const added = add("new", 8);
    expect(await read(consumer, 8)).toEqual(added);
    await cluster.time.until(consumer.close());
  });

  test("offsets that were kept with their epoch: committed, assigned and sought", async () => {
    add("old", 10);
    const group = new ModelGroup(cluster.time);
    cluster.fault = (request) => group.answer(request);
    const saved = { offset: 10, leaderEpoch: 0 };
    group.offsets.set("orders-0", saved);
    elect(5);
    const added = add("new", 8);
    const options = { autoOffsetReset, groupId: "readers", groupProtocol: "classic" } as const;
    const begin: ((consumer: Consumer) => void)[] = [
      (consumer) => consumer.subscribe(["orders"]),
      (consumer) => consumer.assign([here]),
      (consumer) => consumer.assign([{ ...here, startAt: saved }]),
      (consumer) => {
        consumer.assign([{ ...here, startAt: "end" }]);
        consumer.seek(here, saved.offset, saved);
      },
    ];
    for (const each of begin) {
      const consumer = make(options);
      each(consumer);
      expect(await read(consumer, 8)).toEqual(added);
      await cluster.time.until(consumer.close());
    }
  });
});

test("a position is committed with the epoch of the record before it", async () => {
  add("old", 4);
  elect(4);
  add("new", 4);
  const group = new ModelGroup(cluster.time);
  cluster.fault = (request) => group.answer(request);
  const consumer = make({ groupId: "readers", groupProtocol: "classic", pollRecordsMax: 1 });
  consumer.assign([{ ...here, startAt: "beginning" }]);
  const epochs: number[] = [];
  for (let count = 0; count < 8; count++) {
    await read(consumer, 1);
    await cluster.time.until(consumer.commit());
    epochs.push(group.offsets.get("orders-0")!.leaderEpoch);
  }
  expect(epochs).toEqual([0, 0, 0, 0, 1, 1, 1, 1]);
  await cluster.time.until(consumer.close());
});

test("autoOffsetReset none: the program hears where the logs differ, until it seeks", async () => {
  add("old", 10);
  const consumer = make({ autoOffsetReset: "none" });
  consumer.assign([{ ...here, startAt: 0 }]);
  await read(consumer, 10);
  elect(5);
  const added = add("new", 8);
  for (let count = 0; count < 2; count++) {
    const error = await read(consumer, 1).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(LogTruncatedError);
    const truncation = { ...here, position: 10, divergentOffset: 5, leaderEpoch: 0 };
    expect(error).toMatchObject({ code: "CLIENT_LOG_TRUNCATED", retriable: false, truncations: [truncation] });
  }
  consumer.seek(here, 5);
  expect(await read(consumer, 8)).toEqual(added);
  await cluster.time.until(consumer.close());
});

test("a broker that cannot say where an epoch ends is not asked, and its records are read", async () => {
  cluster.fault = ({ key }) => {
    if (key !== ApiKey.ApiVersions) return undefined;
    const answer = cluster.apiVersions();
    const apiKeys = answer.apiKeys.map((api) =>
      api.apiKey === ApiKey.OffsetForLeaderEpoch ? { ...api, maxVersion: 2 } : api,
    );
    return { answer: { ...answer, apiKeys } };
  };
  add("old", 10);
  const consumer = make({ autoOffsetReset: "earliest" });
  consumer.assign([{ ...here, startAt: "beginning" }]);
  await read(consumer, 10);
  elect(10);
  const added = add("new", 3);
  expect(await read(consumer, 3)).toEqual(added);
  expect(cluster.requestsOf(ApiKey.OffsetForLeaderEpoch)).toEqual([]);
  await cluster.time.until(consumer.close());
});

test("whichever replicas lead, the program has seen the whole log in the end", async () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant("add" as const), count: fc.integer({ min: 1, max: 4 }) }),
    fc.record({ kind: fc.constant("read" as const), count: fc.integer({ min: 1, max: 6 }) }),
    // "stop": a replica goes down, with a copy of the log that lacks the last batches. "elect": one of these replicas becomes the leader, with the log that it
    // had.
    fc.record({ kind: fc.constant("stop" as const), keeps: fc.integer({ min: 0, max: 6 }) }),
    fc.record({ kind: fc.constant("elect" as const), which: fc.nat() }),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 24 }), async (steps) => {
      start();
      const replicas: ModelPartition["batches"][] = [[]];
      const consumer = make({ autoOffsetReset: "earliest", pollRecordsMax: 2 });
      consumer.assign([{ ...here, startAt: "beginning" }]);
      const seen: string[] = [];
      const poll = async (): Promise<number> => {
        const messages = await cluster.time.until(consumer.poll(700));
        for (const { offset, value } of messages) seen[offset] = `${value}`;
        return messages.length;
      };
      for (const [index, one] of steps.entries()) {
        if (one.kind === "add") add(`${index}-`, one.count);
        else if (one.kind === "read") for (let count = 0; count < one.count; count++) await poll();
        else if (one.kind === "stop") replicas.push(partition.batches.slice(0, partition.batches.length - one.keeps));
        else {
          partition.batches = [...replicas[one.which % replicas.length]!];
          partition.endOffset = partition.batches.length;
          partition.leaderEpoch++;
        }
      }
      add("last-", 1);
      for (let quiet = 0; quiet < 3;) quiet = (await poll()) === 0 ? quiet + 1 : 0;
      await cluster.time.until(consumer.close());
      expect(seen.slice(0, partition.endOffset)).toEqual(cluster.valuesOf("orders", 0));
    }),
    { numRuns: 60 },
  );
});
