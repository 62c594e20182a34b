// What a written column chunk keeps in memory for the file's footer.
import { ByteWriter } from "hyparquet-writer/src/bytewriter.js";
import { expect, test } from "vitest";
import { writeChunk } from "./column-chunk.ts";
import { leavesOf } from "./leaves.ts";
import { RowGroup } from "./row-group.ts";

function footerOf(value: string | Buffer) {
  const text = typeof value === "string" && ({ converted_type: "UTF8" } as const);
  const group = new RowGroup([
    { name: "root", num_children: 1 },
    { name: "body", type: "BYTE_ARRAY", repetition_type: "REQUIRED", ...text },
  ]);
  group.add([value]);
  const [leaf] = leavesOf(group);
  return writeChunk(new ByteWriter(), leaf!, 1, "UNCOMPRESSED").chunk.meta_data!.statistics;
}

test("only the beginnings of long bounds are kept", () => {
  const short = "a".repeat(256);
  expect(footerOf(short)).toEqual({ null_count: 0n, min_value: short, max_value: short });
  for (const long of ["a".repeat(257), Buffer.alloc(257, "a")])
    expect(footerOf(long)).toEqual({
      null_count: 0n,
      min_value: new TextEncoder().encode("a".repeat(16)),
      max_value: new TextEncoder().encode(`${"a".repeat(15)}b`),
      is_min_value_exact: false,
      is_max_value_exact: false,
    });
});
