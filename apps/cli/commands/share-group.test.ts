// Runs `blum share-group` against a broker in this process. The expected lags, and the expected results of resets, are computed by hand.
import { Admin, Producer, ShareConsumer } from "@blumfeld/client";
import { moveOf } from "@blumfeld/operations/groups/share-moves";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

let broker: RunningBroker;
const recordCount = 10;
const startedMs = Date.now();

beforeAll(async () => {
  const properties = {
    "offsets.topic.num.partitions": "2",
    "share.coordinator.state.topic.num.partitions": "1",
    "group.share.min.heartbeat.interval.ms": "50",
    "group.share.heartbeat.interval.ms": "100",
  };
  broker = await startBroker({ storage: "memory", port: 0, properties });
  expect((await blum(["topic", "create", "outbox", "-p", "1"])).code).toBe(0);
  const admin = new Admin({ bootstrapServers: broker.bootstrap });
  const changes = [{ name: "share.auto.offset.reset", operation: "set", value: "earliest" }] as const;
  await admin.alterConfigs([{ type: "group", name: "mails", changes }]);
  await admin.close();
  const producer = new Producer({ bootstrapServers: broker.bootstrap });
  // The records' timestamps are a minute apart. The last record is a minute old.
  for (let at = 0; at < recordCount; at++)
    await producer.send({
      topic: "outbox",
      partition: 0,
      value: `mail ${at}`,
      timestamp: startedMs - (recordCount - at) * 60_000,
    });
  await producer.close();
}, 30_000);
afterAll(() => broker.close());

function blum(args: readonly string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap } }, ...args);
}

async function json(...args: string[]): Promise<Record<string, unknown>> {
  const { code, error, out } = await blum(["share-group", ...args, "--json"]);
  expect(error).toBe("");
  expect(code).toBe(0);
  return JSON.parse(out) as Record<string, unknown>;
}

function memberOf(groupId: string): ShareConsumer {
  const consumer = new ShareConsumer({
    bootstrapServers: broker.bootstrap,
    groupId,
    clientId: "worker",
    acknowledgement: "explicit",
    pollRecordsMax: 20,
    fetchWaitMsMax: 100,
  });
  consumer.subscribe(["outbox"]);
  return consumer;
}

/** Takes `count` records, accepts those whose offsets are in `accepted`, and releases the others. */
async function work(consumer: ShareConsumer, count: number, accepted: readonly number[]): Promise<number[]> {
  const offsets: number[] = [];
  const untilMs = performance.now() + 50_000;
  while (offsets.length < count && performance.now() < untilMs) {
    for (const message of await consumer.poll(1000)) {
      offsets.push(message.offset);
      if (accepted.includes(message.offset)) message.accept();
      else message.release();
    }
  }
  await consumer.commit();
  return offsets.sort((one, other) => one - other);
}

const place = { topic: "outbox", partition: 0 };

test("a group at work: its member, what is assigned, start offset and lag; it is neither moved nor deleted", async () => {
  const consumer = memberOf("mails");
  await work(consumer, recordCount, [0, 1, 2, 3]);
  // The group has accepted its first four records, so its start offset is 4. The broker reports this to the coordinator only with the group's next
  // acknowledgement. So take the other six records, accept the one at offset 6 and release the rest.
  await work(consumer, 6, [6]);
  const described = await json("describe", "mails");
  const members = described.members as { memberId: string }[];
  expect(described).toMatchObject({ groupId: "mails", state: "Stable", lag: 5 });
  expect(members).toEqual([
    expect.objectContaining({ clientId: "worker", subscribedTopics: ["outbox"], assignment: [place] }),
  ]);
  expect(described.partitions).toEqual([
    expect.objectContaining({
      ...place,
      startOffset: 4,
      endOffset: recordCount,
      lag: 5,
      memberIds: [members[0]!.memberId],
      error: null,
    }),
  ]);
  expect((await json("list")).groups).toEqual([{ groupId: "mails", state: "Stable", lag: 5 }]);
  expect((await json("list", "--state", "Empty")).groups).toEqual([]);
  expect((await json("list", "--no-lag")).groups).toEqual([{ groupId: "mails", state: "Stable", lag: null }]);
  const text = (await blum(["share-group", "describe", "mails"])).out;
  expect(text).toMatch(/outbox +0 +4 +10 +5 +1\n/);
  expect(text).toMatch(/worker +\S*127\.0\.0\.1 +outbox: 0\n/);
  const refused = await blum(["share-group", "reset", "mails", "--to", "earliest", "--yes"]);
  expect(refused.code).toBe(1);
  expect(refused.error).toMatch(/has 1 members/);
  expect((await blum(["share-group", "delete", "mails"])).code).toBe(1);
  await consumer.close();
}, 40_000);

test("a reset shows what it would do, and does it when told to", async () => {
  // A reset forgets all acknowledgements. So five records that were acknowledged will be read again: 0 to 3, which are before the start offset, and 6, which is
  // after it.
  const toEarliest = { ...place, from: 4, to: 0, readAgain: 5, skipped: 0 };
  expect(await json("reset", "mails", "--to-earliest")).toEqual({
    group: "mails",
    executed: false,
    readAgain: 5,
    skipped: 0,
    partitions: [toEarliest],
  });
  expect((await blum(["share-group", "reset", "mails", "--to", "earliest"])).out).toMatch(
    /5 records would be read again, 0 skipped\. Nothing was changed\./,
  );
  expect((await json("describe", "mails")).partitions).toEqual([expect.objectContaining({ startOffset: 4 })]);
  const toLatest = await json("reset", "mails", "--to-latest");
  expect(toLatest.partitions).toEqual([{ ...place, from: 4, to: 10, readAgain: 0, skipped: 5 }]);
  const time = new Date(startedMs - 2.5 * 60_000).toISOString();
  expect((await json("reset", "mails", "--to", time)).partitions).toEqual([
    expect.objectContaining({ from: 4, to: 8 }),
  ]);
  expect((await json("reset", "mails", "--to", "earliest", "--yes")).executed).toBe(true);
  expect((await json("describe", "mails")).partitions).toEqual([expect.objectContaining({ startOffset: 0 })]);
  const consumer = memberOf("mails");
  expect(await work(consumer, recordCount, [])).toEqual(Array.from({ length: recordCount }, (_, at) => at));
  await consumer.close();
  await json("reset", "mails", "--topic", "outbox", "--to", "latest", "--execute");
  expect((await json("describe", "mails")).lag).toBe(0);
}, 40_000);

test("what a reset cannot do it says", async () => {
  expect((await blum(["share-group", "reset", "mails"])).code).toBe(2);
  expect((await blum(["share-group", "reset", "mails", "--to-earliest", "--to-latest"])).code).toBe(2);
  expect((await blum(["share-group", "reset", "mails", "--to-datetime", "whenever"])).code).toBe(2);
  expect((await blum(["share-group", "reset", "nobody", "--to-earliest"])).code).toBe(1);
  expect((await blum(["share-group", "reset", "mails", "--topic", "none", "--to-earliest"])).code).toBe(1);
  expect((await blum(["share-group", "describe", "nobody"])).code).toBe(1);
});

test("what would be read again and skipped", () => {
  const at = (startOffset: number, lag: number | null) => ({ ...place, startOffset, lag });
  expect(moveOf(at(4, 6), 0, 10)).toMatchObject({ readAgain: 4, skipped: 0 });
  expect(moveOf(at(4, 2), 4, 10)).toMatchObject({ readAgain: 4, skipped: 0 });
  expect(moveOf(at(4, 2), 9, 10)).toMatchObject({ readAgain: 1, skipped: 2 });
  expect(moveOf(at(4, null), 9, 10)).toMatchObject({ readAgain: 0, skipped: 5 });
  expect(moveOf(at(-1, null), 0, 10)).toMatchObject({ from: -1, readAgain: null, skipped: null });
});

test("a topic is forgotten, then the group is deleted; a consumer group of the name is left alone", async () => {
  expect((await json("delete", "mails", "--topic", "outbox")).groups).toEqual([
    { groupId: "mails", topic: "outbox", error: null },
  ]);
  expect((await json("describe", "mails")).partitions).toEqual([]);
  expect((await json("delete", "mails")).groups).toEqual([{ groupId: "mails", error: null }]);
  expect((await json("list")).groups).toEqual([]);
  const admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.alterGroupOffsets("ledger", [{ ...place, offset: 3 }]);
  expect((await blum(["share-group", "delete", "ledger"])).code).toBe(1);
  expect(await admin.listGroupOffsets("ledger")).toHaveLength(1);
  await admin.close();
});

test("deleted records do not count as lag", async () => {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  const place = { topic: "short", partition: 0 };
  await producer.send(["a", "b", "c", "d"].map((value) => ({ ...place, value })));
  await admin.alterShareGroupOffsets("late", [{ ...place, startOffset: 0 }]);
  for (const offset of [1, 4]) {
    await admin.deleteRecords([{ ...place, beforeOffset: offset }]);
    expect((await json("describe", "late")).lag).toBe(4 - offset);
  }
});
