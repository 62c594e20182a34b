// The events of topics: more partitions, deleted records, and unusual records.
import { noOrder } from "../judge.ts";
import { minuteMs, yearMs } from "../machine/clocks.ts";
import { requireSuccess } from "../machine/users.ts";
import { ordersTopic } from "../parts/part.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** Readers look for new partitions every five minutes. */
const discoveryMs = 6 * minuteMs;
const abortedId = -1;

export const topicEvents: readonly WorldEvent[] = [
  fixedEvent("grow", "the topic gets another partition", async (world) => {
    await using admin = world.users.admin();
    requireSuccess(await admin.createPartitions([{ name: ordersTopic, count: ++world.partitionCount }]));
    await world.clocks.pass(discoveryMs);
  }),
  fixedEvent("expire", "records that all have read are deleted", async (world) => {
    const old = world.positions.filter(({ step }) => step < world.step - 1);
    const ends = new Map(old.map(({ offset, partition }) => [partition, offset + 1]));
    await using admin = world.users.admin();
    requireSuccess(
      await admin.deleteRecords(
        [...ends].map(([partition, beforeOffset]) => ({ topic: ordersTopic, partition, beforeOffset })),
      ),
    );
  }),
  fixedEvent("garble", "a record is invalid JSON", (world) => {
    for (const name of ["lake-table", "sql-copy", "ksql-table"]) world.noticeCauses.add(name);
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
    world.noticeCauses.add("sql-windows");
    return world.send([{ ...world.rowOf(noOrder), ms: world.clocks.trueMs + yearMs }]);
  }),
];
