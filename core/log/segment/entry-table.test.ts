import { expect, test } from "vitest";
import { EntryTable } from "./entry-table.ts";

test("entries outlast the growth of the table, and a truncation only lowers its counts", () => {
  const table = new EntryTable(2, Buffer.from("ABCD"), 2);
  for (let count = 0; count < 40; count++) {
    const at = table.add();
    table.bytes.write("ef", at);
  }
  table.truncate(50);
  expect([table.count, table.written, table.bytes.toString("latin1", 0, 84)]).toEqual([
    42,
    2,
    `ABCD${"ef".repeat(40)}`,
  ]);
  table.truncate(1);
  expect([table.written, table.add()]).toEqual([1, 2]);
});
