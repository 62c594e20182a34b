// Tests which checks of `json` run on writes.
import { expect, test } from "vitest";
import { json } from "./serde.ts";

const context = { topic: "tickets", part: "value" } as const;
const message = { header: () => undefined };

test("a function checks only reads", () => {
  const serde = json((): number => {
    throw new Error("not for this reader");
  });
  expect(serde.serialize(1, context)).toBe("1");
  expect(() => serde.deserialize(Buffer.from("1"), context, message)).toThrow("not for this reader");
});

test("a schema checks writes too, even if it is a function", () => {
  const schema = { "~standard": { version: 1, validate: () => ({ issues: [{ message: "too small" }] }) } } as const;
  for (const check of [schema, Object.assign(() => 1, schema)])
    expect(() => json<number>(check).serialize(1, context)).toThrow("too small");
});
