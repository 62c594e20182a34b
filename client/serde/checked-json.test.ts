// What a typed topic stores for the schemas of Zod, and what its readers get.
import { expect, test } from "vitest";
import { z } from "zod";
import { json } from "./serde.ts";

const context = { topic: "scans", part: "value" } as const;
const message = { header: () => undefined };

function roundTrip(field: z.ZodType, value: object) {
  const serde = json<unknown>(z.object({ a: field }));
  const stored = serde.serialize(value, context) as string;
  return [stored, serde.deserialize(Buffer.from(stored), context, message)];
}

const day = "2026-03-01T00:00:00.000Z";
const words = z.string().transform((text) => new Set(text.split(" ")));

test.each([
  ["omits a field", z.number(), { a: 1, doorCode: 7 }, { a: 1 }, 1],
  ["omits what JSON would lose", z.null(), { a: null, other: Number.NaN }, { a: null }, null],
  ["normalizes", z.string().trim().toUpperCase(), { a: " brno " }, { a: "BRNO" }, "BRNO"],
  ["has a default", z.number().default(5), {}, { a: 5 }, 5],
  ["makes a date", z.coerce.date(), { a: new Date(day) }, { a: day }, new Date(day)],
  ["makes a bigint", z.coerce.bigint(), { a: 2n ** 60n }, { a: "1152921504606846976" }, 2n ** 60n],
  ["makes another type", words, { a: "x y", doorCode: 7 }, { a: "x y" }, new Set(["x", "y"])],
  [
    "does both within a list",
    z.array(z.object({ tags: words, n: z.number().default(1) })),
    { a: [{ tags: "x", doorCode: 7 }] },
    { a: [{ tags: "x", n: 1 }] },
    [{ tags: new Set(["x"]), n: 1 }],
  ],
])("a schema that %s", (_, field, value, stored, read) => {
  expect(roundTrip(field, value)).toEqual([JSON.stringify(stored), { a: read }]);
});

test.each([
  [z.number().transform((cents) => cents + 1), 1, "a: the schema changes it again"],
  [z.number().nullable(), Number.NaN, "a: JSON cannot express NaN"],
  [z.array(z.any()), [new Map([[1, 2]])], "a.0: JSON cannot express this Map"],
  [z.any(), new Date(Number.NaN), "a: JSON cannot express this Date"],
  [z.string(), 1, "a: "],
])("a value that could not be read back is refused: %#", (field, a, text) => {
  expect(() => roundTrip(field, { a })).toThrow(text);
});
