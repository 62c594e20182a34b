// The notice about doubles and strings follows the columns that the table has.
import type { NoticeBoard } from "@blumfeld/connect";
import type { StructType } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { FallbackNotice } from "./fallback-notice.ts";
import type { Change } from "./records/change.ts";
import type { TableRules } from "./records/table-rows.ts";

const rules = { isFitting: true, nameKey: (name: string) => name } as TableRules;
const change = { decimals: ["price"], schema: null } as unknown as Change;
const columns = (type: string): StructType => ({
  type: "struct",
  fields: [{ id: 1, name: "price", required: false, type }],
});

function lab() {
  const texts = new Map([["types other", "The table other stores price as a double"]]);
  const board: NoticeBoard = {
    raise: async ({ subject, text }) => void texts.set(subject, text),
    withdraw: async (subject) => void texts.delete(subject),
    list: () => [...texts].map(([subject, text]) => ({ subject, text })) as never,
  };
  return { notice: new FallbackNotice("orders", rules, board), text: () => texts.get("types orders") };
}

test("an open notice names the present type, and goes when the column is a decimal", async () => {
  const { notice, text } = lab();
  await notice.announce(columns("double"), change, null);
  expect(text()).toContain("stores price as a double,");
  await notice.settle(columns("string"), change);
  expect(text()).toContain("stores price as a string,");
  await notice.settle(columns("decimal(38,18)"), change);
  expect(text()).toBeUndefined();
});

test("a column that keeps its type gets no notice, although another table has one", async () => {
  const { notice, text } = lab();
  await notice.announce(columns("double"), change, columns("double"));
  await notice.settle(columns("double"), change);
  expect(text()).toBeUndefined();
});
