// Delivery: through restarts, outages, lost responses and refused records, a table has each record of its topic once.
import { RecordFailure, RetriableError } from "@blumfeld/connect";
import { dayMs, hourMs } from "@blumfeld/core/java";
import { totalsOf } from "@blumfeld/iceberg";
import { Gate, outage } from "@blumfeld/iceberg/test-support/watched-lake.ts";
import { expect, test } from "vitest";
import { intervalMs, SinkLab, table, upserts } from "./test-support/sink-lab.ts";

const routed = {
  "iceberg.tables": "a.x,a.y",
  "iceberg.tables.route-field": "to",
  "iceberg.table.a.x.route-regex": "x|both",
  "iceberg.table.a.y.route-regex": "y|both",
};

/** The table has the record 1, and the topic also has 2 and 3. */
async function started(config = {}, lab = new SinkLab()) {
  const worker = await lab.start(config);
  lab.produceIds([1]);
  await worker.commit();
  lab.produceIds([2, 3]);
  return { lab, worker };
}

test("records become visible at the interval, and the group's offsets never pass the table's", async () => {
  const { lab, worker } = await started();
  lab.elapsedMs += intervalMs - 1;
  await worker.put();
  expect([await lab.ids(), await worker.commitGroup()]).toEqual([[1], [1]]);
  lab.elapsedMs += 1;
  await worker.put();
  expect([await lab.ids(), await worker.commitGroup()]).toEqual([[1, 2, 3], [3]]);
  await worker.commit();
  expect(lab.metadata().snapshots).toHaveLength(2);
});

test.each([0, 3])("after a kill, a task continues at the table's offset, and not at the group's %i", async (offset) => {
  const { lab, worker } = await started();
  await worker.put();
  lab.groupOffsets[0] = offset;
  await (await lab.start()).commit();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a table without offsets begins at the group's", async () => {
  const lab = new SinkLab();
  lab.produceIds([1, 2, 3]);
  lab.groupOffsets[0] = 2;
  await (await lab.start()).commit();
  expect(await lab.ids()).toEqual([3]);
});

test("a task that stops commits what it has, or leaves it to the next one if it cannot", async () => {
  const { lab, worker } = await started();
  await worker.put();
  worker.stopping.abort();
  expect([await worker.commitGroup(), await lab.ids()]).toEqual([[3], [1, 2, 3]]);
  const next = await lab.start();
  const fileCount = lab.lake.files.size;
  lab.produceIds([4]);
  await next.put();
  lab.before(/^load/, outage);
  await next.stop();
  expect([lab.lake.files.size, lab.warnings.length]).toEqual([fileCount, 1]);
  await (await lab.start()).commit();
  expect(await lab.ids()).toEqual([1, 2, 3, 4]);
});

test("a replaced task commits nothing twice, and tasks of other partitions do not disturb each other", async () => {
  const { lab, worker: replaced } = await started();
  await replaced.put();
  lab.produceIds([10], 1);
  await (await lab.start({}, [1])).commit();
  await (await lab.start()).commit();
  lab.produceIds([4]);
  await replaced.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3, 4, 10]);
});

const requests = [/^load/, /^commit/, /^read .*list/, /^write .*parquet/, /^finish .*parquet/, /^finish .*list/];
test.each(requests.flatMap((request) => (["before", "after"] as const).map((when) => [when, request] as const)))(
  "an outage %s %s is retried, and no record is lost or repeated",
  async (when, request) => {
    const { lab, worker } = await started();
    lab[when](request, outage);
    await expect(worker.commit()).rejects.toThrow(RetriableError);
    expect(await worker.commitGroup()).toEqual([1]);
    lab.produceIds([4]);
    await worker.catchUp();
    expect([await lab.ids(), await worker.commitGroup()]).toEqual([[1, 2, 3, 4], [4]]);
  },
);

test("a task whose files cannot be written is recovering until it has committed their rows", async () => {
  const { lab, worker } = await started();
  lab.before(/^write/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  await worker.put();
  await worker.commit([]);
  expect([worker.task.isRecovering, await lab.ids()]).toEqual([true, [1]]);
  await worker.put();
  expect([worker.task.isRecovering, await lab.ids()]).toEqual([false, [1, 2, 3]]);
});

test.each([
  [[4], [1, 2, 3, 4]],
  [
    [4, 5],
    [1, 2, 3, 4, 5],
  ],
  [
    [4, 5, 6],
    [1, 2, 3, 4, 5, 6],
  ],
])("the records %j, which have got the offsets of lost ones, are stored once", async (ids, wanted) => {
  const { lab, worker } = await started();
  await worker.commit();
  lab.records = lab.records.slice(0, 1);
  lab.produceIds(ids);
  await worker.task.close();
  worker.task.onTruncated([...worker.positions.keys()][0]!, 1);
  await worker.open();
  await worker.catchUp();
  await worker.open();
  await worker.catchUp();
  await (await lab.start()).catchUp();
  expect(await lab.ids()).toEqual(wanted);
});

test("a task that ends after a lost acknowledgement leaves the files, and the next repeats nothing", async () => {
  const { lab, worker } = await started();
  lab.after(/^commit/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  await worker.task.stop();
  await (await lab.start()).commit();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("outages at the start and at the table's creation lose no record", async () => {
  const lab = new SinkLab();
  lab.produceIds([1, 2]);
  lab.produceIds([3], 1);
  lab.before(/^load/, outage);
  const worker = await lab.start({}, [0, 1]);
  await worker.put();
  lab.after(/^create/, outage);
  await expect(worker.put()).rejects.toThrow(RetriableError);
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a batch that is older than a day is written again, because its files may count as orphans", async () => {
  const { lab, worker } = await started();
  const committed = new Set(lab.lake.files.keys());
  lab.before(/^load/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  lab.elapsedMs += dayMs;
  for (const location of lab.lake.files.keys()) if (!committed.has(location)) lab.lake.files.delete(location);
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a refused record in the middle of a batch is a dead letter before the offsets pass it", async () => {
  const lab = new SinkLab();
  const gate = new Gate();
  const { report } = lab;
  lab.report = (record, error) => gate.hold().then(() => report?.(record, error));
  const { worker } = await started({}, lab);
  lab.produce({ id: "four" });
  lab.produceIds([5]);
  const commit = worker.commit();
  await gate.reached;
  await new Promise(setImmediate);
  expect(await lab.ids()).toEqual([1]);
  gate.release();
  await commit;
  expect(await lab.ids()).toEqual([1, 2, 3, 5]);
  expect(lab.deadLetters).toEqual([{ offset: 3, reason: expect.stringContaining(`offset 3 does not fit ${table}`) }]);
});

test.each([
  ["cannot be reported", null, RecordFailure],
  ["whose dead letter fails", () => Promise.reject(new RangeError()), RangeError],
])("a refused record that %s fails the task, and nothing after it is committed", async (_, report, Failure) => {
  const { lab, worker } = await started(
    { ...upserts, "iceberg.tables.default-id-columns": "id" },
    Object.assign(new SinkLab(), { report }),
  );
  lab.produce({ id: "four" });
  lab.produceIds([5]);
  await expect(worker.commit()).rejects.toThrow(Failure);
  await worker.stop();
  expect([await lab.ids(), await worker.commitGroup(), lab.closedIndexes]).toEqual([[1], [1], [false]]);
});

test("with errors.tolerance=all and no dead letters, a refused record is skipped with a warning", async () => {
  const { lab, worker } = await started({ "errors.tolerance": "ALL" }, Object.assign(new SinkLab(), { report: null }));
  lab.produce("no fields");
  lab.produce(null);
  lab.produceIds([5]);
  await worker.commit();
  expect([await lab.ids(), lab.warnings.length]).toEqual([[1, 2, 3, 5], 1]);
});

test("the table's offsets pass records that a transform has dropped", async () => {
  const { lab, worker } = await started();
  await worker.put();
  for (const partition of worker.positions.keys()) worker.positions.set(partition, 9);
  await worker.commitGroup();
  await worker.commit();
  expect([await worker.commitGroup(), await lab.ids()]).toEqual([[9], [1, 2, 3]]);
});

test("after a rollback, also an idle task writes the records again", async () => {
  const { lab, worker } = await started();
  const { refs } = lab.metadata();
  await worker.commit();
  await worker.commitGroup();
  lab.lake.tables.set(table, { ...lab.metadata(), refs });
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a topic that was made again is read from its beginning", async () => {
  const { lab, worker } = await started();
  await worker.commit();
  await worker.commitGroup();
  lab.records = [];
  lab.topicId = "new";
  lab.produceIds([11, 12, 13, 14]);
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3, 11, 12, 13, 14]);
});

test("records are taken if the consumer goes back from a group's offset that lies beyond the end", async () => {
  const lab = new SinkLab();
  lab.groupOffsets[0] = 34;
  lab.produceIds([1, 2, 3]);
  const worker = await lab.start();
  for (const partition of worker.positions.keys()) worker.positions.set(partition, 0);
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a missing table fails the task unless it may be created, and so does a dropped one", async () => {
  await expect(new SinkLab().start({ "iceberg.tables.auto-create-enabled": "false" })).rejects.toThrow(RecordFailure);
  const { lab, worker } = await started();
  lab.lake.tables.clear();
  await expect(worker.commit()).rejects.toThrow("was dropped or renamed");
});

test("after a kill between the commits of two tables, each gets only the records that it lacks", async () => {
  const lab = new SinkLab();
  const worker = await lab.start(routed);
  for (const [id, to] of ["x", "y", "both", "none", "bothx", null].entries()) lab.produce({ id, to });
  await worker.commitGroup();
  lab.before(/^commit a\.y/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  expect([await lab.ids("a.x"), await lab.ids("a.y"), await worker.commitGroup()]).toEqual([[0, 2], [], [0]]);
  await (await lab.start(routed)).commit();
  expect([await lab.ids("a.x"), await lab.ids("a.y"), lab.deadLetters]).toEqual([[0, 2], [1, 2], []]);
});

test("a field names a record's table, and a restart repeats nothing in it", async () => {
  const lab = new SinkLab();
  const config = { "iceberg.tables": "", "iceberg.tables.dynamic-enabled": "true", "iceberg.tables.route-field": "to" };
  for (const [id, to] of ["a.x", "x", "A.X", null, "a.y"].entries()) lab.produce({ id, to });
  await (await lab.start(config)).commit();
  expect(lab.deadLetters.map(({ offset }) => offset)).toEqual([1, 3]);
  lab.produce({ id: 5, to: "a.x" });
  await (await lab.start(config)).commit();
  expect([await lab.ids("a.x"), await lab.ids("a.y")]).toEqual([[0, 2, 5], [4]]);
});

test("only the task with a table's first partition maintains it", async () => {
  const lab = new SinkLab();
  const config = { "iceberg.tables.maintenance-enabled": "true" };
  const snapshotsAfter = async (partition: number): Promise<number> => {
    const worker = await lab.start(config, [partition]);
    lab.produceIds([partition], partition);
    await worker.commit();
    await new Promise(setImmediate);
    await worker.stop();
    lab.elapsedMs += 6 * dayMs;
    return lab.metadata().snapshots.length;
  };
  expect([await snapshotsAfter(0), await snapshotsAfter(1), await snapshotsAfter(0)]).toEqual([1, 2, 1]);
});

test("a failed commit is repeated by the next put, without reading or writing its records again", async () => {
  const { lab, worker } = await started();
  lab.before(/^commit/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  expect(await lab.requestsOf(() => worker.put(), /^open .*parquet/)).toEqual([]);
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("a rebalance commits what the task has, and it seeks only when the worker holds no records", async () => {
  const { lab, worker } = await started();
  await worker.put();
  await worker.task.open([]);
  expect(await lab.ids()).toEqual([1, 2, 3]);
  lab.produceIds([4]);
  await (await lab.start()).commit();
  lab.produceIds([5]);
  await worker.put();
  expect([...worker.positions.values()]).toEqual([4]);
  await worker.commit();
  expect(await lab.ids()).toEqual([1, 2, 3, 4, 5]);
});

test("a partition that is new to a table begins at the group's offset, and a rollback returns there", async () => {
  const { lab } = await started();
  const { refs } = lab.metadata();
  lab.produceIds([10, 11, 12], 1);
  lab.groupOffsets[1] = 1;
  const worker = await lab.start({}, [1]);
  await worker.commit();
  await worker.commitGroup();
  expect(await lab.ids()).toEqual([1, 11, 12]);
  lab.lake.tables.set(table, { ...lab.metadata(), refs });
  await worker.catchUp();
  expect(await lab.ids()).toEqual([1, 11, 12]);
});

test("a task that commits every day never begins again, and the table has the time of its newest record", async () => {
  const { lab, worker } = await started();
  for (const timestamp of [7000, 5000]) {
    lab.produce({ id: 4 }, { timestamp });
    lab.elapsedMs += dayMs;
    await worker.put();
  }
  expect([await lab.ids(), totalsOf(lab.metadata()).newestRowMs]).toEqual([[1, 2, 3, 4, 4], 7000]);
});

test("the offsets of a table that gets no records are committed once an hour", async () => {
  const lab = new SinkLab();
  const worker = await lab.start(routed);
  const counts: number[] = [];
  for (const [id, ms] of [0, hourMs - intervalMs - 1, 1 - intervalMs + hourMs, 0].entries()) {
    lab.produce({ id, to: id === 0 ? "both" : "x" });
    lab.elapsedMs += ms;
    await worker.commit();
    counts.push(lab.metadata("a.y").snapshots.length);
  }
  expect(counts).toEqual([1, 1, 2, 2]);
});

test("without auto-creation, a named table gets its records and those of a missing one are refused", async () => {
  const { lab } = await started();
  lab.records.length = 1;
  lab.groupOffsets[0] = 1;
  for (const to of ["a.none", table]) lab.produce({ id: 7, to });
  const worker = await lab.start({
    "iceberg.tables": "",
    "iceberg.tables.dynamic-enabled": "true",
    "iceberg.tables.route-field": "to",
    "iceberg.tables.auto-create-enabled": "false",
  });
  await worker.commit();
  expect([await lab.ids(), lab.lake.tables.size, lab.deadLetters]).toMatchObject([[1, 7], 1, [{ offset: 1 }]]);
});

test.each([
  [upserts, [], [2]],
  [{ "iceberg.tables.cdc-field": "op" }, [1], []],
  [{}, [1], []],
])("with %j, a tombstone is routed by its key only if nothing else deletes", async (config, ids, refused) => {
  const lab = new SinkLab();
  lab.produce({ id: 1, to: "x", op: "I" }, { key: { id: 1 } });
  lab.produce(null, { key: { id: 1, to: "x" } });
  lab.produce(null, { key: { id: 1 } });
  await (await lab.start({ ...routed, ...config })).commit();
  expect([await lab.ids("a.x"), lab.deadLetters.map(({ offset }) => offset)]).toEqual([ids, refused]);
});

test.each([
  { name: "added", type: "INT" },
  { name: "id", type: "BIGINT" },
])("nothing is committed until the converter knows the topic's column $name $type", async (column) => {
  const definition = { writer: "sql", columns: [{ name: "id", type: "INT" }], key: [], options: {} };
  const prefixed = { ...definition, columns: [{ name: "k_id", type: "INT" }], options: { "key.fields-prefix": "k_" } };
  const reading = (own: object) => ({ "value.converter.definition": JSON.stringify(own) });
  const lab = new SinkLab();
  lab.definition = definition;
  const { worker } = await started(reading(prefixed), lab);
  lab.definition = { ...definition, columns: [column] };
  await expect(worker.commit()).rejects.toThrow(`(${column.name} ${column.type})`);
  await worker.stop();
  expect([await lab.ids(), await worker.commitGroup()]).toEqual([[1], [1]]);
  await (await lab.start(reading(lab.definition))).commit();
  expect(await lab.ids()).toEqual([1, 2, 3]);
});

test("tables are committed side by side, and each has its records once after one has failed", async () => {
  const lab = new SinkLab();
  const worker = await lab.start(routed);
  lab.produce({ id: 1, to: "both" });
  const gate = new Gate();
  lab.before(/^commit a.x/, () => gate.hold().then(outage));
  const committing = worker.commit();
  await gate.reached;
  await expect.poll(() => lab.ids("a.y")).toEqual([1]);
  gate.release();
  await expect(committing).rejects.toThrow(RetriableError);
  await worker.catchUp();
  expect([await lab.ids("a.x"), await lab.ids("a.y")]).toEqual([[1], [1]]);
});

test("a table with other offsets rewinds the task, also if the commit of another one fails", async () => {
  const lab = new SinkLab();
  const worker = await lab.start(routed);
  lab.produce({ id: 1, to: "both" });
  await worker.commit();
  const successor = await lab.start(routed);
  lab.produce({ id: 2, to: "y" });
  await successor.commit();
  lab.produce({ id: 3, to: "both" });
  lab.before(/^commit a.x/, outage);
  await expect(worker.commit()).rejects.toThrow(RetriableError);
  expect(await lab.requestsOf(() => worker.put(), /^commit/)).toEqual([]);
  await worker.catchUp();
  expect([await lab.ids("a.x"), await lab.ids("a.y")]).toEqual([
    [1, 3],
    [1, 2, 3],
  ]);
});
