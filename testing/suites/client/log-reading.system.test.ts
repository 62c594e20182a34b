// Tests what the admin client tells tools about logs and groups: transaction markers in a log and the end of each transaction, partitions that cannot be read,
// and the offsets of many groups.
import { Admin, aclOperations, Consumer, type LogBatch, Producer } from "@blumfeld/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { isOlderKafka, type Subject, startMsMax, startSubject } from "./subject.ts";

let broker: Subject;
let admin: Admin;

beforeAll(async () => {
  broker = await startSubject({ "transaction.state.log.min.isr": 1, "group.initial.rebalance.delay.ms": 0 });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await admin?.close();
  await broker?.close();
});

const valuesIn = (batch: LogBatch): string[] => {
  const values: string[] = [];
  const cursor = batch.cursor();
  while (cursor.next()) values.push(String(cursor.value));
  return values;
};

test("a log is shown with its marks, and each transaction with its end", async () => {
  await admin.createTopic({ name: "payments", partitions: 1 });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "payments-1" });
  await producer.initTransactions();
  const send = async (value: string, end: "commit" | "abort" | "none"): Promise<void> => {
    const transaction = await producer.beginTransaction();
    await producer.send([{ topic: "payments", value }]);
    if (end === "commit") await transaction.commit();
    else if (end === "abort") await transaction.abort();
  };
  await send("kept", "commit");
  await send("dropped", "abort");
  const read = async (offset: number) => (await admin.readLogs([{ topic: "payments", partition: 0, offset }]))[0]!;
  const ended = await read(0);
  expect(ended.error).toBeNull();
  expect(ended.batches.map((batch) => batch.mark ?? [valuesIn(batch), batch.transactionEnd])).toEqual([
    [["kept"], "committed"],
    "commit",
    [["dropped"], "aborted"],
    "abort",
  ]);
  expect(ended.nextOffset).toBe(4);
  await send("waits", "none");
  const open = await read(ended.nextOffset);
  expect(open.batches.map((batch) => [valuesIn(batch), batch.transactionEnd])).toEqual([[["waits"], null]]);
  expect([open.lastStableOffset, open.highWatermark]).toEqual([4, 5]);
});

test("one partition that cannot be read leaves the others readable", async () => {
  await admin.createTopic({ name: "orders", partitions: 2 });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send([{ topic: "orders", partition: 1, value: "one" }]);
  const places = [
    { topic: "orders", partition: 1 },
    { topic: "orders", partition: 7 },
    { topic: "nowhere", partition: 0 },
  ];
  const parts = await admin.readLogs(places.map((place) => ({ ...place, offset: 0 })));
  expect(parts.map(({ batches, error }) => error?.code ?? batches.flatMap(valuesIn))).toEqual([
    ["one"],
    "UNKNOWN_TOPIC_OR_PARTITION",
    "UNKNOWN_TOPIC_OR_PARTITION",
  ]);
  const found = await admin.findOffsets(places.map((place) => ({ ...place, spec: "latest" })));
  expect(found.map(({ error, offset }) => error?.code ?? offset)).toEqual([
    1,
    "UNKNOWN_TOPIC_OR_PARTITION",
    "UNKNOWN_TOPIC_OR_PARTITION",
  ]);
  const [behind] = await admin.readLogs([{ topic: "orders", partition: 1, offset: 99 }]);
  expect(behind!.error?.code).toBe("OFFSET_OUT_OF_RANGE");
});

test("a read waits for what is written next", async () => {
  await admin.createTopic({ name: "later", partitions: 1 });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  const reading = admin.readLogs([{ topic: "later", partition: 0, offset: 0 }], { waitMsMax: 10_000 });
  await producer.send([{ topic: "later", value: "now" }]);
  expect((await reading)[0]!.batches.flatMap(valuesIn)).toEqual(["now"]);
});

test("the offsets of many groups come together, and what the user may do with a group", async () => {
  await admin.createTopic({ name: "shared", partitions: 1 });
  const ids = Array.from({ length: 25 }, (_, at) => `reader-${at}`);
  for (const [at, id] of ids.entries())
    await admin.alterGroupOffsets(id, [{ topic: "shared", partition: 0, offset: at }]);
  const all = await admin.listOffsetsOfGroups([...ids, "nobody"]);
  expect(all.map(({ groupId, offsets }) => [groupId, offsets.map(({ offset }) => offset)])).toEqual([
    ...ids.map((id, at) => [id, [at]]),
    ["nobody", []],
  ]);
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, groupId: "reader-0" });
  await consumer.subscribe(["shared"]);
  const [plain, asked] = await Promise.all([
    admin.describeGroups(["reader-1"]),
    admin.describeGroups(["reader-1"], { includeAuthorizedOperations: true }),
  ]);
  expect(plain[0]!.authorizedOperations).toBeNull();
  expect(asked[0]!.authorizedOperations! & (1 << aclOperations.delete)).not.toBe(0);
});

test("every topic is described, page by page", async () => {
  await admin.createTopic({ name: "wide", partitions: isOlderKafka ? 5 : 2_500 });
  const counts = new Map<string, number>();
  for await (const page of admin.describeAllTopics())
    for (const { name, partitions } of page) counts.set(name, partitions.length);
  expect([counts.get("wide"), counts.get("orders")]).toEqual([isOlderKafka ? 5 : 2_500, 2]);
});
