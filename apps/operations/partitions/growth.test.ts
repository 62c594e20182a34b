import { Consumer, type Message } from "@blumfeld/client";
import { expect, test } from "vitest";
import { addPartitions, growTopics, growthWarnings } from "./growth.ts";
import { expectRounds, keys, startOrders } from "./test-support/orders.ts";

test("the plan names groups, joins, state and compacted keys", async () => {
  const { admin, read, write } = await startOrders(2, { "cleanup.policy": "compact" });
  expect(await growthWarnings(admin, "orders", 4)).toEqual([]);
  const names = ["payments", "bill-sums-store-changelog", "bill-blumfeld-offsets-changelog"];
  await admin.createTopics(names.map((name) => ({ name, partitions: 2 })));
  await write();
  await Promise.all([
    read("orders", "bill"),
    read("payments", "bill"),
    read("orders", "bill-sums"),
    read("payments", "other"),
  ]);
  const patterns = [
    /^Keys of orders move.*`blum topic repartition`/,
    /unless .*: bill, bill-sums\.$/,
    /bill joins orders with payments/,
    /state of bill-sums/,
    /is compacted/,
  ];
  expect(await growthWarnings(admin, "orders", 4)).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
  expect((await growthWarnings(admin, "orders", 3))[1]).toContain("3 is not a multiple of 2");
  expect((await growthWarnings(admin, "orders", 5))[2]).toContain("choose 6 partitions");
  expect(await growthWarnings(admin, "orders", 2)).toEqual([]);
});

test("stopped and running groups get offsets in the new partitions", async () => {
  const { admin, client, read, write } = await startOrders(2);
  await write();
  await read("orders", "stopped");
  const places = [0, 1].map((partition) => ({ topic: "orders", partition, offset: 1, metadata: "{}" }));
  await admin.alterGroupOffsets("own-metadata", places);
  await admin.alterGroupOffsets("partial", places.slice(1));
  await using member = new Consumer({ ...client, groupId: "running", groupProtocol: "classic", fetchWaitMsMax: 10 });
  member.subscribe(["orders"]);
  while (member.assignment().length === 0) await member.poll(10);
  expect(await addPartitions(admin, "orders", 3)).toEqual([]);
  const added = async (groupId: string) =>
    (await admin.listGroupOffsets(groupId, [{ topic: "orders", partition: 2 }], { requireStable: true }))[0];
  const marked = { offset: 0, metadata: expect.stringMatching(/^blumfeld\.added:2:\d+$/) };
  expect(await added("stopped")).toMatchObject(marked);
  await expect.poll(() => added("running")).toMatchObject(marked);
  expect(await added("own-metadata")).toMatchObject({ offset: 0, metadata: "" });
  expect(await added("partial")).toMatchObject({ offset: -1 });
  await expect(addPartitions(admin, "orders", 1)).rejects.toMatchObject({ code: "INVALID_PARTITIONS" });
});

test("a running group gets its offsets in all topics that grow together, although one topic is refused", async () => {
  const { admin, client } = await startOrders(1);
  await admin.createTopic({ name: "payments", partitions: 1 });
  await using member = new Consumer({ ...client, groupId: "running", groupProtocol: "classic", fetchWaitMsMax: 10 });
  const names = ["orders", "payments"];
  member.subscribe(names);
  while (member.assignment().length < 2) await member.poll(10);
  const made = { error: null, warnings: [] };
  const grown = await growTopics(
    admin,
    ["missing", ...names].map((name) => ({ name, count: 2 })),
  );
  expect(grown).toMatchObject([{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }, made, made]);
  const added = names.map((topic) => ({ topic, partition: 1 }));
  expect(await admin.listGroupOffsets("running", added, { requireStable: true })).toMatchObject([
    { offset: 0 },
    { offset: 0 },
  ]);
});

test.each([true, false])("a group that begins after two growths keeps the order; autoCommit %s", async (autoCommit) => {
  const { admin, client, write } = await startOrders(1);
  for (const count of [2, 4]) {
    await write();
    await write();
    await addPartitions(admin, "orders", count, 1);
  }
  await write();
  // With one batch in each fetch, the partitions are read side by side.
  const options = { autoOffsetReset: "earliest", partitionBytesMax: 1, fetchWaitMsMax: 10, autoCommit } as const;
  await using consumer = new Consumer({ ...client, ...options, groupId: "later" });
  consumer.subscribe(["orders"]);
  const messages: Message[] = [];
  for await (const message of consumer) if (messages.push(message) === 5 * keys.length) break;
  expectRounds(messages, [0, 1, 2, 3, 4]);
});
