// Compares our Avro codec with avsc, on the same schemas and values.

import { parseAvro } from "@blumfeld/schemas/avro/index.ts";
import avsc from "avsc";
import type { CodecContest } from "./codec-times.ts";

const record = (name: string, fields: Readonly<Record<string, unknown>>) => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});

interface Case {
  readonly name: string;
  readonly schema: avsc.Schema;
  readonly value: unknown;
}

const cases = [
  {
    name: "order",
    schema: record("Order", {
      id: "string",
      customer: "long",
      total: "double",
      isPaid: "boolean",
      note: ["null", "string"],
      state: { type: "enum", name: "State", symbols: ["NEW", "PAID", "SENT"] },
      items: { type: "array", items: record("Item", { sku: "string", count: "int", price: "double" }) },
      tags: { type: "map", values: "string" },
    }),
    value: {
      id: "o-2026-000123",
      customer: 8_812_345_678,
      total: 123.45,
      isPaid: true,
      note: "leave it at the door",
      state: "PAID",
      items: [
        { sku: "A-100", count: 2, price: 9.99 },
        { sku: "C-12345", count: 10, price: 1.5 },
      ],
      tags: { channel: "web", campaign: "winter" },
    },
  },
  {
    name: "point",
    schema: record("Point", { x: "int", y: "int", at: "long" }),
    value: { x: 12, y: -40_000, at: 9e12 },
  },
  {
    name: "text",
    schema: { type: "array", items: "string" },
    value: Array.from({ length: 8 }, (_, index) => "The quick brown fox jumps. ".repeat(index + 1)),
  },
  {
    name: "longs",
    schema: { type: "array", items: "long" },
    value: Array.from({ length: 100 }, (_, index) => index * 123_456_789),
  },
] as readonly Case[];

/** The comparisons of this project's Avro codec with avsc. Throws if the two codecs write different bytes. */
export function avroContests(): readonly CodecContest[] {
  return cases.flatMap(({ name, schema, value }) => {
    const other = avsc.Type.forSchema(schema);
    const own = parseAvro(JSON.stringify(schema)).codec();
    const bytes = other.toBuffer(value);
    if (!bytes.equals(own.encode(value))) throw new Error(`${name}: the two codecs write different bytes`);
    return [
      { name: `Avro ${name}, encode`, ours: () => own.encode(value), others: [() => other.toBuffer(value)] },
      { name: `Avro ${name}, decode`, ours: () => own.decode(bytes), others: [() => other.fromBuffer(bytes)] },
    ];
  });
}
