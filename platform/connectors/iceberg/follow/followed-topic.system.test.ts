// A table follows the migrations of its source, or says that it does not, and a new reading repairs it.
import { Decimal, decimal, RecordFailure, RetriableError, schemaOf, struct } from "@blumfeld/connect";
import { currentSchema } from "@blumfeld/iceberg";
import { outage } from "@blumfeld/iceberg/test-support/watched-lake.ts";
import { expect, test } from "vitest";
import { ChangeLab, evolving, following, int, text } from "../test-support/change-lab.ts";
import { table } from "../test-support/sink-lab.ts";

const maybeInt = schemaOf("int32", { isOptional: true });
const saying = (pattern: RegExp) => [expect.stringMatching(pattern)];

/** The table has the rows 1,7,a and 2,7,b. */
async function started(size = int, config: Record<string, string> = following, partitionCount = 1) {
  const lab = new ChangeLab(partitionCount);
  lab.alter({ id: int, size, note: text });
  lab.change("c", { id: 1, size: 7, note: "a" });
  lab.change("c", { id: 2, size: 7, note: "b" });
  await lab.table(config);
  return lab;
}

test.each([
  [int, [1, 2]],
  [maybeInt, undefined],
])("a wider key is followed, also by an existing configuration and after a restart", async (size, identifiers) => {
  const lab = await started(size, evolving);
  lab.change("u", { id: 2, size: 7, note: "c" });
  lab.alter({ id: int, size, note: text }, ["id", "size"]);
  for (const id of [1, 2]) lab.change("c", { id, size: 8, note: "d" });
  expect(await lab.table(evolving)).toBe("1,7,a 1,8,d 2,7,c 2,8,d");
  lab.change("d", { id: 2, size: 8 });
  expect([await lab.table(evolving), lab.said]).toEqual(["1,7,a 1,8,d 2,7,c", []]);
  expect(currentSchema(lab.metadata())["identifier-field-ids"]).toEqual(identifiers);
});

test("changes under the former key, which a source repeats after a crash, do not bring that key back", async () => {
  const lab = await started();
  const sendAll = (): void => {
    lab.alter({ id: int, size: int, note: text });
    lab.change("d", { id: 1, size: 0 }, { lsn: 10 });
    lab.alter({ id: int, size: int, note: text }, ["id", "size"]);
    for (const size of [8, 9]) lab.change("c", { id: 1, size, note: "c" }, { lsn: 10 + size });
  };
  sendAll();
  await lab.table();
  sendAll();
  expect([await lab.table(), lab.said]).toEqual(["1,8,c 1,9,c 2,7,b", []]);
});

test.each([1, 3])("with %i partitions, a key that the rows lack stops the table until a new reading", async (count) => {
  const lab = await started(int, following, count);
  lab.alter({ code: schemaOf("string"), size: text }, ["code"]);
  lab.change("c", { code: "z", size: "9" });
  lab.change("d", { code: "x" });
  expect([await lab.table(), lab.deadLetters.length]).toEqual(["1,7,a 2,7,b", 1]);
  const notice = { kind: "missing", table, repair: "blum resync shop public.orders" };
  expect(lab.notices.list()).toMatchObject([{ ...notice, text: expect.stringMatching(/stopped.*the column code/) }]);
  await lab.notices.withdraw(lab.notices.list()[0]!.subject);
  expect([await lab.table(), lab.said.length]).toEqual(["1,7,a 2,7,b", 1]);
  lab.resync("one", [
    { code: "y", size: "7" },
    { code: "z", size: "9" },
  ]);
  lab.change("u", { code: "z", size: "big" });
  expect([await lab.table(), lab.columns(), lab.said]).toEqual(["y,7 z,big", ["code: string", "size: string?"], []]);
});

test("a key whose column has nulls in older rows stops the table, and so does the loss of the key", async () => {
  for (const key of [["code"], []]) {
    const lab = await started();
    lab.alter({ id: int, size: int, note: text, code: maybeInt });
    lab.change("u", { id: 1, size: 7, note: "a", code: 1 });
    lab.alter({ id: int, size: int, note: text, code: int }, key);
    lab.change("c", { id: 1, size: 7, note: "c", code: 3 });
    expect([await lab.table(), lab.said]).toEqual([
      "1,7,a,1 2,7,b,",
      saying(/stopped.*(no value in code|lost its key)/),
    ]);
  }
});

test("key columns from the configuration stay, with a notice until they cover the records' key", async () => {
  const named = (columns: string) => ({ ...following, "iceberg.tables.default-id-columns": columns });
  const lab = await started(int, named("id"));
  lab.alter({ id: int, size: int, note: text }, ["id", "size"]);
  lab.change("c", { id: 1, size: 8, note: "c" });
  const rows = [7, 8].map((size) => ({ id: 1, size, note: "c" }));
  lab.resync("one", rows);
  await lab.table(named("id"));
  expect(lab.said).toEqual(saying(/from \(id\) to \(id, size\).*default-id-columns/));
  lab.resync("two", rows);
  expect([await lab.table(named("id,size")), lab.said]).toEqual(["1,7,c 1,8,c", []]);
});

test("a nullable column, a wider integer and a restart in the middle of them raise no notice", async () => {
  const lab = await started();
  lab.change("u", { id: 1, size: 8, note: "a" });
  lab.alter({ id: int, size: schemaOf("int64"), note: text, more: text });
  lab.change("c", { id: 3, size: 2n ** 40n, note: "c", more: "m" });
  await (await lab.follow()).put();
  expect([await lab.table(), lab.said]).toEqual([`1,8,a, 2,7,b, 3,${2 ** 40},c,m`, []]);
});

test.each([true, false])("renamed, dropped and filled columns are named (with schemas: %s)", async (hasSchemas) => {
  const lab = Object.assign(new ChangeLab(), { hasSchemas });
  lab.alter({ id: int, city: text, note: text, rare: text });
  lab.change("c", { id: 1, city: "Oslo", note: "erase me", rare: null });
  lab.change("c", { id: 2, city: "Lima", note: "erase me", rare: "r" });
  await lab.table();
  expect(lab.said).toEqual([]);
  const columns = { id: int, town: text, rare: text, active: schemaOf("boolean", { defaultValue: true }) };
  const row = { id: 2, town: "Rome", rare: "r", active: true };
  lab.alter(columns);
  lab.change("u", row);
  await lab.table();
  for (const name of ["city was dropped", "town is new", "active is new", "note was dropped"])
    expect(lab.said).toEqual([expect.stringContaining(name)]);
  await lab.notices.withdraw(lab.notices.list()[0]!.subject);
  lab.change("u", row);
  await lab.table();
  expect(lab.said).toEqual([]);
  lab.alter({ ...columns, note: text });
  lab.change("u", { ...row, note: "new" });
  await lab.table();
  expect(lab.said).toEqual(saying(/note was added again/));
  lab.resync("one", [{ ...row, note: "new" }]);
  expect([await lab.table(), lab.said]).toEqual(["2,Rome,r,true,new", []]);
});

test("a column that was dropped and added again between two changes is known by its place", async () => {
  const lab = await started(maybeInt);
  const send = (columns: Parameters<ChangeLab["alter"]>[0]): Promise<string> => {
    lab.alter(columns);
    lab.change("u", Object.fromEntries(Object.keys(columns).map((name) => [name, name === "id" ? 1 : null])));
    return lab.table();
  };
  for (const _ of [1, 2]) await send({ id: int, between: text, size: maybeInt, note: text });
  expect(lab.said).toEqual([]);
  await send({ id: int, between: text, note: text, size: maybeInt });
  expect(lab.said).toEqual(saying(/source: the column size has moved[^;]*$/));
});

test("a column follows from integer to text with its values, also if the source repeats older changes", async () => {
  const lab = await started();
  lab.change("c", { id: 3, size: 9, note: "c" }, { lsn: 10 });
  lab.alter({ id: schemaOf("string"), size: text, note: text });
  lab.change("u", { id: "1", size: "007", note: "a" }, { lsn: 11 });
  lab.change("d", { id: "2" }, { lsn: 12 });
  expect([await lab.table(), lab.said]).toEqual(["1,007,a 3,9,c", saying(/size went from int to string/)]);
  lab.alter({ id: int, size: int, note: text });
  lab.change("c", { id: 3, size: 9, note: "c" }, { lsn: 10 });
  expect([await lab.table(), lab.columns()]).toEqual([
    "1,007,a 3,9,c",
    ["id: string", "size: string?", "note: string?"],
  ]);
});

test("more digits need no notice, and digits that the database has rounded away do", async () => {
  const lab = await started();
  const send = (id: number, price: string): Promise<string> => {
    lab.alter({ id: int, size: decimal(Decimal.parse(price).scale), note: text });
    lab.change("u", { id, size: Decimal.parse(price), note: "c" });
    return lab.table();
  };
  expect([await send(1, "9.99"), lab.said]).toEqual(["1,999,c 2,700,b", []]);
  expect([await send(2, "7.0"), lab.said]).toEqual(["1,999,c 2,700,c", saying(/size went from decimal\(38,2\)/)]);
});

test.each([/^commit/, /^finish .*parquet/].flatMap((request) => [0, 1].map((passed) => [request, passed] as const)))(
  "a lost response to %s after %i others, while a column is retyped, loses no value and no notice",
  async (request, passed) => {
    const lab = await started();
    lab.change("c", { id: 3, size: 9, note: "c" });
    lab.alter({ id: int, size: text, note: text });
    lab.change("u", { id: 1, size: "big", note: "a" });
    if (passed > 0) lab.after(request, async () => {});
    lab.after(request, outage);
    await expect((await lab.follow()).commit()).rejects.toThrow(RetriableError);
    expect([await lab.table(), lab.said]).toEqual(["1,big,a 2,7,b 3,9,c", saying(/size went from/)]);
  },
);

test("a rollback to before a column was retyped restores its type, and the change is followed again", async () => {
  const lab = await started();
  const { refs } = lab.metadata();
  lab.alter({ id: int, size: text, note: text });
  lab.change("u", { id: 1, size: "big", note: "a" });
  const worker = await lab.follow();
  await worker.commit();
  lab.lake.tables.set(table, { ...lab.metadata(), refs });
  await worker.catchUp();
  expect(await lab.shown()).toBe("1,big,a 2,7,b");
});

test("a value that no conversion brings into its column stops the table, and the task runs on", async () => {
  const config = { ...following, "errors.tolerance": "none", "iceberg.tables.source-connector": "source" };
  const lab = await started(int, config);
  lab.alter({ id: int, size: schemaOf("boolean"), note: text });
  lab.change("u", { id: 1, size: true, note: "c" });
  lab.change("d", { id: 2 });
  expect([await lab.table(config), lab.deadLetters]).toEqual(["1,7,a 2,7,b", []]);
  expect(lab.notices.list().find(({ kind }) => kind === "missing")).toMatchObject({
    text: expect.stringMatching(/stopped.*the field size/),
    repair: "blum resync source public.orders",
  });
  lab.resync("one", [{ id: 1, size: true, note: "c" }]);
  expect([await lab.table(config), lab.said]).toEqual(["1,true,c", []]);
});

test("an existing configuration goes on after a refused change, with a notice, or fails as it is told to", async () => {
  const lab = await started(int, evolving);
  const { report } = lab;
  lab.alter({ id: int, size: text, note: text });
  lab.change("u", { id: 1, size: "big", note: "c" });
  lab.change("d", { id: 2 });
  lab.report = null;
  await expect(lab.table({ ...evolving, "errors.tolerance": "none" })).rejects.toThrow(RecordFailure);
  lab.report = report;
  expect(await lab.table(evolving)).toBe("1,7,a");
  expect(lab.said).toContainEqual(expect.stringMatching(/differs.*offset 2 of orders-0 was refused.*size/));
  lab.resync("one", [{ id: 1, size: "big", note: "c" }]);
  expect([await lab.table(evolving), lab.said]).toEqual(["1,big,c", []]);
});

test("a record that its converter has refused is a missing change, which only a later reading repairs", async () => {
  const lab = await started();
  const worker = await lab.follow();
  lab.resync("one", [{ id: 1, size: 7, note: "a" }]);
  worker.task.skipped({ topic: "orders", partition: 0, offset: 4 }, "invalid JSON");
  await worker.commit();
  const text = expect.stringContaining("offset 4 of orders-0 was skipped: invalid JSON");
  expect(lab.notices.list()).toMatchObject([{ kind: "missing", text, repair: "blum resync shop public.orders" }]);
  lab.resync("two", []);
  expect([await lab.table(), lab.said]).toEqual(["", []]);
});

function sendDocument(lab: ChangeLab, op: string, id: string, fields: string | null): void {
  const source = { connector: "mongodb", name: "shop", ts_ms: 1, ord: lab.records.length };
  lab.produce({ op, source, before: null, after: fields && `{"_id": ${id}, ${fields}}` }, { key: { id } });
  if (op === "d") lab.produce(null, { key: { id } });
}

test("a table follows a collection, whose fields may have several types", async () => {
  const lab = new ChangeLab();
  const oid = (digit: number): string => `{"$oid": "${String(digit).repeat(24)}"}`;
  sendDocument(lab, "r", oid(1), '"n": 1, "v": 1, "at": {"$date": 5}');
  sendDocument(lab, "r", oid(2), '"n": 2');
  await lab.table();
  sendDocument(lab, "c", oid(3), '"n": 2.5, "v": {"a": [1, "x"]}');
  sendDocument(lab, "u", oid(2), null);
  sendDocument(lab, "d", oid(2), null);
  expect(await lab.table()).toBe(`${"1".repeat(24)},1,1,5000 ${"3".repeat(24)},2.5,{"a":[1,"x"]},`);
  expect([lab.columns(), lab.said]).toEqual([["_id: string", "n: double?", "v: string?", "at: timestamptz?"], []]);
  sendDocument(lab, "u", oid(1), null);
  await lab.table();
  expect(lab.said).toEqual(saying(/capture\.mode/));
});

test("unwrapped documents are deleted by their key id, and a field that was null first finds its type", async () => {
  const lab = new ChangeLab();
  const send = (id: number, n: unknown, schema = text) =>
    lab.produce({ _id: id, id: 9, n }, { key: { id }, valueSchema: struct({ _id: int, id: int, n: schema }) });
  send(1, null);
  send(2, 5, maybeInt);
  send(3, null);
  lab.produce(null, { key: { id: 1 } });
  expect([await lab.table(), lab.columns()[2]]).toEqual(["2,9,5 3,9,", "n: int?"]);
  send(4, "many");
  send(5, 6, maybeInt);
  expect([await lab.table(), lab.said]).toEqual(["2,9,5 3,9, 4,9,many 5,9,6", []]);
});
