// A run with transactions and a real broker: its producer outlasts a timeout, and its copies never stop it.

import { Consumer, Producer } from "@blumfeld/client";
import { abandon } from "@blumfeld/client/producer/transaction.ts";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test, vi } from "vitest";
import { World } from "../streams/world.ts";

vi.setConfig({ testTimeout: 60_000 });
const soon = { timeout: 20_000, interval: 50 };
const world = new World({
  "group.initial.rebalance.delay.ms": 0,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
});
const client = () => ({ bootstrapServers: world.bootstrapServers });

test.each([
  ["before", 0],
  ["during", 1],
])("a run goes on if its copies are forbidden %s it", async (topic, forbiddenOffset) => {
  await world.createTopics({ [topic]: 1, [`${topic}-out`]: 1 });
  const forbid = () =>
    world.admin.createAcls([
      {
        resourceType: "topic",
        resourceName: `${topic}-blumfeld`,
        patternType: "prefixed",
        principal: "User:*",
        host: "*",
        operation: "all",
        permission: "deny",
      },
    ]);
  if (forbiddenOffset === 0) await forbid();
  const logger = lineLogger();
  await using producer = new Producer({ ...client(), transactionalId: topic });
  await using writer = new Producer(client());
  await using consumer = new Consumer({
    ...client(),
    logger,
    groupId: topic,
    isolationLevel: "read_committed",
    autoOffsetReset: "earliest",
  });
  consumer.subscribe([topic]);
  const running = consumer.run({
    transaction: producer,
    async eachMessage({ offset, value }, { transaction }) {
      if (offset === forbiddenOffset) await forbid();
      void transaction.send({ topic: `${topic}-out`, value });
    },
  });
  let end = 0;
  await vi.waitFor(async () => {
    end = (await writer.send({ topic, value: "v" })).offset + 1;
    expect(logger.lines.join()).toContain("have no copy");
  }, soon);
  await expect.poll(() => consumer.committed([{ topic, partition: 0 }]), soon).toMatchObject([{ offset: end }]);
  await Promise.all([running, consumer.close()]);
});

test("an abandoned transaction frees its producer after a timeout, but not after a takeover", async () => {
  await world.createTopics({ late: 1 });
  const options = { ...client(), transactionalId: "late", transactionTimeoutMs: 2000 };
  await using producer = new Producer(options);
  await using successor = new Producer(options);
  await producer.initTransactions();
  const abandonAfter = async (event: () => Promise<unknown>): Promise<void> => {
    const transaction = producer.beginTransaction();
    await transaction.send({ topic: "late", value: "v" });
    await event();
    await expect(transaction.commit()).rejects.toMatchObject({ fate: "fatal" });
    await abandon(transaction);
  };
  const aborted = expect.objectContaining({ transactionalId: "late", state: "CompleteAbort" });
  const timeOut = async () => await expect.poll(() => world.admin.listTransactions(), soon).toContainEqual(aborted);
  await abandonAfter(timeOut);
  const replaced = abandonAfter(() => timeOut().then(() => successor.initTransactions()));
  await expect(replaced).rejects.toMatchObject({ code: "PRODUCER_FENCED" });
});
