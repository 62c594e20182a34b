// The events of topics: more partitions, deleted records, and unusual records.
import { noOrder } from "../judge.ts";
import { minuteMs, yearMs } from "../machine/clocks.ts";
import { requireSuccess } from "../machine/users.ts";
import { ordersTopic } from "../parts/part.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** Readers look for new partitions every five minutes. */
const discoveryMs = 6 * minuteMs;
const abortedId = -1;

async function deleteOrders(world: World, beforeStep: number): Promise<void> {
  const old = world.positions.filter(({ step }) => step < beforeStep);
  const ends = new Map(old.map(({ offset, partition }) => [partition, offset + 1]));
  const deletions = [...ends].map(([partition, beforeOffset]) => ({ topic: ordersTopic, partition, beforeOffset }));
  await using admin = world.users.admin();
  requireSuccess(await admin.deleteRecords(deletions));
  await world.forEachWork(async (_work, part) => {
    if (part.followsDeletions) world.excuse(part, old);
  });
}

export const topicEvents: readonly WorldEvent[] = [
  fixedEvent("grow", "the topic gets another partition", async (world) => {
    await using admin = world.users.admin();
    requireSuccess(await admin.createPartitions([{ name: ordersTopic, count: ++world.partitionCount }]));
    await world.clocks.pass(discoveryMs);
  }),
  fixedEvent("expire", "records that all have read are deleted", (world) => deleteOrders(world, world.step - 1)),
  fixedEvent("lose", "records are deleted that only the running parts have read", async (world) => {
    await world.judgeOutputs();
    await housekeeping();
    await deleteOrders(world, world.step + 1);
    const unread = world.positions.filter(({ step }) => step === world.step);
    await world.forEachWork(async (work, part) => {
      if (work.accept !== undefined || !world.held.has(part)) return;
      world.excuse(part, unread);
      world.giveNoticeCause(part.name);
      // In the other states it may have fetched the records already.
      if (part.announcesGaps && world.held.get(part)!.state === "stopped") world.owedNotices.add(part.name);
    });
  }),
  fixedEvent("garble", "a record is invalid JSON", (world) => {
    for (const name of ["lake-table", "sql-copy", "ledger-copy", "sql-table", "ksql-table"])
      world.giveNoticeCause(name);
    return world.sendRaw("{ invalid");
  }),
  fixedEvent("large", "an order has 900 kB", (world) => world.placeOrders({ remark: "x".repeat(900_000) })),
  fixedEvent("abort", "a transaction with an order is aborted", async (world) => {
    const cancellation = new Error("the customer has cancelled");
    await using producer = world.users.producer({ transactionalId: "shop-till" });
    try {
      await producer.transaction(async (transaction) => {
        await transaction.send(world.recordsOf(ordersTopic, [world.rowOf(abortedId)]));
        throw cancellation;
      });
    } catch (error) {
      if (error !== cancellation) throw error;
    }
  }),
  fixedEvent("future", "a device sends a row that is a year ahead", (world) => {
    world.giveNoticeCause("sql-windows");
    return world.send([{ ...world.rowOf(noOrder), ms: world.clocks.trueMs + yearMs }]);
  }),
];
