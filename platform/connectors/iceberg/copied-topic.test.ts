// Tests where a table continues when its topic is replaced by a standby's or a restored copy.
import { parseAncestors } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { SinkLab } from "./test-support/sink-lab.ts";

async function runOn(lab: SinkLab, topicId: string, ancestors: string, ids: readonly number[]): Promise<void> {
  lab.topicId = topicId;
  lab.ancestors = parseAncestors(ancestors)!;
  lab.produceIds(ids);
  const worker = await lab.start();
  await worker.catchUp();
  await worker.stop();
}

test("a switch, a fail-back and two more generations add each record once", async () => {
  const lab = new SinkLab();
  await runOn(lab, "a", "", [1, 2]);
  await runOn(lab, "b", "a:2", []);
  expect(lab.metadata().snapshots).toHaveLength(1);
  await runOn(lab, "b", "a:2", [3]);
  await runOn(lab, "a", "b:3;a:2", [4]);
  await runOn(lab, "d", "c:4;a:4;b:3", [5]);
  expect([await lab.ids(), lab.divergences]).toEqual([[1, 2, 3, 4, 5], []]);
  // A rollback to before a switch falls back on these offsets.
  const starts = JSON.parse(lab.metadata().properties["blumfeld.starts.sink"]!);
  expect(Object.values(starts)).toEqual(Array(3).fill({ 0: 0 }));
});

test("a table that is ahead of the copy says so, and skips none of the copy's own records", async () => {
  const lab = new SinkLab();
  await runOn(lab, "a", "", [1, 2, 3]);
  lab.records.length = 1;
  await runOn(lab, "b", "a:1", [4]);
  await runOn(lab, "b", "a:1", [5]);
  expect(await lab.ids()).toEqual([1, 2, 3, 4, 5]);
  expect(lab.divergences).toMatchObject([{ partition: 0, offset: 3, nextOffset: 1 }]);
});
