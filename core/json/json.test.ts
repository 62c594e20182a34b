// JSON.parse and JSON.stringify are the judges of the grammar and of the escapes.
import { expect, test } from "vitest";
import { seededRandom } from "../base/index.ts";
import { JsonCursor, JsonProblem, type JsonRules, jsonParts } from "./cursor.ts";
import { parseExact, parseJson, readJson } from "./tree.ts";
import { asciiJsonString, jsonString, utf8JsonString, writeJson } from "./write.ts";

/** What `read` returns, as JSON. Null if it throws an error of the class `refusal`. */
function outcome(read: () => unknown, refusal: new (...args: never[]) => Error = JsonProblem): string | null {
  try {
    return JSON.stringify(read());
  } catch (error) {
    if (error instanceof refusal) return null;
    throw error;
  }
}

function whole(text: string, read: (cursor: JsonCursor) => unknown, rules: JsonRules = {}): unknown {
  const cursor = new JsonCursor(text, rules);
  const value = read(cursor);
  cursor.end();
  return value;
}

const plain = (cursor: JsonCursor): unknown => readJson(cursor, { number: Number, hasPlainObjects: true });

/** Whether skipping the text, and parsing it to maps and to objects, all agree with JSON.parse. */
function agrees(text: string): boolean {
  const wanted = outcome(() => JSON.parse(text), SyntaxError);
  return (
    (outcome(() => whole(text, (cursor) => cursor.skip())) === null) === (wanted === null) &&
    outcome(() => JSON.parse(writeJson(parseJson(text)))) === wanted &&
    outcome(() => whole(text, plain)) === wanted
  );
}

test("a number is accepted if JSON.parse accepts it, and refused otherwise", () => {
  const longer = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => [..."01-+.eE"].map((character) => text + character));
  for (let numbers = longer([""]); numbers[0]!.length <= 4; numbers = longer(numbers))
    expect(numbers.filter((number) => !agrees(`[${number}]`))).toEqual([]);
});

test("damaged texts are read as JSON.parse reads them", () => {
  const samples = [
    '{"a":[1,-0.5e+3,true,null,{"b":{}}],"c":"x\\n\\u00e4\\"\\\\","__proto__":{"a":false},"a":2}',
    '[{"a":"x","b":-10.5e-3,"c":true,"d":null,"e":{"f":0,"g":false,"h":"ä"},"i":[]}]',
    ' [ "\\ud83d\\ude00" , "ä€😀" , 12345678901234567890 , [ ] , { } ] ',
  ];
  const random = seededRandom(11);
  const letters = '{}[]",:\\ \n\t\v0129-+.eEutrfalsn/bä';
  const texts = Array.from({ length: 2_000 }, (_, round) => {
    const text = samples[round % samples.length]!;
    const at = random.below(text.length);
    return text.slice(0, at) + letters[random.below(letters.length)]! + text.slice(at + random.below(3));
  });
  expect([...samples, ...texts].filter((text) => !agrees(text))).toEqual([]);
});

test("numbers keep their digits, and keys their order", () => {
  const text = '{"b":9007199254740993,"1":[1.10,-0,1E400,0.12345678901234567890]}';
  expect(writeJson(parseJson(text))).toBe(text);
  expect(writeJson(parseJson('{"b":{"d":1,"c":2},"a":3}'), { isSorted: true })).toBe('{"a":3,"b":{"c":2,"d":1}}');
  expect(parseExact("[9007199254740991,9007199254740993,-9223372036854775808,1.5]")).toEqual([
    9007199254740991,
    9007199254740993n,
    -9223372036854775808n,
    1.5,
  ]);
  expect(jsonParts('{"a": 9007199254740993, "b,}": {"c": [1, 2]}, "a":"x:y" }')).toEqual([
    { name: "a", text: "9007199254740993" },
    { name: "b,}", text: '{"c": [1, 2]}' },
    { name: "a", text: '"x:y"' },
  ]);
  expect(jsonParts('[1.0,[],"a"]').map(({ text }) => text)).toEqual(["1.0", "[]", '"a"']);
  for (const text of ["{}", "[]", "5", '"[1]"']) expect(jsonParts(text)).toEqual([]);
});

test("each leniency has to be asked for", () => {
  expect(whole("/* a */ [1, // b\n 2]", plain, { allowsComments: true })).toEqual([1, 2]);
  expect(whole("[007,-01.5]", plain, { allowsLeadingZeros: true })).toEqual([7, -1.5]);
  expect(() => parseJson("[1, // b\n 2]")).toThrow("a JSON value is expected (line 1, column 5)");
  expect(() => parseJson("[\n 007]")).toThrow('"," or "]" is expected (line 2, column 3)');
  expect(() => parseJson('{"a":1,"a":2}', { hasUniqueKeys: true })).toThrow('has the key "a" twice');
});

test("depth and the length of numbers are bounded", () => {
  const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);
  for (const read of [parseJson, (text: string) => new JsonCursor(text).skip()]) {
    expect(() => read(nested(1000))).not.toThrow();
    expect(() => read(nested(1001))).toThrow("nested deeper than 1000 levels");
  }
  expect(jsonParts(nested(100_000))).toHaveLength(1);
  expect(() => parseExact("1".repeat(1001))).toThrow("a number has 1001 characters, 1000 are allowed");
});

test("strings are escaped as Jackson and Flink escape them", () => {
  const text = '"\\/\b\t\n\f\r\u001f\u007fä😀';
  expect(jsonString(text)).toBe('"\\"\\\\/\\b\\t\\n\\f\\r\\u001F\u007fä😀"');
  expect(utf8JsonString(text)).toBe('"\\"\\\\/\\b\\t\\n\\f\\r\\u001F\u007fä\\uD83D\\uDE00"');
  expect(asciiJsonString(text)).toBe('"\\"\\\\\\/\\b\\t\\n\\f\\r\u001f\u007f\\u00e4\\ud83d\\ude00"');
  expect(jsonString("\ud83d.")).toBe(JSON.stringify("\ud83d."));
  const all = Array.from({ length: 0x1_0000 }, (_, code) => String.fromCharCode(code)).join("");
  for (const quote of [jsonString, utf8JsonString]) expect(JSON.parse(quote(all)) === all).toBe(true);
});
