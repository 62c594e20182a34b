// Tables from JSON without a schema, and how much history a table keeps.
import { plainFromJson } from "@blumfeld/connect/data";
import { dayMs } from "@blumfeld/core/java";
import { currentSchema, nameCollisions } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { SinkLab, table } from "./test-support/sink-lab.ts";

const evolving = { "iceberg.tables.evolve-schema-enabled": "true" };
const anyJson = { ...evolving, "iceberg.tables.json-types-enabled": "true" };

/** Each record is committed by a new task. */
async function sink(config: Record<string, string>, texts: readonly string[], lab = new SinkLab()): Promise<SinkLab> {
  for (const text of texts) {
    lab.produce(plainFromJson(text));
    const worker = await lab.start(config);
    await worker.commit();
    await new Promise(setImmediate);
    await worker.stop();
  }
  return lab;
}

test("ISO 8601 strings are dates and times, unless they are finer than a column or nobody has asked", async () => {
  const text = JSON.stringify({
    zoned: "1970-01-01T01:00:00.5+01:00",
    local: "1970-01-01T00:00:01",
    day: "1970-01-03",
    fine: "1970-01-01T00:00:00.000000001Z",
    none: "1970-02-30",
  });
  const lab = await sink(anyJson, [text]);
  expect(lab.columns().join(" ")).toBe("zoned: timestamptz? local: timestamp? day: date? fine: string? none: string?");
  expect((await lab.rows())[0]!.slice(0, 3)).toEqual([500_000n, 1_000_000n, 2]);
  expect((await sink(evolving, [text])).columns().filter((one) => !one.endsWith("string?"))).toEqual([]);
});

test("a date becomes a time or a string again, and a time refuses a string that is none", async () => {
  const lab = await sink(anyJson, [
    '{"id":1,"a":"1970-01-02","b":"1970-01-02"}',
    '{"id":2,"a":"1970-01-01T00:00:01Z","b":"soon"}',
    '{"id":3,"a":"soon"}',
  ]);
  expect([(await lab.rows()).join(" "), lab.deadLetters.length]).toEqual([
    "1,86400000000,1970-01-02 2,1000000,soon",
    1,
  ]);
});

test("a long column refuses a double whose value is not what its JSON says", async () => {
  const lab = await sink({}, ['{"n":1}', '{"n":1.2345678901234568e18}', '{"n":1e18}']);
  expect([await lab.rows(), lab.deadLetters.length]).toEqual([[[1n], [10n ** 18n]], 1]);
});

test.each([
  ["numbers", ["[]", "null", "[1,2]"], [[], null, [1n, 2n]]],
  ["objects", ["[]", "[null]", '[{"n":1}]'], [[], [null], [[1n]]]],
  ["lists", ["[]", "[[]]", "[[true]]"], [[], [[]], [[true]]]],
  ["strings, and later a number", ["[]", '["7"]', "[8]"], [[], ["7"], ["8"]]],
  ["both at once", ['["a",8]'], [["a", "8"]]],
  [
    "numbers, in an object",
    ['{"a":"7","b":[]}', '{"a":"8","b":[1]}'],
    [
      ["7", []],
      ["8", [1n]],
    ],
  ],
])("an empty list stays one, and its column finds its type when it gets %s", async (_, values, expected) => {
  const lab = await sink(
    anyJson,
    values.map((value, id) => `{"id":${id},"tags":${value}}`),
  );
  const rows = (await lab.rows()).sort((one, other) => Number(one[0]) - Number(other[0]));
  expect([rows.map((row) => row[1]), lab.deadLetters]).toEqual([expected, []]);
});

test("a partition column that is null in the first record exists all the same", async () => {
  const config = { ...anyJson, "iceberg.tables.default-partition-by": "day(at), region" };
  const lab = await sink(config, [
    '{"id":1,"at":null,"region":null,"n":null}',
    '{"id":2,"at":"1970-01-01T00:00:01Z","region":"north","n":0.5}',
  ]);
  expect((await lab.rows()).join(" ")).toBe("1,,, 2,1000000,north,0.5");
});

test("a fraction widens integers at any depth, unless one of them would change", async () => {
  const lab = await sink(anyJson, [
    '{"id":1,"price":10,"items":[{"n":1}],"big":9007199254740993}',
    '{"id":2,"price":9.99,"items":[{"n":0.5,"m":1}]}',
    '{"id":3,"big":0.5}',
  ]);
  expect(await lab.rows()).toEqual([
    [1n, 10, [[1, null]], 9007199254740993n],
    [2n, 9.99, [[0.5, 1n]], null],
  ]);
  expect(lab.deadLetters).toMatchObject([{ offset: 2 }]);
});

test("a task whose files have a column that another task has retyped writes them again", async () => {
  const lab = await sink(anyJson, ['{"id":1,"price":10}']);
  const one = await lab.start(anyJson, [0]);
  const other = await lab.start(anyJson, [1]);
  lab.produce({ id: 2n, price: 20n });
  lab.produce({ id: 3n, price: 0.5 }, { partition: 1 });
  await one.put();
  await other.commit();
  await one.catchUp();
  expect((await lab.rows()).join(" ")).toBe("1,10 2,20 3,0.5");
});

test.each([
  [['{"n":1,"userId":7}', '{"n":2,"userID":8}', '{"n":3,"userID":9,"userID_2":1}'], "1,7,, 2,,8, 3,,9,1"],
  [['{"n":1,"a":1,"A":2}', '{"n":2,"A":3}'], "1,1,2 2,,3"],
  [['{"n":1,"http":{"status":200}}', '{"n":2,"http.status":404}'], "1,200, 2,,404"],
  [['{"n":1,"http.status":404}', '{"n":2,"http":{"status":200}}'], "1,404, 2,,200"],
  [['{"n":1,"a.element":1}', '{"n":2,"a":[2]}'], "1,1, 2,,2"],
])("the fields of %j get columns that readers can tell apart", async (texts, rows) => {
  const lab = await sink(evolving, texts);
  expect([(await lab.rows()).join(" "), nameCollisions(currentSchema(lab.metadata()))]).toEqual([rows, []]);
});

test("the catalog refuses names that readers cannot tell apart", async () => {
  const field = (id: number, name: string, type: string | object = "int") => ({ id, name, required: false, type });
  const create = (...fields: object[]) =>
    new SinkLab().ports.catalog.create(table, { schema: { type: "struct", fields: fields as never } });
  await expect(create(field(1, "a"), field(2, "A"))).rejects.toThrow("a and A differ only by case");
  const inner = { type: "struct", fields: [field(3, "b")] };
  await expect(create(field(1, "a", inner), field(2, "a.b"))).rejects.toThrow("the full name a.b");
});

/** Maintenance is on, as by default. */
const maintained = { "iceberg.tables.maintenance-enabled": "" };

test("a table keeps a bounded number of snapshots, however young they are", async () => {
  const lab = new SinkLab();
  const worker = await lab.start({ ...maintained, "iceberg.tables.auto-create-props.blumfeld.snapshots-max": "10" });
  let countMax = 0;
  for (let id = 0; id < 30; id++) {
    lab.produceIds([id]);
    await worker.commit();
    await new Promise(setImmediate);
    countMax = Math.max(countMax, lab.metadata().snapshots.length);
  }
  await worker.stop();
  expect([countMax <= 13, (await lab.ids()).length]).toEqual([true, 30]);
});

test.each([
  [{}, {}, 2],
  [{}, { "history.expire.max-snapshot-age-ms": "1" }, 2],
  [{}, { "blumfeld.expire-snapshots": "true" }, 1],
  [{}, { "write.metadata.delete-after-commit.enabled": "true" }, 1],
  [{ "iceberg.tables.write-props.history.expire.max-snapshot-age-ms": "1" }, {}, 1],
  [{ "iceberg.tables.maintenance-enabled": "true" }, {}, 1],
])("with %j, a table that exists with %j keeps %i snapshots", async (config, properties, count) => {
  const lab = new SinkLab();
  const fields = [{ id: 1, name: "id", required: false, type: "long" }];
  await lab.ports.catalog.create(table, { schema: { type: "struct", fields }, properties });
  await sink({ ...maintained, ...config }, ['{"id":1}'], lab);
  lab.elapsedMs += 6 * dayMs;
  await sink({ ...maintained, ...config }, ['{"id":2}'], lab);
  expect(lab.metadata().snapshots).toHaveLength(count);
});
