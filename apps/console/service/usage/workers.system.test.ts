// A flow through two workers is one picture, and the console sends their dead letters to them alone.
import { Consumer, Producer } from "@blumfeld/client";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";

const { admin, broker, page, producer } = await startConsoleFixture();
const client = { bootstrapServers: broker.bootstrap, logger: lineLogger() };
const reading = { ...client, autoOffsetReset: "earliest", isolationLevel: "read_committed" } as const;
const patiently = { timeout: 60_000, interval: 300 };

async function links(): Promise<string[]> {
  const { edges, nodes } = await page.get("api/pipeline");
  const names = new Map(nodes.map(({ id, name, role }) => [id, role === "worker" ? `worker ${name}` : name]));
  return edges
    .map(({ from, isDeadLetters, to }) => `${names.get(from)} ${isDeadLetters ? "!" : ">"} ${names.get(to)}`)
    .sort();
}

test("workers are steps with inputs, outputs and dead letters", async () => {
  await admin.createTopics(["orders", "payments", "receipts"].map((name) => ({ name })));
  await admin.alterGroupOffsets("audit", [{ topic: "orders", partition: 0, offset: 0 }]);
  await producer.send(["bad", "good"].map((value) => ({ topic: "orders", value })));
  await using transaction = new Producer({ ...client, transactionalId: "any" });
  await using charge = new Consumer({ ...reading, groupId: "charge" });
  await using mail = new Consumer({ ...reading, groupId: "mail", autoCommitIntervalMs: 100 });
  charge.subscribe(["orders"]);
  mail.subscribe(["payments"]);
  let isFixed = false;
  const mailed: unknown[] = [];
  void charge.run({
    transaction,
    retry: { delays: [0], topics: true, deadLetter: "charge.failed" },
    async eachMessage(order, context) {
      if (!isFixed && order.valueText() === "bad") throw new Error("the card was declined");
      await context.transaction.send({ topic: "payments", value: order.value });
    },
  });
  void mail.run({
    outputs: ["receipts"],
    async eachMessage(payment) {
      await producer.send({ topic: "receipts", value: payment.value });
      mailed.push(payment.valueText());
    },
  });
  await expect
    .poll(links, patiently)
    .toEqual([
      "1 producer > orders",
      "orders > audit",
      "orders > worker charge",
      "payments > worker mail",
      "worker charge ! charge.failed",
      "worker charge > payments",
      "worker mail > receipts",
    ]);

  const change = { kind: "deadLetters.send", topic: "charge.failed" } as const;
  const toAll = async () => JSON.stringify(await page.post("api/plan", { ...change, toAllGroups: true }));
  await expect.poll(toAll, patiently).toContain("These groups get them too: audit.");
  isFixed = true;
  expect((await page.change({ ...change, group: "mail" })).lines.at(-1)).toMatchObject({ text: "Sent 0 records." });
  const fault = async () => (await page.get("api/pipeline")).nodes.find(({ name }) => name === change.topic)!.fault;
  await expect.poll(fault, patiently).toMatchObject({ label: "1 dead letter" });
  const { lines, plan } = await page.change(change);
  expect(plan.preview).toMatchObject([{ to: "charge-blumfeld-redelivery", value: "bad" }]);
  expect(lines.at(-1)).toMatchObject({ outcome: "done", text: "Sent 1 record." });
  await expect.poll(() => mailed, patiently).toEqual(["good", "bad"]);
  await expect.poll(fault, patiently).toBeNull();
  expect((await links()).join()).not.toContain(".replay");
});
