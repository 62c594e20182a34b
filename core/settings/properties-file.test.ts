// Compares the parser with java.util.Properties on the same file, and checks that the parser can read the files that this project writes.
import { readFileSync } from "node:fs";
import { codePoint } from "@blumfeld/testing/support/code-points.ts";
import fc from "fast-check";
import { expect, test } from "vitest";
import { formatProperties, parseProperties } from "./properties-file.ts";

const testdata = new URL("testdata/", import.meta.url);

test("a file full of corners is read as Java reads it", () => {
  const golden = JSON.parse(readFileSync(new URL("properties.golden.jsonl", testdata), "utf8"));
  const pairs = parseProperties(readFileSync(new URL(golden.file, testdata)));
  expect(Object.fromEntries(pairs.map(({ name, value }) => [name, value]))).toEqual(golden.pairs);
});

test("UTF-8 is read as such", () => {
  expect(parseProperties(Buffer.from("name=Zürich €\n"))).toEqual([{ name: "name", value: "Zürich €", line: 1 }]);
});

test("a byte order mark is no part of the first name", () => {
  const pairs = [{ name: "security.protocol", value: "SASL_SSL", line: 1 }];
  expect(parseProperties("\ufeffsecurity.protocol=SASL_SSL")).toEqual(pairs);
  expect(parseProperties(Buffer.from("\ufeffsecurity.protocol=SASL_SSL"))).toEqual(pairs);
});

test("lines are counted from one, comments and continuations included", () => {
  const pairs = parseProperties("# c\na=1\\\n  2\n\nb=3\n");
  expect(pairs).toEqual([
    { name: "a", value: "12", line: 2 },
    { name: "b", value: "3", line: 5 },
  ]);
});

test("what is written is read again", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.string({ unit: codePoint }), fc.string({ unit: codePoint }))), (pairs) => {
      const read = parseProperties(formatProperties(pairs)).map(({ name, value }) => [name, value]);
      expect(read).toEqual(pairs);
    }),
  );
});
