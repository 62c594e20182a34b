import fc from "fast-check";
import { expect, test } from "vitest";
import type { RecordContext } from "./context.ts";
import { type WaitingUpdate, WaitingUpdates } from "./waiting-updates.ts";

const value = fc.option(fc.string({ maxLength: 9 }));
const headers = fc.constantFrom([], [{ key: "trace", value: Buffer.from("1") }]);
const record: fc.Arbitrary<RecordContext> = fc.record({
  topic: fc.constantFrom("a", "b", null),
  partition: fc.nat({ max: 2 }),
  offset: fc.maxSafeNat(),
  timestamp: fc.maxSafeNat(),
  headers,
});
const update = fc.record({ key: fc.nat({ max: 300 }), newValue: value, oldValue: value, record });
const bytesOf = (text: string | null): Buffer | null => (text === null ? null : Buffer.from(text));

test("updates wait as in a map that is sorted by the last update of each key", () => {
  const waiting = new WaitingUpdates();
  fc.assert(
    fc.property(fc.array(update, { maxLength: 600, size: "max" }), (list) => {
      const model = new Map<string, WaitingUpdate>();
      let bytes = 0;
      for (const { key, newValue, oldValue, record } of list) {
        const name = `key ${key}`;
        const before = model.get(name);
        const old = before === undefined ? bytesOf(oldValue) : before.oldValue;
        model.delete(name);
        model.set(name, { key: Buffer.from(name), newValue: bytesOf(newValue), oldValue: old, record });
        bytes += waiting.add(Buffer.from(name), bytesOf(newValue), bytesOf(oldValue), record);
      }
      const sizes = [...model.values()].map(({ key, newValue }) => key.length + (newValue?.length ?? 0));
      expect([waiting.count, bytes]).toEqual([model.size, sizes.reduce((sum, size) => sum + size, 0)]);
      const taken: WaitingUpdate[] = [];
      waiting.takeAll((one) => taken.push(one));
      expect(taken).toEqual([...model.values()]);
      expect(waiting.count).toBe(0);
    }),
    { numRuns: 40 },
  );
});
