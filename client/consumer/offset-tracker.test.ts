import fc from "fast-check";
import { expect, test } from "vitest";
import { type Delivery, OffsetTracker } from "./offset-tracker.ts";

function trackerAt(offset: number): OffsetTracker {
  const tracker = new OffsetTracker();
  tracker.moveTo(offset);
  return tracker;
}

function lend(tracker: OffsetTracker, count: number): void {
  tracker.lend(tracker.position);
  tracker.position += count;
}

function deliver(tracker: OffsetTracker, onVoid = () => {}): Delivery {
  const delivery = { offset: tracker.position, hasBegun: false, isDone: false, onVoid };
  lend(tracker, 1);
  expect(tracker.track(delivery)).toBe(true);
  return delivery;
}

test("whatever the order in which deliveries end, the offset to commit is that of the first unfinished one", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom("deliver", "skip a marker", "finish"), fc.nat())), (steps) => {
      const tracker = trackerAt(10);
      const unfinished: Delivery[] = [];
      for (const [step, pick] of steps) {
        if (step === "deliver") unfinished.push(deliver(tracker));
        else if (step === "skip a marker") tracker.position++;
        else if (unfinished.length > 0) {
          const [delivery] = unfinished.splice(pick % unfinished.length, 1);
          const expected = tracker.committableAfter(delivery!);
          tracker.finish(delivery!);
          expect(tracker.committable).toBe(expected);
        }
        expect(tracker.committable).toBe(unfinished[0]?.offset ?? tracker.position);
      }
    }),
  );
});

test("lent messages are done when the program asks for more, or as far as it commits them", () => {
  const tracker = trackerAt(0);
  lend(tracker, 5);
  lend(tracker, 5);
  expect(tracker.committable).toBe(0);
  tracker.beginCommit(4);
  tracker.beginCommit(2);
  expect(tracker.committable).toBe(4);
  tracker.finishLent();
  expect(tracker.committable).toBe(10);
});

test("only a message in hand can be abandoned, and its commit ends that", () => {
  const tracker = trackerAt(0);
  tracker.abandonLent();
  expect(tracker.isAbandoned).toBe(false);
  lend(tracker, 1);
  tracker.abandonLent();
  expect(tracker).toMatchObject({ isAbandoned: true, committable: 0 });
  tracker.beginCommit(1);
  expect(tracker).toMatchObject({ isAbandoned: false, committable: 1 });
});

test("a seek makes void all that was handed out, the last first, and keeps the start offset", () => {
  const tracker = trackerAt(3);
  const voided: string[] = [];
  const first = deliver(tracker, () => voided.push("first"));
  deliver(tracker, () => voided.push("second"));
  lend(tracker, 1);
  tracker.moveTo(0);
  expect(voided).toEqual(["second", "first"]);
  expect(tracker.track({ offset: 5, hasBegun: false, isDone: false, onVoid() {} })).toBe(false);
  tracker.finish(first);
  expect(tracker).toMatchObject({ committable: 0, startOffset: 3 });
});

test("the program's own offset stands until more is done, and the answer to a commit hides no later change", () => {
  const tracker = trackerAt(10);
  tracker.onCommitStored(tracker.beginCommit(3));
  expect(tracker.hasUncommitted).toBe(false);

  const beforeProgress = tracker.beginCommit(10);
  tracker.finish(deliver(tracker));
  tracker.onCommitStored(beforeProgress);
  expect(tracker.hasUncommitted).toBe(true);

  const beforeSeek = tracker.beginCommit(20);
  tracker.moveTo(11);
  tracker.onCommitStored(beforeSeek);
  expect(tracker.hasUncommitted).toBe(true);

  tracker.moveTo(-1);
  expect(tracker.hasUncommitted).toBe(false);
});

/** A tracker at offset 3 whose deliveries have the offsets 0 to 2. The handlers of those in `begun` have been called. */
function threeDeliveries(begun: readonly number[]): OffsetTracker {
  const tracker = trackerAt(0);
  for (const offset of [0, 1, 2]) Object.assign(deliver(tracker), { hasBegun: begun.includes(offset) });
  return tracker;
}

test.each([
  [[0, 1], 1, [0]],
  [[0, 2], 1, [0]],
  [[0, 1, 2], 2, [0, 1]],
  [[0], 1, []],
  [[0, 1, 2], 3, []],
])("with the handlers of %j begun, a seek to %i still waits for %j", (begun, offset, kept) => {
  const tracker = threeDeliveries(begun);
  tracker.moveTo(offset);
  expect(tracker.deliveries.map((delivery) => delivery.offset)).toEqual(kept);
});

test.each([
  [[0, 1, 2], 2, 2],
  [[0, 2], 3, 1],
])("with the handlers of %j begun, a transaction that commits %i finishes all below %i", (begun, offset, done) => {
  const tracker = threeDeliveries(begun);
  expect([tracker.isStored, tracker.isAbandoned]).toEqual([false, false]);
  tracker.onTransactionCommitted(offset);
  expect(tracker).toMatchObject({ committable: done, isStored: true, hasUncommitted: false });
});

test("the end of a delivery does not finish the message that is lent behind it", () => {
  const tracker = trackerAt(0);
  const delivery = deliver(tracker);
  lend(tracker, 1);
  expect(tracker.committableAfter(delivery)).toBe(1);
});

test("the commit of an earlier offset does not make finished messages unfinished", () => {
  const tracker = trackerAt(10);
  expect(new OffsetTracker().isAbandoned).toBe(false);
  tracker.beginCommit(3);
  expect(tracker.committable).toBe(10);
});
