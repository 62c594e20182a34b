import { arrayOf, Decimal, type Schema, schemaOf } from "@blumfeld/connect";
import { currentSchema } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { decimalTextName } from "../base/meanings.ts";
import { decimalType } from "../cdc/types/plain-types.ts";
import { typeText } from "./records/retypes.ts";
import { ChangeLab, following, int } from "./test-support/change-lab.ts";

const older = { ...following, "iceberg.tables.database-types-enabled": "true" };
const fitted = { ...older, "iceberg.tables.fitted-types-enabled": "true" };

type Typed = readonly [Schema, unknown];

const numeric =
  (precision: number | null, scale: number | null) =>
  (text: string): Typed => {
    const { convert, schema } = decimalType("precise", { precision, scale });
    return [schema, convert(Decimal.parse(text))];
  };
const prisma = numeric(65, 30);
const free = numeric(null, null);
const price = numeric(30, 2);
const word = (text: string): Typed => [schemaOf("string", { name: decimalTextName }), text];
const time = (micros: bigint | null): Typed => [schemaOf("int64", { name: "io.debezium.time.MicroTime" }), micros];
const list = (...items: Typed[]): Typed => [arrayOf(items[0]![0]), items.map(([, value]) => value)];
const e = (exponent: number): bigint => 10n ** BigInt(exponent);

function insert(lab: ChangeLab, id: number, [schema, value]: Typed): void {
  lab.alter({ id: int, value: { ...schema, isOptional: true } });
  lab.change("c", { id, value });
}

async function expectColumn(
  lab: ChangeLab,
  type: string,
  stored: readonly unknown[],
  hasNotice = false,
): Promise<void> {
  expect(lab.said).toEqual(hasNotice ? [expect.stringContaining(`stores value as a ${type},`)] : []);
  expect(typeText(currentSchema(lab.metadata()).fields[1]!.type)).toBe(type);
  expect(await lab.shown()).toBe(stored.map((value, id) => String([id, value])).join(" "));
}

test.each<[string, Typed[], string, unknown[]]>([
  ["Prisma's decimals", [prisma("0.1"), prisma("100000000")], "decimal(38,18)", [e(17), e(26)]],
  ["a finer number", [free("1"), free("1e-20"), free("-1")], "decimal(38,20)", [e(20), 1, -e(20)]],
  ["a larger number", [free("1"), free("-1e21")], "decimal(38,10)", [e(10), -e(31)]],
  ["a larger number beside a fine one", [free("1e-16"), free("1e21")], "decimal(38,16)", [1, e(37)]],
  ["a first number of 38 digits", [free("1e-38")], "decimal(38,38)", [1]],
  ["numbers without a common scale", [free("0.01"), free(`${e(36)}`), free("2")], "string", [0.01, e(36), 2]],
  ["a first number of 39 digits", [free(`${e(38)}`)], "string", [e(38)]],
  ["a list", [list(free("1")), list(free("1"), free("1e-20"))], "list<element:decimal(38,20)>", [e(20), [e(20), 1]]],
  ["NaN", [price("9.99"), word("NaN"), price("1.5")], "double", [9.99, "NaN", 1.5]],
  [
    "a whole and a long number",
    [word("NaN"), price("2"), price(`${e(20)}.01`)],
    "string",
    ["NaN", "2.00", `${e(20)}.01`],
  ],
  ["infinity and a long number", [word("-Infinity"), price(`${e(20)}.01`)], "string", ["-Infinity", `${e(20)}.01`]],
  [
    "times beyond a day",
    [time(null), time(10_500_000n), time(86_400_000_000n), time(-3_020_399_000_001n)],
    "string",
    [null, "00:00:10.5", "24:00:00", "-838:59:59.000001"],
  ],
])("a column is fitted to %s", async (_, values, type, stored) => {
  const lab = new ChangeLab();
  for (const [id, value] of values.entries()) insert(lab, id, value);
  await lab.table(fitted);
  await expectColumn(lab, type, stored, !type.includes("decimal"));
});

test("a table of an older set-up gets another scale, also during a resync", async () => {
  const lab = new ChangeLab();
  const values = [prisma("1"), prisma("100000000")];
  insert(lab, 0, values[0]!);
  await lab.table(older);
  await expectColumn(lab, "decimal(38,30)", [e(30)]);
  lab.resync(
    "first",
    values.map(([, value], id) => ({ id, value })),
  );
  await lab.table(older);
  await expectColumn(lab, "decimal(38,18)", [e(18), e(26)]);
});

test("a column of strings stays one until a resync", async () => {
  const lab = new ChangeLab();
  insert(lab, 0, free("1.5"));
  await lab.table(older);
  insert(lab, 1, free("2"));
  await lab.table(fitted);
  await expectColumn(lab, "string", [1.5, 2]);
  lab.resync("first", [{ id: 0, value: free("1")[1] }]);
  await lab.table(fitted);
  await expectColumn(lab, "decimal(38,18)", [e(18)]);
});

test("a key that has become a string still finds its row", async () => {
  const lab = new ChangeLab();
  const wide = numeric(65, 2);
  lab.alter({ id: wide("0")[0], count: int });
  for (const [count, id] of ["1.5", "2", `${e(40)}`, "1.5"].entries()) lab.change("u", { id: wide(id)[1], count });
  lab.change("d", { id: wide("2")[1], count: 1 });
  expect(await lab.table(fitted)).toBe(`1.50,3 ${e(40)}.00,2`);
});

test("a resync without the odd value ends the notice", async () => {
  const lab = new ChangeLab();
  for (const [id, value] of [word("NaN"), price("1")].entries()) insert(lab, id, value);
  await lab.table(older);
  await expectColumn(lab, "string", ["NaN", "1.00"], true);
  lab.beginResync("first", [])({ id: 0, value: price("1")[1] });
  await lab.table(older);
  await expectColumn(lab, "decimal(38,2)", [100]);
});

test("a new column that begins with an odd value is reported, and the notice can be dismissed", async () => {
  const lab = new ChangeLab();
  lab.alter({ id: int });
  lab.change("c", { id: 0 });
  insert(lab, 1, list(time(86_400_000_000n)));
  await lab.table(fitted);
  expect(lab.said).toEqual([expect.stringContaining("stores value.element as a string,")]);
  await lab.notices.withdraw(lab.notices.list()[0]!.subject);
  insert(lab, 2, list(time(86_400_000_000n)));
  await lab.table(fitted);
  expect(lab.said).toEqual([]);
});

test.each<[Typed, string, unknown[]]>([
  [[schemaOf("float64"), 1.005], "double", [expect.stringContaining("may have converted it otherwise")]],
  [[schemaOf("float64"), 1.5], "decimal(38,2)", []],
])("a migration from doubles to decimals is not taken for fitting (%#)", async (former, type, said) => {
  const lab = new ChangeLab();
  insert(lab, 0, former);
  await lab.table(fitted);
  insert(lab, 1, price("2"));
  await lab.table(fitted);
  expect([typeText(currentSchema(lab.metadata()).fields[1]!.type), lab.said]).toEqual([type, said]);
});
