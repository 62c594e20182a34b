// Tests members of a classic group whose handlers take longer than the session timeout. The model coordinator removes members without heartbeats.
import { afterEach, beforeEach, expect, test } from "vitest";
import { ModelCluster } from "../../test-support/model-cluster.ts";
import { ModelGroup } from "../../test-support/model-group.ts";
import { Consumer } from "../consumer.ts";
import type { ConsumerOptions } from "../options.ts";
import { type AnyAssignor, assignorsByName } from "./assignors.ts";

const topic = "orders";
const sessionTimeoutMs = 6000;
const handlerMs = 20_000;
let cluster: ModelCluster;
let group: ModelGroup;
let consumers: Consumer[];
/** The messages for which a handler was called. */
let begun: string[];

beforeEach(() => {
  cluster = new ModelCluster(1);
  group = new ModelGroup(cluster.time);
  cluster.fault = (request) => group.answer(request);
  consumers = [];
  begun = [];
  cluster.createTopic(topic, 2).partitions.forEach((partition, index) => {
    cluster.append(partition, (builder) => {
      builder.append(1000, null, `of ${index}`, []);
      return builder.build();
    });
  });
});
afterEach(async () => {
  await cluster.time.until(Promise.all(consumers.map((consumer) => consumer.close())));
});

const sleep = (ms: number): Promise<void> => new Promise((resolve) => void cluster.time.after(ms, resolve));

function member(options: Partial<ConsumerOptions> = {}): Consumer {
  const consumer = new Consumer({
    bootstrapServers: cluster.bootstrapServers,
    ports: cluster.ports,
    groupId: "readers",
    groupProtocol: "classic",
    autoOffsetReset: "earliest",
    heartbeatIntervalMs: 1000,
    sessionTimeoutMs,
    ...options,
  });
  consumers.push(consumer);
  return consumer;
}

function run(consumer: Consumer): void {
  const eachMessage = async (message: { valueText(): string | null }): Promise<void> => {
    begun.push(message.valueText()!);
    await sleep(handlerMs);
  };
  void consumer.run({ concurrency: 2, eachMessage });
}

test.each([
  ["eager", "range"],
  ["cooperative", "cooperative-sticky"],
])(
  "%s: a member that finishes its work while another joins stays in the group, and no message is handled twice",
  async (_, assignor) => {
    const first = member({ assignors: [assignor] });
    first.subscribe([topic]);
    run(first);
    await cluster.time.advance(3000);
    expect([...begun].sort()).toEqual(["of 0", "of 1"]);
    const second = member({ assignors: [assignor] });
    second.subscribe([topic]);
    run(second);
    await cluster.time.advance(3 * handlerMs);
    expect(group.expired).toEqual([]);
    expect([...begun].sort()).toEqual(["of 0", "of 1"]);
    expect([...group.offsets].map(([where, { offset }]) => [where, offset]).sort()).toEqual([
      [`${topic}-0`, 1],
      [`${topic}-1`, 1],
    ]);
    expect([first, second].map((consumer) => consumer.assignment().length)).toEqual([1, 1]);
  },
);

test("a leader that takes longer than its session to divide the partitions stays in the group", async () => {
  const range = assignorsByName.get("range")!;
  const slow: AnyAssignor = {
    ...range,
    assign: async (members, counts) => {
      await sleep(2 * sessionTimeoutMs);
      return range.assign(members, counts);
    },
  };
  const leader = member({ assignors: [slow] });
  leader.subscribe([topic]);
  run(leader);
  await cluster.time.advance(3 * sessionTimeoutMs);
  expect([group.expired, group.generation, leader.assignment().length]).toEqual([[], 1, 2]);
});

test("a member that finishes its work too late for the rebalance knows that it lost its partitions, and commits nothing", async () => {
  const lost: number[] = [];
  const late = member({ assignors: ["range"], pollIntervalMsMax: handlerMs / 2 });
  late.subscribe([topic], { onRebalance: ({ isLost, revoked }) => void (isLost && lost.push(revoked.length)) });
  run(late);
  await cluster.time.advance(3000);
  const other = member({ assignors: ["range"], pollIntervalMsMax: handlerMs / 2 });
  other.subscribe([topic]);
  // During this poll, the other member joins the group, and the group removes the late member.
  await cluster.time.until(other.poll(handlerMs / 2 + 2000));
  expect(group.expired).toEqual(["member-1"]);
  await cluster.time.advance(handlerMs / 2 - 3000);
  // The late member, whose handlers took too long, has committed nothing. Offsets of 0 do not count, because the other member may have committed its start
  // offset.
  expect([...group.offsets.values()].filter(({ offset }) => offset > 0)).toEqual([]);
  await cluster.time.until(other.poll(handlerMs));
  // This member had two partitions when it was removed, and got one of them back when it joined again. So only one is reported as lost.
  expect(lost).toEqual([1]);
});
