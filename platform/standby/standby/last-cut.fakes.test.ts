import { expect, test, vi } from "vitest";
import { allTopics, type CutObstacle } from "../base/index.ts";
import { StateWriter } from "../state/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { CutJournal, journalTopicOf } from "./cut-journal.ts";
import { completeLastCut, removeJournal } from "./last-cut.ts";
import { standbyTopics } from "./promote.ts";

test(
  "the last cut is completed in the topics that it knows, or its obstacle is named",
  withFakes(async ({ follow, source, target }) => {
    for (const name of ["a", "renewed"]) source.write(name, 2);
    const { state } = await follow();
    const sliceOf = (topic: string, ...offsets: number[]) => ({
      topic,
      partition: 0,
      startOffset: offsets[0]!,
      endOffset: offsets.at(-1)! + 1,
      bytes: Buffer.concat(offsets.map((offset) => batchAt(offset).buffer)),
    });
    const groups = ["a", "renewed"].map((topic) => ({
      id: topic,
      isShare: false,
      positions: [{ topic, partition: 0, offset: 3, metadata: "" }],
    }));
    const entry = {
      atMs: 1,
      topicIds: ["west1"],
      groups,
      slices: [sliceOf("a", 0), sliceOf("a", 1, 2), sliceOf("a", 3), sliceOf("renewed", 2)],
    };
    const newest = vi.spyOn(CutJournal.prototype, "newest").mockResolvedValue(entry);
    const topics = await standbyTopics(target, allTopics);
    const complete = async (obstacle: CutObstacle | null = null, hasJournal = true) => {
      await (await new StateWriter(target).read()).write("cut", [["east", { obstacle, hasJournal }]]);
      const cut = await completeLastCut(target, state, "east", topics);
      return [cut.obstacle, ...cut.problems.map(({ subject }) => subject)];
    };
    await state.write("standby", [["east", { knowsCuts: true } as never]]);
    expect([await complete("refused"), await complete(null, false), await complete()]).toEqual([
      ["refused"],
      [null],
      ["journal"],
    ]);
    target.add(journalTopicOf("east"));
    expect([await complete(), target.logOf("a").batches.length, target.logOf("renewed").end, target.changes]).toEqual([
      [null],
      4,
      2,
      ["commit a a-0 at 3"],
    ]);
    target.faults.commit = refusal;
    expect(await complete()).toEqual([null, "groups"]);
    entry.slices.push(sliceOf("a", 5));
    expect(await complete()).toEqual(["behind"]);
    newest.mockRejectedValueOnce(target.failure(refusal)).mockRejectedValueOnce(target.failure(outage));
    expect(await complete()).toEqual(["journal"]);
    await expect(complete()).rejects.toThrow(outage);
    expect([await removeJournal(target, state, "east"), state.tables.cut.size, target.stored.size]).toEqual([[], 0, 2]);
  }),
);
