import { expect, test } from "vitest";
import { MessageFormat } from "../cli/records/message-format.ts";
import { plainText } from "./plain-text.ts";
import { OutputSink } from "./records/streams.ts";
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

test("records at a terminal cannot steer it; a program gets their bytes", () => {
  const shownAt = async (isTerminal: boolean): Promise<string> => {
    let text = "";
    const sink = new OutputSink({ out: (part: string) => (text += part) } as never);
    const message = { value: Buffer.from(tricky), key: null, headers: [{ key: "h", value: Buffer.from("\u001b") }] };
    new MessageFormat("%s %h\\n", "", isTerminal).write(sink, message as never);
    await sink.flush();
    return text;
  };
  return Promise.all([
    expect(shownAt(false)).resolves.toBe(`${tricky} h=\u001b\n`),
    expect(shownAt(true)).resolves.toBe("a\\x1b]0;title\\x07b\\r\\x9b2Kc\nd h=\\x1b\n"),
  ]);
});
