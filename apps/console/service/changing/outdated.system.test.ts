// Tests that a change does what its preview said or nothing, whatever happens between the two.
import { Consumer, Producer } from "@blumfeld/client";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { LabCluster } from "@blumfeld/testing/support/console/lab-cluster.ts";
import { afterAll, describe, expect, test } from "vitest";
import type { ApplyLine, Change, OutdatedPlan, Plan } from "../../contract/index.ts";

const lab = await LabCluster.start({
  broker: {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  },
  services: ["registry", "connect"],
});
afterAll(() => lab[Symbol.asyncDispose]());
const { admin, bootstrapServers, producer } = lab;
const page = new ConsoleClient(lab.url);

const write = (topic: string, count: number) =>
  producer.send(Array.from({ length: count }, () => ({ topic, partition: 0, value: "x" })));
async function topicWith(name: string, count = 0) {
  await admin.createTopic({ name, partitions: 1 });
  if (count > 0) await write(name, count);
  return { name, id: (await admin.describeTopics([name]))[0]!.id };
}
async function renew(name: string): Promise<void> {
  await admin.deleteTopic(name);
  await admin.createTopic({ name, partitions: 1 });
}
const commit = (group: string, topic: string, offset: number) =>
  admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }]);
const committed = async (group: string) => (await admin.listGroupOffsets(group)).map(({ offset }) => offset);
const bound = async (topic: string, spec: "earliest" | "latest") =>
  (await admin.findOffsets([{ topic, partition: 0, spec }]))[0]!.offset;

async function planOf(change: Change): Promise<Plan> {
  const plan = await page.post("api/plan", change);
  expect(plan).toMatchObject({ id: expect.any(String) });
  return plan;
}

/** Applies a plan. `meanwhile` runs when the first line has come. `instead` is the plan that replaces an outdated one. */
async function apply({ id, typed }: Plan, meanwhile?: () => Promise<unknown>) {
  const response = await page.send("api/apply", { plan: id, typed });
  if (!response.ok) {
    const { code, plan } = (await response.json()) as OutdatedPlan;
    return { outcome: code, instead: plan };
  }
  let text = "";
  for await (const chunk of response.body!) {
    if (text === "") await meanwhile?.();
    text += Buffer.from(chunk).toString();
  }
  const lines = text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as ApplyLine);
  const failure = lines.find((line) => line.kind === "failure");
  const end = lines.find((line) => line.kind === "end");
  return {
    outcome: failure?.error.code ?? end?.outcome,
    instead: lines.find((line) => line.kind === "replanned")?.plan,
  };
}

const entry = (resourceName: string) =>
  ({
    resourceType: "topic",
    resourceName,
    patternType: "literal",
    principal: "User:ann",
    host: "*",
    operation: "read",
    permission: "allow",
  }) as const;
const register = (subject: string, text: string) =>
  page.change({ kind: "schema.register", subject, type: "AVRO", text });
const sink = (name: string, tasks: string): Change => ({
  kind: "connector.save",
  name,
  config: { "connector.class": "FileStreamSink", topics: "idle", "tasks.max": tasks },
});
const retention = (name: string, value: string): Change => ({
  kind: "settings",
  type: "topic",
  names: [name],
  values: { "retention.ms": value },
});
const quota = (user: string, rate: number): Change => ({
  kind: "quota.set",
  entity: { user },
  values: { producer_byte_rate: rate },
});
const tombstone = (topic: string): Change => ({
  kind: "records.send",
  topic,
  records: [{ key: { text: "k" }, value: null }],
});

interface Case {
  /** Each case has a topic with ten records and a group at offset 5, both of this name. */
  change(name: string, id: string): Change | Promise<Change>;
  meanwhile(name: string): Promise<unknown>;
}

const cases: Readonly<Record<string, Case>> = {
  "a move, and another move": {
    change: (group) => ({ kind: "group.move", group, to: "end" }),
    meanwhile: (name) => commit(name, name, 0),
  },
  "a move, and a commit in one more topic": {
    change: (group) => ({ kind: "group.move", group, to: "end" }),
    meanwhile: (group) => commit(group, "idle", 0),
  },
  "a move, and the deletion of the records that it would read again": {
    change: (group) => ({ kind: "group.move", group, to: "beginning" }),
    meanwhile: (topic) => admin.deleteRecords([{ topic, partition: 0, beforeOffset: 3 }]),
  },
  "an undo, and two moves that end where the group was": {
    async change(group) {
      await page.change({ kind: "group.move", group, to: "end" });
      return { kind: "group.move", group, to: "undo" };
    },
    async meanwhile(group) {
      for (const to of ["beginning", "end"] as const) await page.change({ kind: "group.move", group, to });
    },
  },
  "the deletion of a group, and a commit": {
    change: (group) => ({ kind: "group.delete", groups: [group] }),
    meanwhile: (name) => commit(name, name, 9),
  },
  "a setting, and another value": {
    change: (name) => retention(name, "7200000"),
    meanwhile: (name) => page.change(retention(name, "3600000")),
  },
  "a setting, and a namesake": { change: (name) => retention(name, "7200000"), meanwhile: renew },
  "a record, and a namesake": { change: tombstone, meanwhile: renew },
  "a record without a value, and compaction": {
    change: tombstone,
    meanwhile: (name) =>
      page.change({ kind: "settings", type: "topic", names: [name], values: { "cleanup.policy": "compact" } }),
  },
  "dead letters, and more of them": {
    change: (topic) => ({ kind: "deadLetters.send", topic }),
    meanwhile: (name) => write(name, 1),
  },
  "more partitions, and some of them": {
    change: (name, id) => ({ kind: "topic.addPartitions", topic: { name, id }, count: 3 }),
    meanwhile: (name) => admin.createPartitions([{ name, count: 2 }]),
  },
  "the deletion of a topic, and a new reader": {
    change: (name, id) => ({ kind: "topic.delete", topics: [{ name, id }] }),
    meanwhile: (name) => commit(`${name}-new`, name, 1),
  },
  "a new topic, and one of its name": {
    change: (name) => ({ kind: "topic.create", topics: [{ name: `${name}-new` }] }),
    meanwhile: (name) => topicWith(`${name}-new`),
  },
  "replicas, and a namesake": {
    async change(topic) {
      const { replicas } = (await admin.describeTopics([topic]))[0]!.partitions[0]!;
      return { kind: "replicas.move", moves: [{ topic, partition: 0, replicas }] };
    },
    meanwhile: renew,
  },
  "an entry, and the same one": {
    change: (name) => ({ kind: "access.add", entries: [entry(name)] }),
    meanwhile: (name) => admin.createAcls([entry(name)]),
  },
  "a new user, and one of that name": {
    change: (user) => ({ kind: "user.setPassword", user, password: "for-the-test" }),
    meanwhile: (name) => admin.setUserPasswords([{ name, password: "another", mechanism: "SCRAM-SHA-512" }]),
  },
  "a quota, and another one": { change: (user) => quota(user, 1000), meanwhile: (user) => page.change(quota(user, 9)) },
  "a schema, and another version": {
    change: (subject) => ({ kind: "schema.register", subject, type: "AVRO", text: '"long"' }),
    meanwhile: (subject) => register(subject, '"int"'),
  },
  "the deletion of a subject, and another version": {
    async change(subject) {
      await register(subject, '"int"');
      return { kind: "schema.delete", subject, version: null };
    },
    meanwhile: (subject) => register(subject, '"long"'),
  },
  "a compatibility level, and another one": {
    change: (subject) => ({ kind: "schema.setCompatibility", subject, level: "NONE" }),
    meanwhile: (subject) => page.change({ kind: "schema.setCompatibility", subject, level: "FULL" }),
  },
  "a connector's settings, and other ones": {
    async change(name) {
      await page.change(sink(name, "1"));
      return sink(name, "2");
    },
    meanwhile: (name) => page.change(sink(name, "3")),
  },
  "the deletion of a connector, and other settings": {
    async change(name) {
      await page.change(sink(name, "1"));
      return { kind: "connector.act", name, action: "delete" };
    },
    meanwhile: (name) => page.change(sink(name, "2")),
  },
};

await topicWith("idle");

test.each(Object.entries(cases).map(([title, one], at) => [title, one, `case${at}`] as const))(
  "a new preview takes the place of %s",
  async (_title, { change, meanwhile }, name) => {
    const { id } = await topicWith(name, 10);
    await commit(name, name, 5);
    const plan = await planOf(await change(name, id));
    await meanwhile(name);
    expect(await apply(plan)).toMatchObject({ outcome: "PLAN_OUTDATED", instead: { change: plan.change } });
  },
);

test("a move to the end skips what the preview said, not the records that have come since", async () => {
  await topicWith("busy", 10);
  await commit("busy", "busy", 5);
  const plan = await planOf({ kind: "group.move", group: "busy", to: "end" });
  await write("busy", 10);
  expect([(await apply(plan)).outcome, await committed("busy")]).toEqual(["done", [10]]);
});

test("a move of one partition leaves the others, and a partition that does not exist is refused", async () => {
  await admin.createTopic({ name: "two", partitions: 2 });
  await write("two", 10);
  const move = (partition: number, offset: number): Change => ({
    kind: "group.move",
    group: "two",
    to: { offset },
    partitions: [{ topic: "two", partition }],
  });
  const { plan } = await page.change(move(0, 99));
  expect([await committed("two"), plan.effects.at(-1)!.text]).toEqual([[10], expect.stringContaining("outside")]);
  expect(await page.post("api/plan", move(2, 1))).toMatchObject({ message: "there is no partition two-2" });
});

test("a removal of entries takes no pattern that matches others", async () => {
  const entries = [{ ...entry("any"), patternType: "any" as "literal" }];
  expect(await page.post("api/plan", { kind: "access.remove", entries })).toMatchObject({ code: "BAD_REQUEST" });
});

// Each of these waits for a countdown or a member.
describe.concurrent("while a change waits", () => {
  test("a member that commits before it leaves makes the move ask again", async () => {
    await topicWith("worked", 10);
    await using consumer = new Consumer({
      bootstrapServers,
      groupId: "worked",
      autoCommit: false,
      autoOffsetReset: "earliest",
    });
    consumer.subscribe(["worked"]);
    for await (const _ of consumer) break;
    await consumer.commit([{ topic: "worked", partition: 0, offset: 2 }]);
    const plan = await planOf({ kind: "group.move", group: "worked", to: "beginning" });
    const { instead, outcome } = await apply(plan, async () => {
      await consumer.commit([{ topic: "worked", partition: 0, offset: 9 }]);
      await consumer.close();
    });
    expect([outcome, instead!.moves[0]!.readAgain, await committed("worked")]).toEqual(["PLAN_OUTDATED", 9, [9]]);
    expect([(await apply(instead!)).outcome, await committed("worked")]).toEqual(["done", [0]]);
  });

  test("a topic that gets records is deleted only after a preview has said that more may come", async () => {
    const plan = await planOf({ kind: "topic.delete", topics: [await topicWith("growing", 1)] });
    await write("growing", 1);
    const { instead } = await apply(plan);
    expect([instead!.lost!.offsets, instead!.effects[0]!.text]).toEqual([2, expect.stringContaining("still arriving")]);
    await write("growing", 1);
    expect((await apply(instead!)).outcome).toBe("done");
  });

  test("a purge leaves the records that have come since its preview", async () => {
    const topic = await topicWith("purged", 10);
    const plan = await planOf({ kind: "records.delete", topic, before: [{ partition: 0, offset: null }] });
    await write("purged", 5);
    expect([(await apply(plan)).outcome, await bound("purged", "earliest")]).toEqual(["done", 10]);
  });

  test("an abort ends the transaction of its preview, and not the producer's next one", async () => {
    await topicWith("held");
    await commit("held", "held", 0);
    await using writer = new Producer({ bootstrapServers, transactionalId: "writer", transactionTimeoutMs: 600_000 });
    await writer.initTransactions();
    const begin = async () => {
      const transaction = writer.beginTransaction();
      await transaction.send([{ topic: "held", value: "x" }]);
      return transaction;
    };
    const shown = async () => (await page.get("api/group", { id: "held" })).transaction;
    const first = await begin();
    await expect.poll(shown).toMatchObject({ id: "writer", topic: "held", partition: 0, offset: 0 });
    const plan = await planOf({ kind: "transaction.abort", id: "writer" });
    await first.commit();
    const second = await begin();
    const { instead, outcome } = await apply(plan);
    expect([outcome, (await admin.describeTransaction("writer")).state]).toEqual(["PLAN_OUTDATED", "Ongoing"]);
    expect((await apply(instead!)).outcome).toBe("done");
    await expect(second.commit()).rejects.toThrow();
  });
});

test("the preview of a group's deletion warns of copies of its offsets", async () => {
  const { name } = await topicWith("copied-blumfeld-offsets-changelog");
  await commit("copied", name, 0);
  expect(JSON.stringify(await planOf({ kind: "group.delete", groups: ["copied"] }))).toContain(`${name} has copies`);
});
