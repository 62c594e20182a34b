import { expect, test } from "vitest";
import { accountCount } from "./changes.ts";
import { CopyReader } from "./copy-reader.ts";
import { LockWatch, Waits } from "./waits.ts";

function waitsAfter(lookCount: number, elapsedMs: number, statementAt = (_: number) => "ALTER TABLE t1"): Waits {
  const waits = new Waits();
  for (let look = 0; look < lookCount; look++) waits.onLook([statementAt(look)], elapsedMs);
  return waits;
}

test("one statement may wait two seconds for capture", () => {
  expect(waitsAfter(20, 100).fault).toBeNull();
  expect(waitsAfter(21, 100).fault).toBe("capture has delayed a statement by 2.10 s: ALTER TABLE t1");
  expect(waitsAfter(60, 100, (look) => `statement ${Math.floor(look / 10)}`).countedMs).toBe(1000);
});

test("an overloaded machine is shown, and excuses only a few looks", () => {
  expect(waitsAfter(2, 3000)).toMatchObject({ fault: null, blockedMs: 6000, countedMs: 300 });
  expect(waitsAfter(14, 3000).fault).not.toBeNull();
});

test("the locks are looked at while a statement runs, and its error is passed on", async () => {
  const waits = new Waits();
  let fail = (_: Error): void => {};
  const watch = new LockWatch(waits, async () => {
    fail(new Error("lock timeout"));
    return ["ALTER TABLE t1"];
  });
  const statement = new Promise((_, reject) => {
    fail = reject;
  });
  await expect(watch.timed(() => statement)).rejects.toThrow("lock timeout");
  expect(waits.countedMs).toBeGreaterThan(0);
});

test.each([0, 92, accountCount + 1])("a copy may have %i rows only until it has been whole", async (count) => {
  const counts = [count, accountCount, count];
  const rowsOf = async () => Array.from({ length: counts.shift()! }, (_, at) => ({ id: at % accountCount }));
  const reader = new CopyReader([{ title: "the lake", rowsOf }]);
  expect([await reader.look(), await reader.look()]).toEqual([false, true]);
  await expect(reader.look()).rejects.toThrow(`in ${count} rows`);
});
