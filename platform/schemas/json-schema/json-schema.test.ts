import { describe, expect, it } from "vitest";
import { type ResolvedReference, SchemaError } from "../schema.ts";
import { jsonSchemaFormat } from "./index.ts";
import { jsonSchemaLimits } from "./limits.ts";

const parse = (text: string, references: readonly ResolvedReference[] = []) => jsonSchemaFormat.parse(text, references);
const reference = (name: string, text: string): ResolvedReference => ({ name, subject: name, version: 1, text });
const accepts = (text: string, references: readonly ResolvedReference[], value: unknown): boolean => {
  const codec = parse(text, references).codec();
  try {
    codec.encode(value);
    return true;
  } catch {
    return false;
  }
};

describe("texts", () => {
  it("come back without white space, with their digits and the order of their keys", () => {
    const text = '{ "maximum" : 1e400,\n "10": 9007199254740993, "2": 1.0, "a": "\\u00e9\\/\\u001f" }';
    const schema = parse(text);
    expect(schema.text).toBe('{"maximum":1e400,"10":9007199254740993,"2":1.0,"a":"é/\\u001F"}');
    expect(schema.normalizedText()).toBe('{"10":9007199254740993,"2":1.0,"a":"é/\\u001F","maximum":1e400}');
    expect(schema.textAs("resolved")).toBe(schema.text);
  });

  it.each([
    ["", "the schema is not valid JSON: the input ends too early (line 1, column 1)", "1:1"],
    ['{"a":1,}', "the schema is not valid JSON: a key in double quotes is expected (line 1, column 8)", "1:8"],
    ["3", "the schema is neither an object nor true or false", ""],
    [
      '{"properties":{"a/b":{"type":"strin"}}}',
      'type is "strin", but must be one or several of null, boolean, integer, number, string, array, object',
      "#/properties/a~1b/type",
    ],
    ['{"items":{"maxLength":-1}}', "maxLength is -1, but must be an integer of at least 0", "#/items/maxLength"],
    [
      '{"exclusiveMinimum":true}',
      "exclusiveMinimum is true, but must be a number; true and false belong to draft 4",
      "#/exclusiveMinimum",
    ],
    ['{"$ref":"#/definitions/a"}', '$ref "#/definitions/a" names nothing in this schema or its references', "#/$ref"],
    [
      '{"$ref":"https://example.com/a.json"}',
      '$ref "https://example.com/a.json" names nothing in this schema or its references; nothing is fetched from the network: register that schema and name it as a reference',
      "#/$ref",
    ],
    [
      `${'{"not":'.repeat(1000)}true${"}".repeat(1000)}`,
      `the schema is not valid JSON: arrays and objects are nested deeper than ${jsonSchemaLimits.depthMax} levels (line 1, column 3501)`,
      "1:3501",
    ],
  ])("%s is refused", (text, message, path) => {
    expect(() => parse(text)).toThrow(new SchemaError(message, path));
    try {
      parse(text);
    } catch (error) {
      expect((error as SchemaError).path).toBe(path);
    }
  });

  it("that are stored are read without the checks of new ones", () => {
    const text = '{"type":"strin","properties":{"a":{"$ref":"https://example.com/a.json"}}}';
    expect(jsonSchemaFormat.parse(text, [], { isNew: false }).text).toBe(text);
  });
});

describe("references", () => {
  it("are found by their name, with a fragment, and from other references", () => {
    const references = [
      reference("money.json", '{"definitions":{"amount":{"type":"integer"}}}'),
      reference("http://example.com/item.json", '{"properties":{"price":{"$ref":"money.json#/definitions/amount"}}}'),
    ];
    const text = '{"items":{"$ref":"http://example.com/item.json"}}';
    expect(accepts(text, references, [{ price: 3 }])).toBe(true);
    expect(accepts(text, references, [{ price: "3" }])).toBe(false);
  });

  it("are found by their $id, relative to that of the schema", () => {
    const references = [reference("whatever", '{"$id":"http://example.com/schemas/money","type":"integer"}')];
    const text = '{"$id":"http://example.com/schemas/order","properties":{"price":{"$ref":"money"}}}';
    expect(accepts(text, references, { price: 3 })).toBe(true);
    expect(accepts(text, references, { price: "3" })).toBe(false);
  });
});

describe("meta-schemas", () => {
  const uris = [
    ...[4, 6, 7].map((draft) => `http://json-schema.org/draft-0${draft}/schema#`),
    ...["2019-09", "2020-12"].map((draft) => `https://json-schema.org/draft/${draft}/schema`),
  ];
  it.each(uris)("%s is built in", ($ref) => {
    const text = JSON.stringify({ properties: { form: { $ref } } });
    const nested = (inner: object) => ({ form: { properties: { a: { items: inner } } } });
    expect(accepts(text, [], nested({ type: ["string", "null"], minLength: 1 }))).toBe(true);
    for (const wrong of [{ type: "strin" }, { minLength: -1 }, { required: "a" }])
      expect(accepts(text, [], nested(wrong))).toBe(false);
    expect(accepts(text, [], nested({ minimum: 1, exclusiveMinimum: true }))).toBe($ref.includes("04"));
    expect(parse(text).incompatibilitiesWith(parse(text))).toEqual([]);
  });

  it("have their parts at the usual pointers", () => {
    const text = '{"$ref":"http://json-schema.org/draft-07/schema#/definitions/nonNegativeInteger"}';
    expect([0, -1].map((value) => accepts(text, [], value))).toEqual([true, false]);
  });
});

it.each([
  ["date-time", ["2026-02-28T12:00:00.5+01:00", "1998-12-31t15:59:60-08:00"], ["soon", "2026-02-28T12:00:00"]],
  ["date", ["2024-02-29"], ["2026-02-29", "2026-13-01"]],
  ["time", ["23:59:60Z"], ["22:59:60Z", "24:00:00Z"]],
  ["duration", ["P1DT12H", "P2W"], ["P", "PT", "P1H"]],
  ["email", ["a.b+c@example.org", '"a b"@[127.0.0.1]'], ["a..b@example.org", "a@"]],
  ["hostname", ["a-1.example"], ["-a", "a_b", ""]],
  ["ipv4", ["192.168.0.1"], ["1.2.3", "1.2.3.4.", "01.2.3.4"]],
  ["ipv6", ["::ffff:1.2.3.4"], ["1::2::3"]],
  ["uri", ["urn:a:b", "http://a/%20#b"], ["/a", "http://a b"]],
  ["uuid", ["f81d4fae-7dec-11d0-a765-00a0c91e6bf6"], ["f81d4fae"]],
  ["json-pointer", ["", "/a~1b"], ["a", "/~"]],
])("the format %s is checked only on request", (format, right, wrong) => {
  const text = JSON.stringify({ format });
  const codec = parse(text).codec({ areFormatsChecked: true });
  for (const value of [...right, 5]) expect(codec.decode(codec.encode(value))).toBe(value);
  for (const value of wrong) {
    expect(() => codec.encode(value)).toThrow(`have the format ${format}`);
    expect(accepts(text, [], value)).toBe(true);
  }
});
