import { describe, expect, it } from "vitest";
import { ValueError } from "../schema.ts";
import { jsonSchemaFormat } from "./index.ts";

const schemaOf = (schema: unknown) => jsonSchemaFormat.parse(JSON.stringify(schema), []);
const item = { type: "object", properties: { price: { type: "number", minimum: 0 }, sku: { enum: ["A", "B"] } } };
const order = schemaOf({
  type: "object",
  properties: {
    id: { type: "integer" },
    order: { type: "object", required: ["items"], properties: { items: { type: "array", items: item } } },
    payment: { oneOf: [{ type: "null" }, { type: "string" }] },
    "e-mail": { type: "string", pattern: "^(?!\\s*$).+" },
  },
  additionalProperties: false,
});

const complaintOf = (act: () => unknown): [string, string] => {
  try {
    act();
  } catch (error) {
    if (error instanceof ValueError) return [error.path, error.message];
    throw error;
  }
  throw new Error("nothing was thrown");
};

describe("values", () => {
  it("are written as JSON, dates and absent properties included", () => {
    const bytes = schemaOf({ properties: { at: { type: "string" } } })
      .codec()
      .encode({ at: new Date(0), b: undefined });
    expect(Buffer.from(bytes).toString()).toBe('{"at":"1970-01-01T00:00:00.000Z"}');
  });

  it("keep the digits of 64-bit integers", () => {
    const codec = order.codec();
    const bytes = codec.encode({ id: 9_223_372_036_854_775_807n });
    expect(Buffer.from(bytes).toString()).toBe('{"id":9223372036854775807}');
    expect(codec.decode(bytes)).toEqual({ id: 9_223_372_036_854_775_807n });
    expect(codec.decode(Buffer.from('{"id":1234,"__proto__":12345678901234567}'))).toEqual(
      Object.defineProperty({ id: 1234 }, "__proto__", { value: 12_345_678_901_234_567n, enumerable: true }),
    );
  });

  it.each([
    [{ order: { items: [{}, { price: "3" }] } }, "order.items[1].price", 'is "3", but must be a number'],
    [{ order: { items: [{ price: -1 }] } }, "order.items[0].price", "is -1, but must be at least 0"],
    [{ order: { items: [{ sku: "C" }] } }, "order.items[0].sku", 'is "C", but must be "A" or "B"'],
    [{ order: {} }, "order.items", "is missing"],
    [{ payment: 3 }, "payment", "is 3, but must be null, or be a string"],
    [{ "e-mail": "  " }, '["e-mail"]', 'is "  ", but must match the pattern ^(?!\\s*$).+'],
    [{ ordre: {} }, "ordre", "is an object, but must not be there"],
    [{ id: Number.NaN }, "id", "is NaN, which JSON does not have"],
  ])("%j does not fit", (value, path, reason) => {
    expect(complaintOf(() => order.codec().encode(value))).toEqual([path, `${path} ${reason}`]);
  });

  it("that were written are checked when reading only if that is asked for", () => {
    const bytes = Buffer.from('{"id":"x"}');
    expect(order.codec().decode(bytes)).toEqual({ id: "x" });
    expect(complaintOf(() => order.codec({ isDecodedValueChecked: true }).decode(bytes))[0]).toBe("id");
    expect(complaintOf(() => order.codec().decode(Buffer.from([0xff])))[1]).toBe("the bytes are not valid UTF-8");
  });

  it("of an older writer get the reader's defaults", () => {
    const old = schemaOf({ properties: { a: { type: "integer" } }, additionalProperties: false });
    const updated = schemaOf({
      properties: { a: { type: "integer" }, b: { type: "array", default: [1] } },
      required: ["b"],
      additionalProperties: false,
    });
    expect(updated.incompatibilitiesWith(old)).toEqual([]);
    expect(updated.codec({ writer: old }).decode(old.codec().encode({ a: 1 }))).toEqual({ a: 1, b: [1] });
  });
});

describe("checking a value ends", () => {
  it("when a schema tries exponentially many ways", () => {
    const definitions = Object.fromEntries(
      Array.from({ length: 40 }, (_, index) => {
        const next = { $ref: `#/definitions/${index + 1}` };
        return [index, { anyOf: [next, next] }];
      }),
    );
    const schema = schemaOf({ definitions: { ...definitions, 40: { type: "null" } }, $ref: "#/definitions/0" });
    expect(complaintOf(() => schema.codec().encode(1))[1]).toMatch(/^checking the value takes more than/);
  });

  it("when a schema refers to itself without end, or a value is very deep", () => {
    expect(
      complaintOf(() =>
        schemaOf({ allOf: [{ $ref: "#" }] })
          .codec()
          .encode(1),
      )[1],
    ).toMatch(/^the value is nested too/);
    const list = schemaOf({ properties: { next: { $ref: "#" } } }).codec({ isDecodedValueChecked: true });
    const deep = Buffer.from(`${'{"next":'.repeat(50_000)}null${"}".repeat(50_000)}`);
    expect(complaintOf(() => list.decode(deep))[1]).toMatch(/^the value is nested too/);
  });
});
