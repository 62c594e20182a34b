// Tests how the page reads a list of records, with prepared answers of the service.
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterEach, expect, test, vi } from "vitest";
import type { RecordsLine, RecordsRequest } from "../../contract/index.ts";
import { RecordReader } from "./reader.ts";

/**
 * Replaces `fetch`, so that the page's first request gets the first of these answers, the second request the second one, and so on. Returns a list to which the
 * body of each request is added.
 */
function answered(...answers: readonly (readonly object[])[]): RecordsRequest[] {
  const asked: RecordsRequest[] = [];
  vi.stubGlobal("fetch", async (_: string, { body }: { body: string }) => {
    const lines = answers[asked.length]!;
    asked.push(JSON.parse(body) as RecordsRequest);
    return new Response(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  });
  return asked;
}
afterEach(() => void vi.unstubAllGlobals());

const plan = (offsets: number) => ({
  kind: "plan",
  start: "start",
  isSlow: false,
  topics: [{ name: "orders", offsets }],
});
const progress = (offsets: number, found: number, reachedMs: number | null) => {
  return { kind: "progress", records: 10, bytes: 100, topics: [{ name: "orders", reachedMs, offsets, found }] };
};
const record = (offset: number) => ({
  kind: "record",
  record: { topic: "orders", partition: 0, offset, timeMs: offset },
});
const end = (reason: string, position: string): Partial<RecordsLine> => {
  return { kind: "end", position, reason, isComplete: reason === "all", newer: 0 } as Partial<RecordsLine>;
};

test("records before a filtered list fit its filter, too", async () => {
  const filter = { text: "ord-7" };
  const asked = answered(
    [plan(10), record(50), end("all", "after")],
    [plan(40), end("time", "further")],
    [plan(20), record(7), end("limit", "far")],
    [plan(7), end("all", "first")],
  );
  const reader = new RecordReader({ topics: ["orders"], from: { offset: 50 }, back: false, filter });
  await reader.more();
  expect([await reader.earlier(), await reader.earlier()]).toEqual([true, false]);
  expect(asked.slice(1)).toEqual(
    ["start", "further", "far"].map((position) => expect.objectContaining({ filter, position, back: true })),
  );
  expect(reader.state.get().rows.map(({ id }) => id)).toEqual(["orders 0@7", "orders 0@50"]);
});

test("a search that was stopped in the middle of an answer goes on without showing a record twice", async () => {
  const asked: RecordsRequest[] = [];
  const answers = [
    [plan(10), record(9), end("time", "a")],
    [plan(8), record(7), record(6)],
    [plan(8), record(7), record(6), record(5), end("all", "b")],
  ];
  vi.stubGlobal("fetch", async (_: string, { body, signal }: { body: string; signal: AbortSignal }) => {
    const lines = answers[asked.length]!;
    asked.push(JSON.parse(body) as RecordsRequest);
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    // The second answer breaks off when the user stops the search.
    const stream = new ReadableStream({
      start(controller) {
        controller.enqueue(new TextEncoder().encode(text));
        if (asked.length !== 2) controller.close();
        signal.addEventListener("abort", () => controller.error(signal.reason));
      },
    });
    return new Response(stream);
  });
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } });
  const reading = reader.more();
  await expect.poll(() => reader.state.get().rows).toHaveLength(3);
  reader.stop("user");
  await reading;
  expect(reader.state.get()).toMatchObject({ pause: "user", position: "a", isReading: false });
  await reader.goOn();
  expect(reader.state.get().rows.map(({ id }) => id)).toEqual([9, 7, 6, 5].map((offset) => `orders 0@${offset}`));
  expect(asked.map(({ position }) => position)).toEqual([undefined, "a", "a"]);
});

test("a repeated answer may end sooner than the one that broke off", async () => {
  const broken = new Error("network");
  const answers = [
    [plan(8), record(7), record(6), record(5), broken],
    [plan(8), record(7), end("time", "a")],
    [plan(6), record(6), record(5), record(4), end("all", "b")],
  ];
  vi.stubGlobal("fetch", async () => {
    const given = answers.shift()!;
    const stream = new ReadableStream({
      async start(controller) {
        for (const line of given) {
          await letTimePass(0, "each line arrives in a turn of its own");
          if (line === broken) return controller.error(broken);
          controller.enqueue(new TextEncoder().encode(`${JSON.stringify(line)}\n`));
        }
        controller.close();
      },
    });
    return new Response(stream);
  });
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } });
  await reader.more();
  expect(reader.state.get().failure).not.toBeNull();
  await reader.more();
  expect(reader.state.get().rows.map(({ id }) => id)).toEqual([7, 6, 5, 4].map((offset) => `orders 0@${offset}`));
});

test("an answer that fails after its first lines shows them and the failure", async () => {
  const error = { code: "BAD_REQUEST", message: "too many steps", nextStep: null };
  answered([plan(10), record(9), { kind: "failed", error }], [plan(10)]);
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } });
  await reader.more();
  expect(reader.state.get()).toMatchObject({ failure: error, isComplete: false, rows: [{ id: "orders 0@9" }] });
  await reader.more();
  expect(reader.state.get().failure?.message).toContain("broke off");
});

test("what the answers of a search could not search is added up", async () => {
  const unsearched = [{ topic: "orders", partition: 0, offset: 3, count: 2, reason: "the batch is damaged" }];
  answered([plan(10), { ...end("time", "a"), unsearched }], [plan(5), { ...end("all", "b"), unsearched }]);
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } });
  await reader.more();
  expect(reader.state.get().unsearched).toEqual([{ ...unsearched[0], count: 4 }]);
});

test("a search that was stopped before the page was loaded waits, and goes on where it was", async () => {
  const asked = answered([plan(5), record(3), end("all", "end")]);
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } }, undefined, "there");
  await reader.more();
  expect(asked).toEqual([]);
  await reader.goOn();
  expect(asked).toEqual([expect.objectContaining({ position: "there" })]);
  expect(reader.state.get()).toMatchObject({ isComplete: true, rows: [{ id: "orders 0@3" }] });
});

test("the progress of a search counts all of its answers, from where it began", async () => {
  answered(
    [plan(200), record(9), progress(150, 1, 70), end("time", "a")],
    [plan(150), record(8), progress(50, 1, null), end("time", "b")],
    [plan(50), progress(0, 0, 20), end("all", "c")],
  );
  const reader = new RecordReader({ topics: ["orders"], back: true, filter: { text: "x" } });
  const seen: unknown[] = [];
  reader.state.subscribe(() => {
    const { progress: now } = reader.state.get();
    if (now !== null && seen.at(-1) !== now) seen.push(now);
  });
  await reader.more();
  const topic = { name: "orders" };
  expect(seen).toEqual([
    { records: 10, bytes: 100, topics: [{ ...topic, reachedMs: 70, share: 0.25, found: 1 }] },
    { records: 20, bytes: 200, topics: [{ ...topic, reachedMs: 70, share: 0.75, found: 2 }] },
    { records: 30, bytes: 300, topics: [{ ...topic, reachedMs: 20, share: 1, found: 2 }] },
  ]);
});

test("partitions that cannot be read are tried again with exponential backoff, and then on request", async () => {
  vi.useFakeTimers();
  try {
    const failure = {
      kind: "failure",
      topic: "orders",
      partition: 1,
      error: { code: "X", message: "away", nextStep: null },
    };
    const missing = [plan(10), failure, { ...end("all", "after"), isComplete: false }];
    const asked = answered([plan(10), record(5), ...missing.slice(1)], ...Array.from({ length: 6 }, () => missing));
    const reader = new RecordReader({ topics: ["orders"], back: true });
    const reading = reader.more();
    const seen: number[] = [];
    reader.state.subscribe(() => {
      const { nextTryMs } = reader.state.get();
      if (nextTryMs !== null) seen.push(nextTryMs - Date.now());
    });
    await vi.runAllTimersAsync();
    await reading;
    expect([asked.length, seen]).toEqual([6, [500, 1000, 2000, 4000, 8000]]);
    expect(reader.state.get()).toMatchObject({ isReading: false, pause: "missing", troubles: [{ partition: 1 }] });
    await reader.more();
    expect(asked).toHaveLength(6);
  } finally {
    vi.useRealTimers();
  }
});
