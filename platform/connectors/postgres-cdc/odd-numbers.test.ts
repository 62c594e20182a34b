import { type Config, Decimal } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { ChangeRecords, type Row, type Table } from "../cdc/index.ts";
import { Notices } from "../cdc/task/notices.ts";
import { valueModes } from "./base/settings.ts";
import type { PgType } from "./base/type-catalog.ts";
import { PostgresSource } from "./reading/source.ts";
import { formOf } from "./values/value-types.ts";

const numeric = { name: "numeric", element: 0 } as PgType;
const { type } = formOf(numeric, (8 << 16) + 4, valueModes({}), () => undefined)!;
const one = Decimal.parse("1");
const columns = ["id", "amount"].map((name) => ({
  name,
  type,
  isOptional: true,
  typeName: "NUMERIC",
  defaultValue: one,
}));
const table: Table = { id: { namespace: "public", name: "odd" }, columns, keyColumns: ["id"] };
const auto = { "blumfeld.resync.mode": "auto" };

function labOf(config: Config) {
  const notices = new Notices();
  const source = new PostgresSource(config).block;
  const records = new ChangeRecords({ config, notices, source, task: 0, partition: {}, nowNs: () => 0n });
  const update = (before: Row | null, after: Row) =>
    records.of({ op: "u", table, before, after, source: {}, offset: { lsn: 7 } })[0]!;
  return { notices, records, update };
}

test.each(["NaN", "Infinity", "-Infinity"])("a change with %s has that column as a string", (amount) => {
  const { notices, records, update } = labOf(auto);
  const { value, valueSchema } = update(["1", amount], ["1", "2"]);
  expect(value).toMatchObject({ before: { id: one, amount }, after: { amount: "2" } });
  expect(valueSchema!.fields![1]!.schema.fields![1]!.schema).toEqual({
    type: "string",
    name: "blumfeld.DecimalText",
    isOptional: true,
  });
  expect(records.ofReading(table, ["1", amount], {}).valueSchema).toBe(valueSchema);
  expect(update(null, ["1", "1"]).value).toMatchObject({ after: { amount: one } });
  expect(notices.text).toBeNull();
});

test("a value without a form is skipped aloud, and fails a resync", () => {
  const { notices, records, update } = labOf(auto);
  expect(update(null, ["NaN", "NaN"])).toMatchObject({ isOffsetOnly: true, sourceOffset: { lsn: 7 } });
  expect(notices.text).toMatch(/public.odd was skipped: the column id .* NaN .* before the resync/);
  expect(() => records.ofReading(table, ["NaN", "1"], {})).toThrow("NaN cannot be a Decimal");
});

test.each([{}, { ...auto, "event.processing.failure.handling.mode": "fail" }])("%j refuses NaN", (config) => {
  expect(() => labOf(config).update(null, ["1", "NaN"])).toThrow("NaN cannot be a Decimal");
});
