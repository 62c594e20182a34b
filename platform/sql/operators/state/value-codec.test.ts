// Tests the bytes of texts in checkpoints, which are encoded in three ways, depending on their length.
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { plainOnly, readValue, writeValue } from "./value-codec.ts";

const textTag = 7;
const lengths = [0, 15, 16, 17, 127, 128, ...Array.from({ length: 12 }, (_, at) => 1015 + at)];

function bytesOf(text: string): Buffer {
  const writer = new ByteWriter();
  writeValue(writer, text, plainOnly);
  return writer.finishContiguous();
}

test.each(["", "é", "€", "😀"])("a text that ends with '%s' is stored as its length and its UTF-8", (end) => {
  for (const length of lengths) {
    const text = "a".repeat(length) + end;
    const reader = new ByteReader(bytesOf(text));
    expect([reader.int8(), reader.view(reader.unsignedVarint()).toString(), reader.rest]).toEqual([textTag, text, 0]);
  }
});

test("half of a surrogate pair is kept", () => {
  for (const length of lengths) {
    const text = `${"a".repeat(length)}\ud83d`;
    expect(readValue(new ByteReader(bytesOf(text)), plainOnly)).toBe(text);
  }
});
