import fc from "fast-check";
import { expect, test } from "vitest";
import { TimerTable } from "./timer-table.ts";

test("a prolonged timer is due at its new time, after timers that were set for the same time before", () => {
  let nowMs = 0;
  const timers = new TimerTable<string>(() => nowMs);
  timers.set("a", 10, "first");
  timers.set("b", 20, "other");
  timers.set("a", 20, "second");
  expect(timers.nextDeadlineMs()).toBe(20);
  nowMs = 10;
  expect(timers.takeDue()).toBeNull();
  nowMs = 20;
  expect(timers.takeDue()).toEqual({ key: "b", action: "other" });
  expect(timers.takeDue()).toEqual({ key: "a", action: "second" });
  expect(timers.nextDeadlineMs()).toBeNull();
});

test("behaves like a sorted list, whatever is set, prolonged, shortened and cancelled", () => {
  const key = fc.constantFrom("a", "b", "c", "d", "e");
  const step = fc.oneof(
    fc.record({ kind: fc.constant("set" as const), key, delayMs: fc.nat(20) }),
    fc.record({ kind: fc.constant("cancel" as const), key }),
    fc.record({ kind: fc.constant("wait" as const), ms: fc.nat(10) }),
  );
  const steps = fc.array(step, { maxLength: 60 });
  fc.assert(
    fc.property(steps, (script) => {
      let nowMs = 0;
      const timers = new TimerTable<number>(() => nowMs);
      let expected: { key: string; deadlineMs: number; action: number }[] = [];
      for (const [action, one] of script.entries()) {
        if (one.kind !== "wait") expected = expected.filter((each) => each.key !== one.key);
        if (one.kind === "cancel") timers.cancel(one.key);
        else if (one.kind === "set") {
          timers.set(one.key, one.delayMs, action);
          expected.push({ key: one.key, deadlineMs: nowMs + one.delayMs, action });
        } else {
          nowMs += one.ms;
          expected.sort((a, b) => a.deadlineMs - b.deadlineMs || a.action - b.action);
          for (let due = timers.takeDue(); due !== null; due = timers.takeDue())
            expect(due).toEqual({ key: expected[0]!.key, action: expected.shift()!.action });
          expect(timers.nextDeadlineMs()).toBe(expected[0]?.deadlineMs ?? null);
          expect(timers.size).toBe(expected.length);
        }
      }
    }),
    { numRuns: 300 },
  );
});
