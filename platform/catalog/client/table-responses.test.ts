// The responses about a table are read as the plain parser reads them, and only what is new in them is decoded.
import { parseExact, writeExact } from "@blumfeld/core/json";
import { costOfCalls } from "@blumfeld/testing/support/counted-work.ts";
import fc from "fast-check";
import { expect, test } from "vitest";
import { TableResponses } from "./table-responses.ts";

const snapshotOf = (id: number, note = "") => ({ "snapshot-id": 2n ** 62n + BigInt(id), summary: { note } });

function outcomeOf(parse: () => unknown): unknown {
  try {
    return parse();
  } catch (error) {
    if (error instanceof SyntaxError) return "invalid JSON";
    throw error;
  }
}

const awkward = fc.string({ unit: fc.constantFrom('"', "\\", "]", "}", "[", ",", "é", '"snapshots":['), maxLength: 6 });
const step = fc.record({
  added: fc.array(awkward, { maxLength: 2 }),
  expiredCount: fc.constantFrom(0, 0, 0, 1, 100),
  form: fc.constantFrom("plain", "plain", "plain", "swapped", "decoy", "nested", "spaced", "cut", "comma"),
});

test("any sequence of responses, also of invalid ones, gives what the plain parser gives", () => {
  const property = fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
    const responses = new TableResponses();
    let snapshots: object[] = [];
    for (const [at, { added, expiredCount, form }] of steps.entries()) {
      snapshots = [...snapshots.slice(expiredCount), ...added.map((note) => snapshotOf(at, note))];
      const log = { "snapshot-log": snapshots.map((_, time) => ({ time })) };
      const listed = form === "nested" ? [...snapshots, log] : snapshots;
      const metadata = form === "swapped" ? { ...log, snapshots } : { snapshots: listed, ...log };
      let text = writeExact({ ...(form === "decoy" && { config: { snapshots } }), metadata });
      if (form === "spaced") text = text.replaceAll('":[', '": [');
      if (form === "cut") text = text.slice(0, text.length / 2);
      if (form === "comma") text = text.replace("}}]", "}},]");
      expect(outcomeOf(() => responses.parse(Buffer.from(text)))).toEqual(outcomeOf(() => parseExact(text)));
    }
  });
  fc.assert(property, { numRuns: 300 });
});

test("a response costs as much after 2,000 snapshots as after 20", () => {
  const decodedAfter = (count: number): number => {
    const snapshots = Array.from({ length: count + 1 }, (_, id) => snapshotOf(id));
    const bodyOf = (some: readonly object[]) =>
      Buffer.from(writeExact({ metadata: { snapshots: some, "snapshot-log": some } }));
    const responses = new TableResponses();
    responses.parse(bodyOf(snapshots.slice(0, -1)));
    const body = bodyOf(snapshots);
    const characters = (_self: unknown, _args: unknown, text: unknown): number => (text as string).length;
    return costOfCalls(Buffer.prototype as Buffer, "toString", () => responses.parse(body), characters);
  };
  expect(decodedAfter(20)).toBeGreaterThan(0);
  expect(decodedAfter(2000)).toBe(decodedAfter(20));
});
