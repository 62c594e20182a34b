// The notice of a gap ends when the tables have committed a new reading that lies behind the gap.
import { RetriableError } from "@blumfeld/connect";
import { outage } from "@blumfeld/iceberg/test-support/watched-lake.ts";
import { raiseGap } from "@blumfeld/service/notices";
import { expect, test } from "vitest";
import { ChangeLab, following } from "../test-support/change-lab.ts";
import { table } from "../test-support/sink-lab.ts";

const row = { id: 1, note: "a" };
const subjectsOf = (lab: ChangeLab): string[] => lab.notices.list().map(({ subject }) => subject);
const lose = (lab: ChangeLab, partition: number, offset = 1, reason: "deleted" | "recreated" = "deleted") =>
  raiseGap(lab.notices, { topic: "orders", partition, reason, offset, nextOffset: offset + 1 });

async function started(partitionCount = 1, config: Record<string, string> = following) {
  const lab = new ChangeLab(partitionCount);
  lab.change("c", row);
  const worker = await lab.follow(config);
  await worker.commit();
  return { lab, worker };
}

test("the notices end with the commit of the reading, and not with a plain truncate", async () => {
  const { lab, worker } = await started(2);
  await lose(lab, 0);
  await lose(lab, 1, 1, "recreated");
  lab.truncate();
  await worker.commit();
  lab.resync("one", [row]);
  await worker.put();
  expect(subjectsOf(lab)).toEqual(["gap:orders-0", "recreated:orders-1"]);
  await worker.commit();
  expect([subjectsOf(lab), await lab.shown()]).toEqual([[], "1,a"]);
});

test("a gap behind the truncate keeps the notice, also while the truncate waits for another partition", async () => {
  const { lab, worker } = await started(2);
  await lose(lab, 0);
  lab.resync("one", []);
  await worker.put([0]);
  await lose(lab, 0, 7);
  await worker.catchUp();
  await lab.table();
  expect([subjectsOf(lab), await lab.shown()]).toEqual([["gap:orders-0"], ""]);
});

test("a partition that has lost its copy of the truncate keeps its notice", async () => {
  const { lab, worker } = await started(2);
  for (const partition of [0, 1]) await lose(lab, partition);
  lab.change("t", null, { reading: "one" });
  await worker.commit();
  expect(subjectsOf(lab)).toEqual(["gap:orders-1"]);
});

test("the next task ends the notice if the one that has committed the reading could not", async () => {
  const { lab, worker } = await started();
  await lose(lab, 0);
  lab.resync("one", []);
  lab.after(/^commit/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  expect(subjectsOf(lab)).toEqual(["gap:orders-0"]);
  await lab.follow();
  expect(subjectsOf(lab)).toEqual([]);
});

test("the notice stays if one of the topic's tables does not get the truncate", async () => {
  const config = {
    ...following,
    "iceberg.tables": `${table},a.new`,
    "iceberg.tables.route-field": "op",
    [`iceberg.table.${table}.route-regex`]: ".*",
    "iceberg.table.a.new.route-regex": "c",
  };
  const { lab, worker } = await started(1, config);
  await lose(lab, 0);
  lab.resync("one", []);
  await worker.commit();
  expect([subjectsOf(lab), await lab.ids(), await lab.ids("a.new")]).toEqual([["gap:orders-0"], [], [1]]);
});

test("a table that only appends keeps the notice", async () => {
  const { lab, worker } = await started(1, { "iceberg.tables.evolve-schema-enabled": "true" });
  await lose(lab, 0);
  lab.resync("one", [row]);
  await worker.commit();
  expect(subjectsOf(lab)).toEqual(["gap:orders-0"]);
});
