// Tests which batches `eachBatch` gets of records that were sent one by one.
import { sleep } from "@blumfeld/core/base";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, onTestFinished, test } from "vitest";
import type { MessageBatch } from "./message.ts";
import type { RunBatches } from "./run-options.ts";

async function runOverBacklog(
  handle: (batch: MessageBatch) => void,
  { onError, recordMs = 0 }: Pick<RunBatches, "onError"> & { recordMs?: number } = {},
): Promise<void> {
  const cluster = await startCluster();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const producer = cluster.producer();
  for (let id = 0; id < 10; id++)
    await producer.send({
      topic: "orders",
      partition: 0,
      value: `${id}`,
      timestamp: 1000 - id,
      headers: { id: `${id}` },
    });
  const consumer = cluster.consumer({ groupId: "billing", autoOffsetReset: "earliest", pollRecordsMax: 4 });
  consumer.subscribe(["orders"]);
  const stop = new AbortController();
  function eachBatch(batch: MessageBatch): Promise<void> | null {
    handle(batch);
    if (batch.nextOffset === 10) stop.abort();
    return recordMs === 0 ? null : sleep(cluster.clientOptions.ports!.timers!, recordMs * batch.recordCount);
  }
  await cluster.clock.until(consumer.run({ signal: stop.signal, eachBatch, onError }));
}

const valuesOf = (batch: MessageBatch): string => Array.from(batch, (message) => message.valueText()).join("");

test("a backlog makes batches of pollRecordsMax, whose columns have the same records", async () => {
  const batches: MessageBatch[] = [];
  await runOverBacklog((batch) => batches.push(batch));
  expect(batches.map(valuesOf)).toEqual(["0", "1234", "5678", "9"]);
  const middle = batches[2]!;
  expect(middle).toMatchObject({ firstOffset: 5, nextOffset: 9, recordCount: 4, lag: 1 });
  const columns = middle.columns();
  expect([[...columns.offsets], [...columns.timestamps]]).toEqual([
    [5, 6, 7, 8],
    [995, 994, 993, 992],
  ]);
  expect([String(columns.value(3)), String(columns.headers(3)[0]!.value)]).toEqual(["8", "8"]);
});

test("onError skips only what the producer has sent together with the bad record", async () => {
  const done: string[] = [];
  const skipped: string[] = [];
  await runOverBacklog(
    (batch) => {
      if (valuesOf(batch).includes("1")) throw new Error("bad order");
      done.push(valuesOf(batch));
    },
    {
      onError(_error, batch) {
        skipped.push(valuesOf(batch));
        return "skip";
      },
    },
  );
  expect([done, skipped]).toEqual([["0", "2", "3", "4", "5678", "9"], ["1"]]);
});

test("a slow handler gets only as many records as it manages in five seconds", async () => {
  const batches: MessageBatch[] = [];
  await runOverBacklog((batch) => batches.push(batch), { recordMs: 2600 });
  expect(batches.map(valuesOf)).toEqual(["0", "1", "23", "45", "67", "89"]);
});
