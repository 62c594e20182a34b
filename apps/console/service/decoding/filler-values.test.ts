// Tests which fields of a deleted row the console lists.

import { connectValue } from "@blumfeld/operations/records/connect-values";
import { expect, test } from "vitest";
import { changeEventIn, changeOf } from "./changes.ts";

function listed(before: object, { connector = "postgresql", fields, key = { id: 7 } }: Options = {}): string {
  const payload = { op: "d", before, after: null, source: { connector } };
  const schema = { type: "struct", fields: [{ type: "struct", field: "before", fields }] };
  const value = connectValue(fields === undefined ? payload : { schema, payload });
  const change = changeOf(changeEventIn(value)!, 100, String, () => [value, key]);
  return `${change.fields.map(({ name }) => name)}${change.isKeyOnly ? " only" : ""}`;
}

interface Options {
  readonly connector?: string;
  readonly fields?: readonly object[];
  readonly key?: unknown;
}

test("zeros, nulls and 1970 beside the key are fillers, also next to a default", () => {
  expect(listed({ id: 7, customer: 0, note: null, name: "" })).toBe("id only");
  expect(listed({ id: 7, status: "new", at: "1970-01-01T00:00:00Z" })).toBe("id only");
  expect(listed({ id: 0, customer: 0 })).toBe("id only");
  expect(listed({ id: 7, customer: 0, total: 0 }, { key: "7" })).toBe("id only");
});

test("with a schema, a default is a filler, and a single other value proves that the row is whole", () => {
  const fields = [
    { field: "status", type: "string", default: "new" },
    { field: "due", type: "int32", name: "io.debezium.time.Date", default: 20_000 },
  ];
  expect(listed({ id: 7, status: "new", due: 20_000 }, { fields })).toBe("id only");
  expect(listed({ id: 7, status: "paid", due: 0, total: 0 }, { fields })).toBe("id,status,due,total");
});

test("whole rows stay whole", () => {
  expect(listed({ id: 7, name: "tulips", stock: 0 })).toBe("id,name,stock");
  expect(listed({ id: 7, stock: 0 }, { connector: "mysql" })).toBe("id,stock");
  expect(listed({ id: 7, stock: 0 }, { key: null })).toBe("id,stock");
  expect(listed({ id: 7 })).toBe("id");
});
