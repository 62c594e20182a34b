import { expect, test } from "vitest";
import { plainText } from "./plain-text.ts";
import { textTable } from "./text-table.ts";

const tricky = "a\u001b]0;title\u0007b\r\u009b2Kc\nd";

test("control characters are shown, all else stays", () => {
  expect(plainText("größe 値 \u{1f600}")).toBe("größe 値 \u{1f600}");
  expect(plainText(tricky)).toBe("a\\x1b]0;title\\x07b\\r\\x9b2Kc\\nd");
  expect(plainText("a\tb\nc\u001b", { lines: true })).toBe("a\tb\nc\\x1b");
});

test("a cell of a table stays in its line", () => {
  const table = textTable([{ title: "CLIENT", cell: (one: string) => one }], [tricky]);
  expect(table.split("\n")).toHaveLength(3);
  expect(table).toContain("a\\x1b]0;title");
});
