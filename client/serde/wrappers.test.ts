import { gunzipSync, gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { int32, nullable, string } from "./serde.ts";
import { list, wrapSerde } from "./wrappers.ts";

const context = { topic: "t", part: "value" } as const;
const noHeaders = { header: () => undefined };
const hex = (text: string) => Buffer.from(text.replaceAll(" ", ""), "hex");

test("a list has the length of each item, and -1 for null", () => {
  const serde = list(nullable(string()));
  const bytes = hex("01 00000003 00000002 6162 ffffffff 00000000");
  expect(serde.serialize(["ab", null, ""], context)).toEqual(bytes);
  expect(serde.deserialize(bytes, context, noHeaders)).toEqual(["ab", null, ""]);
  expect(() => list(string()).deserialize(bytes, context, noHeaders)).toThrow("an item of the list is null");
});

test("a list of items with one length has the positions of its nulls first", () => {
  const bytes = hex("00 00000001 00000001 00000003 00000007 00000008");
  expect(list(nullable(int32())).deserialize(bytes, context, noHeaders)).toEqual([7, null, 8]);
});

test.each(["", "02", "01 7fffffff", "01 00000001 00000005 61", "01 00000000 00"])("%s is not a list", (bytes) => {
  expect(() => list(string()).deserialize(hex(bytes), context, noHeaders)).toThrow("are not a list");
});

test("wrapSerde converts values and bytes", () => {
  const serde = wrapSerde(string(), {
    toInner: (date: Date) => date.toISOString(),
    fromInner: (text) => new Date(text),
    pack: (bytes) => gzipSync(bytes),
    unpack: (bytes) => gunzipSync(bytes),
  });
  const bytes = Buffer.from(serde.serialize(new Date(0), context));
  expect(gunzipSync(bytes).toString()).toBe("1970-01-01T00:00:00.000Z");
  expect(serde.deserialize(bytes, context, noHeaders)).toEqual(new Date(0));
});
