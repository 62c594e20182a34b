import { Consumer } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { allTopics } from "../base/index.ts";
import { appendAll, appendsOf } from "../copy/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { inLab } from "../test-support/lab.ts";
import { intercept, workOnQueue } from "../test-support/programs.ts";
import { inspect } from "./inspection.ts";
import { standbyTopics } from "./promote.ts";
import { checkRepeats } from "./repeats.ts";
import { lastBatches } from "./standby-sink.ts";

test("a copy with more or other records than its source prevents a planned switch", () =>
  inLab(async (lab) => {
    const { target } = lab;
    for (const topic of ["a", "b"]) await lab.produce(topic, ["x".repeat(20_000)]);
    await lab.follow();
    const logs = appendsOf(await standbyTopics(target, allTopics)).map((log) => ({ ...log, endOffset: 1 }));
    expect([...(await lastBatches(target, logs)).values()].map((one) => String(one).slice(0, 3))).toEqual([
      "0,1",
      "0,1",
    ]);
    const subjects = async () => (await inspect(await lab.parts())).obstacles.map(({ subject }) => subject);
    expect(await subjects()).toEqual([]);
    await appendAll(target, [{ ...logs[0]!, batches: [batchAt(1).buffer, batchAt(2).buffer] }]);
    expect(await subjects()).toEqual(["failing:OFFSET_OUT_OF_RANGE"]);
    await lab.produce("a", ["b", "c"]);
    expect(await subjects()).toEqual(["diverged:a-0"]);
    await expect(lab.promote()).rejects.toThrow("a switch would lose data. The source has lost records of a-0");
  }));

test("groups with members prevent a planned switch, in either cluster", () =>
  inLab(async (lab) => {
    const { sites, source, target } = lab;
    await lab.produce("a", ["a"]);
    for (const id of ["old", "idle"])
      await source.admin.alterGroupOffsets(id, [{ topic: "a", partition: 0, offset: 0 }]);
    await lab.follow();
    const join = async ({ options }: typeof source, groupId: string) => {
      const consumer = new Consumer({ ...options, groupId, autoOffsetReset: "earliest", autoCommit: false });
      consumer.subscribe(["a"]);
      await consumer.batches()[Symbol.asyncIterator]().next();
      return consumer;
    };
    const [early] = await Promise.all([
      join(target, "idle"),
      join(target, "own"),
      join(source, "old"),
      join(source, "new"),
    ]);
    await expect(lab.promote()).rejects.toThrow("The groups idle already have members in the standby");
    await early.close();
    await sites.sleep(100);
    await expect(lab.promote()).rejects.toThrow(/2 groups still have members in the source: old.*new/);
    expect((await lab.promote({ ignoresConsumers: true })).groupCount).toBe(2);
  }));

test("the drill says which transactions and queues may repeat", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    const texts = async () => {
      const parts = await lab.parts();
      return (await checkRepeats(parts, await inspect(parts))).map(({ text }) => text).join("\n");
    };
    expect(await texts()).toMatch(/because the standby has not caught up with its source\.$/);
    await lab.produce("jobs", ["a"]);
    await workOnQueue(source, "a");
    await source.admin.alterGroupOffsets("plain", [{ topic: "jobs", partition: 0, offset: 0 }]);
    await lab.follow();
    expect(await texts()).toMatch(/^Transactions are copied whole.*\nThe acknowledgements of share groups are copied/);
    for (const cluster of [source, target]) {
      const undo = intercept(cluster, ApiKey.DescribeShareGroupOffsets, (_, send) =>
        send({ groups: [{ groupId: "workers", topics: null }] }),
      );
      expect(await texts()).toContain("the share groups workers repeat all records");
      undo();
    }
    const { state } = await lab.parts();
    await state.write("standby", [[source.id, { ...state.tables.standby.get(source.id)!, knowsCuts: undefined }]]);
    intercept(source, ApiKey.ListTransactions, (request, send) => send({ ...request, hold: null }));
    expect(await texts()).toContain("because the source is Apache Kafka");
  }));
