// Tests changes of topics and settings with a real broker: their plans, and how the console tells what was changed.

import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { expect, test } from "vitest";

const { admin, page, producer } = await startConsoleFixture();

test("a deletion can be stopped, names who reads the topic, and hits no namesake", async () => {
  await admin.createTopic({ name: "old", partitions: 1 });
  await producer.send([{ topic: "old", value: "1" }]);
  await admin.alterGroupOffsets("reader", [{ topic: "old", partition: 0, offset: 1 }]);
  const { id } = (await admin.describeTopics(["old"]))[0]!;
  await expect
    .poll(async () => (await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "old", id }] })).hit)
    .toEqual([{ about: { kind: "group", name: "reader" }, text: "has read it" }]);
  const plan = await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "old", id }] });
  expect(plan).toMatchObject({
    typed: "old",
    delayMs: 5_000,
    lost: { offsets: 1 },
    commands: ["blum topic delete old"],
  });
  const stop = new AbortController();
  const response = await page.send("api/apply", { plan: plan.id, typed: "old" }, stop.signal);
  await response.body!.getReader().read();
  stop.abort();
  const gone = await page.send("api/apply", { plan: plan.id, typed: "old" });
  expect(gone.status).toBe(410);
  expect((await admin.describeTopics(["old"]))[0]!.error).toBeNull();
  const other = await page.send("api/plan", {
    kind: "topic.delete",
    topics: [{ name: "old", id: "AAAAAAAAAAAAAAAAAAAAAA" }],
  });
  expect([other.status, ((await other.json()) as { code: string }).code]).toEqual([409, "ANOTHER_TOPIC"]);
});

test("a deletion is refused if the topic was created again since, and comes with the plan for the new one", async () => {
  const idOf = async (): Promise<string> => (await admin.describeTopics(["swapped"]))[0]!.id;
  await admin.createTopic({ name: "swapped", partitions: 1 });
  const id = await idOf();
  const plan = await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "swapped", id }] });
  await admin.deleteTopic("swapped");
  await admin.createTopic({ name: "swapped", partitions: 1 });
  await producer.send([{ topic: "swapped", value: "new" }]);
  const refused = await page.send("api/apply", { plan: plan.id });
  expect([plan.lost, refused.status]).toEqual([null, 409]);
  expect(await refused.json()).toMatchObject({
    code: "PLAN_OUTDATED",
    plan: { id: expect.any(String), title: "Delete swapped", typed: "swapped", lost: { offsets: 1 } },
  });
  expect(await idOf()).not.toBe(id);
});

test("a setting tells where its value comes from, and goes back there", async () => {
  await admin.createTopic({ name: "orders", partitions: 3 });
  const settingOf = async () =>
    (await page.get("api/settings", { type: "topic", name: "orders" })).settings.value!.find(
      ({ name }) => name === "retention.ms",
    )!;
  const before = await settingOf();
  expect(before.source).toBe("default");
  const set = await page.change({
    kind: "settings",
    type: "topic",
    names: ["orders"],
    values: { "retention.ms": "9223372036854775807" },
  });
  expect(set.plan.undo).toBe("blum config alter topic orders --unset retention.ms");
  await expect.poll(settingOf).toMatchObject({ value: "9223372036854775807", source: "own", inherited: before.value });
  await page.change({ kind: "settings", type: "topic", names: ["orders"], values: { "retention.ms": null } });
  await expect.poll(settingOf).toMatchObject({ value: before.value, source: "default" });
  const wrong = await page.post("api/plan", {
    kind: "settings",
    type: "topic",
    names: ["orders"],
    values: { "retention.ms": "soon" },
  });
  expect([wrong.id, wrong.refused[0]!.field]).toEqual([null, "retention.ms"]);
});

test("what was changed elsewhere is told with old and new values", async () => {
  await admin.createTopic({ name: "payments", partitions: 3 });
  await expect.poll(async () => (await page.get("api/picture")).topics, { timeout: 45_000 }).toHaveProperty("payments");
  const before = await page.get("api/picture");
  await admin.alterConfigs([
    { type: "topic", name: "payments", changes: [{ name: "retention.ms", operation: "set", value: "5000" }] },
  ]);
  await admin.createTopic({ name: "fresh", partitions: 2 });
  await expect
    .poll(async () => (await page.post("api/changes", before)).changes, { timeout: 45_000, interval: 2_000 })
    .toEqual(
      expect.arrayContaining([
        expect.objectContaining({
          about: { kind: "topic", name: "payments" },
          field: "retention.ms",
          from: null,
          to: "5000",
        }),
        expect.objectContaining({ about: { kind: "topic", name: "fresh" }, what: "added" }),
      ]),
    );
}, 100_000);
