import { Consumer, Producer } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { CutJournal, journalTopicOf } from "./cut-journal.ts";

test(
  "an entry is split into records of half a MiB, in a topic that keeps them",
  withFakes(async ({ target }) => {
    for (const nodeId of [1, 2, 3]) target.nodes.push({ ...target.nodes[0]!, nodeId });
    const records: { partition: number; value: Buffer }[] = [];
    vi.spyOn(Producer.prototype, "send").mockImplementation((async (record: never) => ({
      offset: records.push(record),
    })) as never);
    vi.spyOn(Consumer.prototype, "batches").mockImplementation(() => [records] as never);
    const closings = [stubReading(), vi.spyOn(Producer.prototype, "close").mockResolvedValue()];
    const journal = new CutJournal(target, "east");
    const entryOf = (atMs: number, ...texts: string[]) => ({
      atMs,
      topicIds: [],
      groups: [],
      slices: texts.map((text) => ({
        topic: "a",
        partition: 0,
        startOffset: 0,
        endOffset: 1,
        bytes: Buffer.from(text),
      })),
    });
    target.faults.create = refusal;
    await expect(journal.write(entryOf(1))).rejects.toThrow(refusal);
    target.faults.create = "TOPIC_ALREADY_EXISTS";
    expect([journal.exists, await journal.write(entryOf(2, "x".repeat(600_000))), journal.exists]).toEqual([
      false,
      1,
      true,
    ]);
    expect([
      records[0]?.partition,
      records[0]?.value.length,
      (await journal.newest())?.slices[0]?.bytes.length,
    ]).toEqual([0, mebibyte / 2, 600_000]);
    target.faults = {};
    await journal.write(entryOf(2, "a", "bc"));
    await target.refresh();
    await journal.write(entryOf(1));
    expect(await journal.newest()).toEqual(entryOf(2, "a", "bc"));
    expect([target.changes, target.stored.get(journalTopicOf("east"))?.configs]).toEqual([
      ["create __standby_cut_2c5fcd5f 1x3"],
      {
        "cleanup.policy": "delete",
        "retention.ms": "-1",
        "retention.bytes": "-1",
        "segment.bytes": "67108864",
        "max.message.bytes": "2097152",
      },
    ]);
    target.stub({ deleteRecords: async () => [{ error: target.failure(refusal) }] });
    const deleteRecords = vi.spyOn(target.admin, "deleteRecords");
    await expect(journal.deleteBefore(1)).rejects.toThrow(refusal);
    const topic = journalTopicOf("east");
    expect(deleteRecords).toHaveBeenCalledWith([{ topic, partition: 0, beforeOffset: 1 }]);
    expect(Consumer.prototype.assignTopics).toHaveBeenCalledWith([topic]);
    expect(Consumer.prototype.batches).toHaveBeenCalledWith({ until: "end" });
    expect(records[1]?.value.length).toBeLessThan(mebibyte / 2);
    await journal.close();
    expect(closings.map(({ mock }) => mock.calls.length)).toEqual([2, 1]);
  }),
);
