// Tests where a table continues when its topic is replaced by a standby's or a restored copy.
import { parseAncestors } from "@blumfeld/core/model";
import { outlineOf, recoveryProperty } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { SinkLab } from "./test-support/sink-lab.ts";

async function runOn(
  lab: SinkLab,
  topicId: string,
  ancestors: string,
  ids: readonly number[],
  config = {},
): Promise<void> {
  lab.topicId = topicId;
  lab.ancestors = parseAncestors(ancestors)!;
  lab.produceIds(ids);
  const worker = await lab.start(config);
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

test("a table that has records which the copy has aborted says so, and takes none twice", async () => {
  const lab = new SinkLab();
  await runOn(lab, "a", "", [1, 2, 3]);
  await runOn(lab, "b", "a:3/1", [4]);
  await runOn(lab, "b", "a:3/1", []);
  expect(await lab.ids()).toEqual([1, 2, 3, 4]);
  expect(lab.divergences).toMatchObject([{ offset: 3, nextOffset: 3, abortedFrom: 1 }]);
});

test("a table that gets none of the copy's records does not report its divergence again", async () => {
  const lab = new SinkLab();
  const routed = {
    "iceberg.tables": "a.x,a.y",
    "iceberg.tables.route-field": "id",
    "iceberg.table.a.x.route-regex": "1|3",
    "iceberg.table.a.y.route-regex": "2",
  };
  await runOn(lab, "a", "", [1, 2], routed);
  lab.records.length = 1;
  await runOn(lab, "b", "a:1", [3], routed);
  expect(lab.divergences.splice(0)).toHaveLength(2);
  await runOn(lab, "b", "a:1", [], routed);
  expect(lab.divergences).toEqual([]);
});

test("a table that another copy has filled says so once, and takes no record twice", async () => {
  const lab = new SinkLab();
  await runOn(lab, "originalcopyB", "original:2", [1, 2, 3]);
  lab.records.length = 2;
  await runOn(lab, "originalcopyC", "original:2", [4]);
  await runOn(lab, "originalcopyD", "originalcopyC:3;original:2", [5]);
  expect(await lab.ids()).toEqual([1, 2, 3, 4, 5]);
  expect(lab.divergences).toMatchObject([{ offset: 3, nextOffset: 2, isUncertain: true }]);
});

test("a table that has lost its files is filled again, although no new record names it", async () => {
  const lab = new SinkLab();
  const dynamic = {
    "iceberg.tables": "",
    "iceberg.tables.dynamic-enabled": "true",
    "iceberg.tables.route-field": "to",
  };
  for (const [id, to] of ["a.x", "a.y", "a.x"].entries()) lab.produce({ id, to });
  await runOn(lab, "a", "", [], dynamic);
  lab.groupOffsets[0] = 3;
  const outline = outlineOf(lab.metadata("a.x"));
  const properties = { ...outline.properties, [recoveryProperty]: "rebuilt" };
  lab.lake.tables.set("a.x", { ...outline, location: "/new", properties });
  await runOn(lab, "b", "a:3", [], dynamic);
  expect([await lab.ids("a.x"), await lab.ids("a.y")]).toEqual([[0, 2], [1]]);
});

test("a table that has read both an ancestor and another copy continues after the further one", async () => {
  const lab = new SinkLab();
  await runOn(lab, "original", "", [1]);
  await runOn(lab, "originalcopyB", "original:1", [2]);
  await runOn(lab, "originalcopyC", "originalcopyB:2;original:1", [3]);
  await runOn(lab, "originalcopyD", "originalcopyB:3;original:1", [4]);
  expect(await lab.ids()).toEqual([1, 2, 3, 4]);
  expect(lab.divergences).toMatchObject([{ offset: 3, nextOffset: 3, isUncertain: true }]);
});

test("the offset of an abandoned copy makes no later copy skip records", async () => {
  const lab = new SinkLab();
  await runOn(lab, "originalcopyB", "original:1", [1, 2, 3]);
  lab.records.length = 1;
  await runOn(lab, "originalcopyC", "original:1", [4]);
  await runOn(lab, "originalcopyD", "originalcopyC:3;original:1", [5]);
  expect([await lab.ids(), lab.divergences.length]).toEqual([[1, 2, 3, 4, 5], 1]);
});
