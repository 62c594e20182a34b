// The notices of the Iceberg sink about its tables as a whole. Those about migrations are tested in `follow`.
import { marksPrefix, type Snapshot } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { ChangeLab, following } from "./test-support/change-lab.ts";
import { SinkLab, table } from "./test-support/sink-lab.ts";

const subjectsOf = (lab: SinkLab): string[] => lab.notices.list().map(({ subject }) => subject);

test("a table with too many snapshots has a notice until their number has a limit, which may be dismissed", async () => {
  const lab = new SinkLab();
  const config = { "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms": "1000000000" };
  const worker = await lab.start(config);
  const commitWith = async (count: number): Promise<void> => {
    const metadata = lab.metadata();
    const head = metadata.snapshots.at(-1)!;
    const others = Array.from({ length: count - 1 }, (_, id): Snapshot => ({ ...head, "snapshot-id": id }));
    lab.lake.tables.set(table, { ...metadata, snapshots: [...others, head] });
    await worker.commit();
  };
  lab.produceIds([1]);
  await worker.commit();
  await commitWith(8000);
  expect(lab.said).toEqual([]);
  await commitWith(8001);
  const text = expect.stringContaining("iceberg.tables.write-props.blumfeld.snapshots-max=1000");
  expect(lab.notices.list()).toMatchObject([{ kind: "doubtful", table, text }]);
  await lab.notices.withdraw(`snapshots ${table}`);
  await worker.commit();
  expect(lab.said).toEqual([]);
  await (await lab.start(config)).commit();
  expect(subjectsOf(lab)).toEqual([`snapshots ${table}`]);
  await (await lab.start({ "iceberg.tables.write-props.blumfeld.snapshots-max": "1000" })).commit();
  expect(lab.said).toEqual([]);
});

test("a truncate in a table that another topic feeds too says that it has removed that topic's rows", async () => {
  const lab = new ChangeLab();
  lab.change("c", { id: 1, note: "a" });
  await lab.table();
  const metadata = lab.metadata();
  const snapshots = metadata.snapshots.map((snapshot) => {
    const marks = JSON.stringify({ ...JSON.parse(snapshot.summary![`${marksPrefix}sink`]!), returns: {} });
    return { ...snapshot, summary: { ...snapshot.summary, [`${marksPrefix}sink`]: marks } };
  });
  lab.lake.tables.set(table, { ...metadata, snapshots });
  lab.truncate();
  expect([await lab.table(), lab.said]).toEqual(["", [expect.stringContaining("has removed the rows of all topics")]]);
});

test("a truncate stops a table whose partitions several tasks write", async () => {
  const lab = new ChangeLab(2);
  for (const partition of [0, 1]) lab.change("c", { id: partition, note: "a" }, { partition });
  await lab.table();
  lab.truncate();
  await (await lab.start(following, [0])).commit();
  expect([await lab.shown(), lab.said]).toEqual(["0,a 1,a", [expect.stringMatching(/has stopped.*several tasks/)]]);
});

test("a resync of which a stopped table has dropped a part does not repair it, but the next one does", async () => {
  const lab = new ChangeLab(2);
  for (const partition of [0, 1]) lab.change("c", { id: partition, note: "a" }, { partition });
  await lab.table();
  const rows = [0, 1].map((id) => ({ id, note: "a" }));
  lab.resync("first", rows);
  lab.change("c", { id: 2, note: "b" });
  await (await lab.start(following, [0])).catchUp();
  expect([await lab.table(), lab.said]).toEqual(["0,a 1,a", [expect.stringContaining("has stopped")]]);

  lab.resync("second", [...rows, { id: 2, note: "b" }]);
  expect([await lab.table(), lab.said]).toEqual(["0,a 1,a 2,b", []]);
});

test("a truncate without a position stops a table with several partitions", async () => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "a" });
  await lab.table();
  lab.produce({ op: "t", source: {}, before: null, after: null });
  expect([await lab.table(), lab.said]).toEqual([
    "1,a",
    [expect.stringMatching(/has stopped.*without a log position/)],
  ]);
});

test.each([
  ["", { repair: "blum resync shop 'public.my orders'", resync: { topic: "orders", table: "public.my orders" } }],
  ["my shop", { repair: "blum resync 'my shop' 'public.my orders'" }],
])("with the source connector %j, the repair is a command for a shell", async (connector, expected) => {
  const lab = new ChangeLab();
  lab.change("c", { id: 1, note: "a" });
  Object.assign((lab.records[0]!.value as { source: object }).source, { table: "my orders" });
  const worker = await lab.follow({ ...following, "iceberg.tables.source-connector": connector });
  worker.task.skipped({ topic: "orders", partition: 0, offset: 1 }, "invalid JSON");
  await worker.commit();
  expect(lab.notices.list().map(({ repair, resync }) => ({ repair, resync }))).toEqual([expected]);
});

test("a first record that its converter has refused is read again if the task has to begin anew", async () => {
  const lab = new ChangeLab();
  for (const id of [1, 2]) lab.change("c", { id, note: "a" });
  lab.records.shift();
  const worker = await lab.follow();
  await worker.task.close();
  worker.task.skipped({ topic: "orders", partition: 0, offset: 0 }, "invalid JSON");
  await worker.put();
  expect([...worker.positions.values()]).toEqual([0]);
});
