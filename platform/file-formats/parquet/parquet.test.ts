import type { SchemaElement } from "hyparquet";
import { expect, test } from "vitest";
import { ParquetFile, parquetLibrary } from "./index.ts";

test.each(["a", "é😀", "\udc00 \ud800"])(
  "strings with %j give the file that the library makes by itself",
  async (text) => {
    const library = await parquetLibrary();
    const schema: SchemaElement[] = [
      { name: "table", num_children: 1 },
      { name: "s", type: "BYTE_ARRAY", converted_type: "UTF8", repetition_type: "OPTIONAL" },
    ];
    const data = Array.from({ length: 500 }, (_, at) => (at % 50 === 1 ? null : text.repeat(at)));
    const file = new ParquetFile(library, schema, ["s"], "SNAPPY");
    for (const value of data) file.add([value]);
    const plain = library.parquetWriteBuffer({ schema, columnData: [{ name: "s", data }], createdBy: "blumfeld" });
    expect(Buffer.concat(file.finish()).equals(Buffer.from(plain))).toBe(true);
  },
);
