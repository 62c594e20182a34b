// Compares the index of subjects with a sorted list of the same names. Some of the names are empty, are too long for a key of the index, or have no UTF-8 form.
import fc from "fast-check";
import { expect, test } from "vitest";
import { SubjectIndex } from "./subject-index.ts";

const name = fc.oneof(
  fc.string({ unit: fc.constantFrom("a", "b", "-", "ü", "\u{1f600}"), maxLength: 6 }),
  fc.constantFrom("", "\ud800", "\udc00x", `${"a".repeat(1900)}b`, `${"a".repeat(1900)}c`, `ab${"ü".repeat(1900)}`),
);

test("finds the subjects with a prefix, whatever was added and deleted", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(name, fc.boolean()), { maxLength: 40 }), name, (steps, prefix) => {
      const index = new SubjectIndex();
      const model = new Set<string>();
      for (const [subject, isAdded] of steps) {
        if (isAdded) index.add(subject);
        else index.delete(subject);
        if (isAdded) model.add(subject);
        else model.delete(subject);
      }
      const wanted = [...model].filter((subject) => subject.startsWith(prefix));
      expect(index.withPrefix(prefix).sort()).toEqual(wanted.sort());
    }),
    { numRuns: 300 },
  );
});

test("lists names in the order of their bytes", () => {
  const index = new SubjectIndex();
  for (const subject of ["orders-value", "payments-key", "orders-key", "Orders", "\u{1f600}", "\uff5e"])
    index.add(subject);
  expect(index.withPrefix("")).toEqual(["Orders", "orders-key", "orders-value", "payments-key", "\uff5e", "\u{1f600}"]);
  expect(index.withPrefix("orders-")).toEqual(["orders-key", "orders-value"]);
});
