import fc from "fast-check";
import { expect, test } from "vitest";
import { jsonPieces, laidOut, onOneLine } from "./json-text.ts";

test("layout changes white space and nothing else", () => {
  expect(laidOut('{"id":9007199254740993,"a":[],"b":[1.10,{"c":null}],"d":{}}')).toBe(
    '{\n  "id": 9007199254740993,\n  "a": [],\n  "b": [\n    1.10,\n    {\n      "c": null\n    }\n  ],\n  "d": {}\n}',
  );
  fc.assert(
    fc.property(fc.json(), (text) => {
      expect(JSON.parse(laidOut(text))).toEqual(JSON.parse(text));
      expect(
        jsonPieces(text, false)
          .map((piece) => piece.text)
          .join(""),
      ).toBe(text);
    }),
    { numRuns: 300 },
  );
});

test("JSON that was laid out goes back on one line, and other text stays as it is", () => {
  const text = '{"id":9007199254740993,"a b":["x  y",{}],"n":-1.50}';
  expect(onOneLine(laidOut(text))).toBe(text);
  expect(onOneLine("no  JSON\n at all")).toBe("no  JSON\n at all");
});

test("names, texts, numbers and words are told apart", () => {
  const kinds = jsonPieces('{"a" : "b", "c":-1e5, "d":true}', false).filter((piece) => piece.kind !== "plain");
  expect(kinds.map((piece) => `${piece.kind} ${piece.text}`)).toEqual([
    'name "a"',
    'string "b"',
    'name "c"',
    "number -1e5",
    'name "d"',
    "word true",
  ]);
});

test("text that breaks off, or is no JSON, is shown whole", () => {
  for (const text of ['{"a":"unfinis', "<img src=x onerror=alert(1)>", "\\ \" '"]) {
    expect(
      jsonPieces(text, false)
        .map((piece) => piece.text)
        .join(""),
    ).toBe(text);
  }
});
