import { expect, test } from "vitest";
import { commaList, decodeText } from "./text.ts";

const text = "größe=1\r\nname=値\n";
const utf16 = Buffer.from(`\ufeff${text}`, "utf16le");

test.each([
  ["a string", text],
  ["a string that kept its mark", `\ufeff${text}`],
  ["UTF-8", Buffer.from(text)],
  ["UTF-8 with a mark", Buffer.from(`\ufeff${text}`)],
  ["UTF-16 as Windows writes it", utf16],
  ["UTF-16 the other way round", Buffer.from(utf16).swap16()],
])("%s reads as what was written", (_, source) => {
  expect(decodeText(source)).toBe(text);
});

test("what is no UTF-8 is ISO 8859-1", () => {
  expect(decodeText(Buffer.from("größe \x80", "latin1"))).toBe("größe \x80");
  expect(decodeText(new Uint8Array())).toBe("");
});

test.each([
  [undefined, []],
  [" ", []],
  [",a ,\n b c,, a,", ["a", "b c", "a"]],
])("the list %j has the entries %j", (list, entries) => {
  expect(commaList(list)).toEqual(entries);
});
