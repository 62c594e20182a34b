// Compares the proxy's JSON reader with `JSON.parse`. Also tests that a stream of JSON objects is split correctly, wherever its chunks end.
import { seededRandom } from "@blumfeld/core/base";
import { JsonProblem } from "@blumfeld/core/json";
import { expect, test } from "vitest";
import { JsonReader } from "./json-reader.ts";
import { ObjectSplitter } from "./object-splitter.ts";

const samples = [
  '{"a":[1,-0.5e+3,true,null,{"b":{}}],"c":"x\\n\\u00e4\\"\\\\"}',
  ' [ "\\ud83d\\ude00" , "ä€😀" , 12345678901234567890 , [ ] , { } ] ',
  '{"a":"x","b":-10.5e-3,"c":true,"d":null,"e":{"f":0,"g":false,"h":"ä"},"i":[]}',
  `{"long":"${"text ".repeat(30)}\\t${"more ".repeat(30)}","e":1E5}`,
];

test("what is valid JSON for JavaScript is valid here, and means the same without its white space", () => {
  const random = seededRandom(11);
  const letters = '{}[]",:\\ \n\t0129-+.eEutrfalsn/bä';
  for (let round = 0; round < 5_000; round++) {
    let text = samples[round % samples.length]!;
    for (let changes = random.below(3); changes > 0; changes--) {
      const at = random.below(text.length);
      text = text.slice(0, at) + letters[random.below(letters.length)]! + text.slice(at + random.below(3));
    }
    // Half of a surrogate pair has no form in UTF-8. This line replaces it by U+FFFD.
    text = Buffer.from(text).toString();
    let wanted: string | null = null;
    try {
      wanted = JSON.stringify(JSON.parse(text));
    } catch {
      // The text is not valid JSON, so `wanted` stays null.
    }
    let found: string | null = null;
    try {
      const reader = new JsonReader(Buffer.from(text));
      const compact = reader.compact(reader.place()).toString();
      if (reader.peek() < 0) found = JSON.stringify(JSON.parse(compact));
    } catch (error) {
      expect(error).toBeInstanceOf(JsonProblem);
    }
    expect([text, found]).toEqual([text, wanted]);
  }
});

test("objects are the same wherever their stream is split, also behind a byte order mark", () => {
  const objects = [samples[0]!, "{}", samples[3]!, '{"\\\\":"}{\\""}'];
  const stream = Buffer.from(`\ufeff${objects.join(" \n")}`);
  const split = (chunks: readonly Buffer[]): string[] => {
    const found: string[] = [];
    const splitter = new ObjectSplitter();
    for (const chunk of chunks)
      splitter.push(chunk, (bytes, ends) => {
        for (const [index, end] of ends.entries()) found.push(bytes.toString("utf8", ends[index - 1] ?? 0, end).trim());
      });
    splitter.end();
    return found;
  };
  for (let at = 0; at <= stream.length; at++)
    expect(split([stream.subarray(0, at), stream.subarray(at)])).toEqual(objects);
  expect(split(Array.from(stream, (byte) => Buffer.of(byte)))).toEqual(objects);
});
