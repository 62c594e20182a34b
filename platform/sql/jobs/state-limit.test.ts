import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemHeap } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { recordBytes, StateGauge } from "../operators/state/state-gauge.ts";
import { SqlEngine } from "../session/engine.ts";
import { type HeapUser, SharedHeap, threadHeap } from "./state-limit.ts";
import { StateMemory } from "./state-memory.ts";

/** A heap of 1,000 bytes, with jobs whose states have these sizes. */
function heapWith(sizes: readonly number[], traits: readonly Pick<HeapUser, "isPassing" | "owner">[] = []) {
  const bytes = { other: 0, garbage: 0, collections: 0 };
  const usedBytes = (): number => bytes.other + bytes.garbage + users.reduce((sum, { size }) => sum + size, 0);
  const collect = (): void => void Object.assign(bytes, { garbage: 0, collections: bytes.collections + 1 });
  const heap = new SharedHeap({ bytesMax: 1000, usedBytes, oldBytes: usedBytes, collect });
  const stopped: number[] = [];
  const users = sizes.map((size, index): HeapUser & { size: number; dueBytes: number } => ({
    size,
    dueBytes: 0,
    ...traits[index],
    measureHeap() {
      return this.size;
    },
    onHeapFull: () => void stopped.push(index),
  }));
  for (const user of users) heap.enter(user);
  /** Adds bytes to a state one by one, each with `otherBytes` that no estimate shows. All jobs work meanwhile. */
  const grow = (index: number, count: number, otherBytes = 0): void => {
    for (let added = 0; added < count && !stopped.includes(index); added++) {
      users[index]!.size++;
      bytes.other += otherBytes;
      checkAll();
    }
  };
  const checkAll = (): void => {
    for (const user of users) heap.check(user);
  };
  return { bytes, checkAll, grow, heap, stopped, users };
}

test("a full heap stops only the job with the largest state, whichever job grows", () => {
  const { heap, stopped, users } = heapWith([100, 650, 100]);
  for (const user of users) heap.check(user);
  expect(stopped).toEqual([1]);
});

test("garbage stops no job", () => {
  const { bytes, heap, stopped, users } = heapWith([600]);
  bytes.garbage = 300;
  heap.check(users[0]!);
  heap.check(users[0]!);
  expect([stopped, bytes.collections]).toEqual([[], 1]);
});

/** A job whose young garbage fills the heap to 850 bytes before each check. */
function jobWithGarbage(oldBytes: number, size: number) {
  const live = { oldBytes, size };
  let usedBytes = 0;
  const collect = vi.fn(() => {
    usedBytes = live.oldBytes;
  });
  const heap = new SharedHeap({ bytesMax: 1000, usedBytes: () => usedBytes, oldBytes: () => live.oldBytes, collect });
  const user = { dueBytes: 0, measureHeap: () => live.size, onHeapFull: vi.fn() };
  const collectionsAfter = (change: Partial<typeof live>): number => {
    Object.assign(live, change);
    for (let round = 0; round < 3; round++) {
      usedBytes = 850;
      heap.check(user);
    }
    return collect.mock.calls.length;
  };
  heap.enter(user);
  return { collectionsAfter, user };
}

test.each([
  [550, 500],
  [550, 30],
  [650, 600],
])("beside %i old bytes, the garbage of a job of %i bytes is collected again only if it grows", (oldBytes, size) => {
  const { collectionsAfter, user } = jobWithGarbage(oldBytes, size);
  expect(collectionsAfter({})).toBe(1);
  expect(collectionsAfter({ size: size + 4 })).toBe(1);
  expect(collectionsAfter({ size: size + 5 })).toBe(2);
  // The growth counts from the smallest size.
  expect(collectionsAfter({ size: size - 5 })).toBe(2);
  expect(collectionsAfter({ size })).toBe(3);
  expect(user.onHeapFull).not.toHaveBeenCalled();
});

test("a job that has fitted is stopped when old objects fill the heap", () => {
  const { collectionsAfter, user } = jobWithGarbage(650, 600);
  expect([collectionsAfter({}), collectionsAfter({ oldBytes: 750 })]).toEqual([1, 2]);
  expect(user.onHeapFull).toHaveBeenCalledOnce();
});

test("a job is stopped if its young objects would overflow the heap when they grow old", () => {
  let oldBytes = 700;
  const collect = (): void => {
    oldBytes = 850;
  };
  const heap = new SharedHeap({ bytesMax: 1000, usedBytes: () => 850, oldBytes: () => oldBytes, collect });
  const user = { dueBytes: 0, measureHeap: () => 800, onHeapFull: vi.fn() };
  heap.enter(user);
  heap.check(user);
  expect(user.onHeapFull).toHaveBeenCalledOnce();
});

test("a job is stopped before it asks for more than is left", () => {
  const { heap, stopped, users } = heapWith([500]);
  users[0]!.dueBytes = 500;
  heap.check(users[0]!);
  expect(stopped).toEqual([0]);
});

test("a job with hardly any state is not stopped for what the rest of the process holds", () => {
  const { bytes, heap, stopped, users } = heapWith([1]);
  bytes.other = 900;
  heap.check(users[0]!);
  expect([stopped, bytes.collections]).toEqual([[], 0]);
});

test.each([7, 450])("a steady state of %i bytes survives a stopped job whose memory is freed late", (size) => {
  const { bytes, checkAll, grow, heap, stopped, users } = heapWith([size, 0]);
  grow(1, 1000);
  bytes.other = 150;
  checkAll();
  heap.leave(users[1]!);
  checkAll();
  expect([stopped, bytes.collections]).toEqual([[1], 1]);
});

test.each([7, 550])("a steady state of %i bytes survives if something that is no job fills the heap", (size) => {
  const { bytes, checkAll, stopped } = heapWith([size]);
  for (; size + bytes.other < 990; bytes.other++) checkAll();
  expect([stopped, bytes.collections]).toEqual([[], 0]);
});

test("in a heap that is full of other things, a job may build a small state, but not a large one", () => {
  const { bytes, grow, stopped } = heapWith([0]);
  bytes.other = 810;
  grow(0, 20);
  expect([stopped, bytes.collections]).toEqual([[], 1]);
  grow(0, 10);
  expect(stopped).toEqual([0]);
});

test("a job that holds much more than its estimate is stopped, and not a larger one", () => {
  const { grow, stopped } = heapWith([200, 0]);
  grow(1, 32, 19);
  expect(stopped).toEqual([]);
  grow(1, 1, 19);
  expect(stopped).toEqual([1]);
});

test("a job with a wrong estimate is stopped by the second collection, although it leaves some garbage too", () => {
  const { bytes, grow, stopped } = heapWith([0]);
  for (let round = 0; round < 200 && stopped.length === 0; round++) {
    bytes.garbage = 5;
    grow(0, 1, 9);
  }
  expect([stopped, bytes.collections]).toEqual([[0], 2]);
});

test("a large state that hardly grows, but keeps ever more alive, is stopped before the heap overflows", () => {
  const { bytes, checkAll, grow, stopped } = heapWith([550, 7]);
  checkAll();
  grow(0, 11, 40);
  expect([stopped, bytes.other]).toEqual([[0], 400]);
});

test("a job whose records hold a hundred times their estimate is checked often enough to be stopped", () => {
  const bytesMax = 100_000_000;
  let recordCount = 0;
  const usedBytes = (): number => recordCount * 20_000;
  const heap = new SharedHeap({ bytesMax, usedBytes, oldBytes: usedBytes, collect() {} });
  const gauge = new StateGauge({ count: () => recordCount, weigh: () => 200 - recordBytes });
  const operators = [{ gauges: [gauge], tables: [], recordsInMemory: 0 }] as never;
  new StateMemory({ operators, heap, isPassing: false, fail() {} }).watch();
  expect(() => {
    for (recordCount = 1; usedBytes() < 0.9 * bytesMax; recordCount++) gauge.onAdded({});
  }).toThrow("is almost full");
});

test("a job with a wrong estimate is also stopped while another one ends", () => {
  const { grow, stopped } = heapWith([100, 0, 0]);
  grow(1, 1000);
  grow(2, 8, 19);
  expect(stopped).toEqual([1, 2]);
});

test.each([
  ["a query fails, and not the larger job of another user", true, 2],
  ["a job gets the room of the user who has the most", false, 1],
])("%s", (_name, isPassing, index) => {
  const { grow, stopped } = heapWith([200, 300, 0], [{ owner: "a" }, { owner: "a" }, { owner: "b", isPassing }]);
  grow(2, 310);
  expect(stopped).toEqual([index]);
});

test("only a growing job waits for the memory of a stopped one", async () => {
  const { grow, heap, stopped, users } = heapWith([100, 0, 0]);
  grow(1, 1000);
  grow(2, 60);
  const rooms = users.map((user) => heap.room(user));
  expect(rooms).toEqual([null, null, expect.any(Promise)]);
  heap.leave(users[1]!);
  await rooms[2];
  expect([stopped, heap.room(users[2]!)]).toEqual([[1], null]);
});

test("a job that cannot wait for that memory is stopped before the heap overflows", () => {
  const { grow, stopped } = heapWith([100, 0, 0]);
  grow(1, 1000);
  grow(2, 110);
  expect(stopped).toEqual([1, 2]);
});

test("a cross join whose results fill the heap fails, and its rows are freed", async () => {
  const engine = new SqlEngine();
  const usedBytes = (): number => 10_000 * (engine.jobs.all()[0]?.status.written[0] ?? 0);
  using _max = vi.spyOn(systemHeap, "bytesMax", "get").mockReturnValue(32 * 2 ** 20);
  using _used = vi.spyOn(systemHeap, "usedBytes").mockImplementation(usedBytes);
  using _old = vi.spyOn(systemHeap, "oldBytes").mockImplementation(usedBytes);
  using _collect = vi.spyOn(systemHeap, "collect").mockReturnValue();
  try {
    const runner = engine.openRunner(new Map([["execution.runtime-mode", "batch"]]));
    await runner.execute("CREATE TABLE t (n INT) WITH ('connector' = 'datagen', 'number-of-rows' = '80')");
    const query = await runner.execute("SELECT a.n, b.n, REPEAT('x', 10000) FROM t a CROSS JOIN t b");
    await expect(engine.jobs.all()[0]!.done).rejects.toThrow(
      "more result rows at once than fit into the heap of 32 MB",
    );
    await expect(query.take(1, 0)).rejects.toThrow("more result rows");
  } finally {
    await engine.close();
  }
});

/** Runs a query on 2,000 rows with a text of this length. */
async function run(query: string, length: number, settings: Readonly<Record<string, string>>): Promise<void> {
  const engine = new SqlEngine();
  const runner = engine.openRunner(new Map(Object.entries({ ...settings, "table.dml-sync": "true" })));
  try {
    await runner.execute(`CREATE TABLE t (n INT, s AS REPEAT('x', ${length}) || CAST(n AS STRING)) WITH (
      'connector' = 'datagen', 'rows-per-second' = '1000000',
      'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '2000')`);
    await runner.execute("CREATE TABLE nowhere (n BIGINT, s STRING) WITH ('connector' = 'blackhole')");
    await runner.execute(`INSERT INTO nowhere ${query}`);
  } finally {
    await engine.close();
  }
}

test.each([
  ["streaming", "SELECT n, MAX(s) FROM t GROUP BY n"],
  ["streaming", "SELECT COUNT(DISTINCT s), '' FROM t"],
  ["streaming", "SELECT a.n, a.s FROM t a JOIN t b ON a.n = b.n"],
  ["batch", "SELECT ROW_NUMBER() OVER (ORDER BY s), s FROM t"],
])("the limit counts bytes, so it stops wide rows and not narrow ones: %s %s", async (mode, query) => {
  const settings = { "blumfeld.state.bytes.max": "2 mb", "execution.runtime-mode": mode };
  await run(query, 10, settings);
  const advice = mode === "batch" ? "read fewer rows" : "table.exec.state.ttl";
  await expect(run(query, 3000, settings)).rejects.toThrow(new RegExp(`bytes.max allows 2048 kB.*${advice}`));
});

test("large checkpoints of a job without a folder are in a temporary one until the job ends", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sql-spill-"));
  const engine = new SqlEngine();
  try {
    const runner = engine.openRunner(new Map([["io.tmp.dirs", folder]]));
    await runner.execute("CREATE TABLE t (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000')");
    await runner.execute("CREATE TABLE nowhere (n INT, s STRING) WITH ('connector' = 'blackhole')");
    await runner.execute("SET 'execution.checkpointing.interval' = '10 ms'");
    await runner.execute(
      "INSERT INTO nowhere SELECT n, MAX(REPEAT('x', 10000) || CAST(n AS STRING)) FROM t GROUP BY n",
    );
    const [job] = engine.jobs.all();
    while (job!.status.stateBytes < 2_000_000) await new Promise((resolve) => setTimeout(resolve, 5));
    expect(readdirSync(folder)).not.toEqual([]);
    await job!.cancel();
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

test("a batch job waits while the heap has no room for it, and can be stopped for its state meanwhile", async () => {
  using room = vi.spyOn(threadHeap, "room").mockReturnValue(new Promise(() => {}));
  const running = run("SELECT n, MAX(s) FROM t GROUP BY n", 10, { "execution.runtime-mode": "batch" });
  await expect.poll(() => room.mock.calls.length).toBe(1);
  const [user] = room.mock.calls[0]!;
  user.onHeapFull();
  await expect(running).rejects.toThrow(/records of its state.*is almost full.*enlarge the heap/);
  expect(user.isPassing).toBe(true);
});
