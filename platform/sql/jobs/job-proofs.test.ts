import { expect, test } from "vitest";
import { newReadProof } from "../connectors/read-proof.ts";
import { JobProofs } from "./job-proofs.ts";
import type { ReasonCount } from "./reason-counts.ts";
import type { PlanStep } from "./runnable-plan.ts";
import type { InputFigures } from "./source-feed.ts";

const usual = { ...newReadProof(), canProve: true, name: "a", table: "a", rows: 0, droppedCount: 0, hasEnded: false };
const figures = (...inputs: Partial<InputFigures>[]) => ({
  awaitedSplits: [],
  steps: [],
  inputs: inputs.map((input) => ({ ...usual, ...input })),
});
const share = (timeMs: number, own = 1, all = 1) => ({ mark: { timeMs, partitions: { own, all } } });

function setUp(dropped: readonly ReasonCount[] = []) {
  const clock = { nowMs: 1000, wallMs: () => clock.nowMs };
  const proofs = new JobProofs(clock, () => dropped);
  return { clock, proofs, provenMs: () => proofs.report().proofs.at(-1)?.timeMs ?? null };
}

test.each([
  ["the slowest subtask", [share(7, 1, 2), share(5, 1, 2)], 5],
  ["the slowest table", [share(5), { name: "b", ...share(7) }], 5],
  ["a partition that nobody reads", [share(7, 1, 3), share(5, 1, 2)], null],
  ["a subtask without a mark", [share(7), {}], null],
  ["a table that has ended", [share(7), { name: "b", hasEnded: true }], 7],
])("a checkpoint's time heeds %s", (_, inputs, timeMs) => {
  const { proofs, provenMs } = setUp();
  proofs.onCheckpoint(figures(...inputs), []);
  expect(provenMs()).toBe(timeMs);
});

test("a checkpoint counts only when all files that it left hidden are visible", () => {
  const { proofs, provenMs } = setUp();
  proofs.onCheckpoint(figures(share(1)), ["x", "y"]);
  proofs.onCheckpoint(figures(share(2)), ["y"]);
  expect(provenMs()).toBe(null);
  proofs.onCheckpoint(figures(share(3)), ["z"]);
  expect(provenMs()).toBe(2);
});

test("only the table that holds the job back counts as its progress, and gives the reason", () => {
  const { clock, proofs } = setUp();
  const busy = { name: "b", ...share(9), rows: 50, intervalMs: 30, topics: ["t"] };
  clock.nowMs = 2000;
  proofs.onFigures(figures(busy, { rows: 9, moveCount: 0, waitReason: "It waits." }), 100);
  expect(proofs.report()).toMatchObject({ movedMs: 1000, waitReason: "It waits.", intervalMs: 130 });
  proofs.onFigures(figures(busy, { rows: 1 }), 100);
  clock.nowMs = 3000;
  proofs.onFigures(figures(busy, { rows: 1 }), 100);
  expect(proofs.report()).toMatchObject({ movedMs: 2000, waitReason: expect.stringContaining("the table a") });
  proofs.onFigures(figures(share(5)), 100);
  expect(proofs.report().waitReason).toContain("waits for a checkpoint");
  proofs.onFigures(figures({ ...share(5, 1, 2), rows: 99 }), 100);
  expect(proofs.report()).toMatchObject({ movedMs: 2000, waitReason: expect.stringContaining("some partitions") });
  expect(proofs.topics).toEqual(["t"]);
});

test("a failing source, one that cannot prove and a held watermark are obstacles", () => {
  const { proofs } = setUp();
  const split = { table: "a", name: "a-0", watermark: 5, silentMs: 9000 };
  const held = { ...figures({}), awaitedSplits: [split, { ...split, watermark: Number.NEGATIVE_INFINITY }] };
  const ended = figures({ canProve: false, hasEnded: true });
  const states = [figures({ isFailing: true }), figures({ canProve: false }), held, ended].map((each) => {
    proofs.onFigures(each, 0);
    return proofs.obstacle?.state;
  });
  expect(states).toEqual(["stalled", "unknown", "behind", undefined]);
});

test("a healthy table does not hide one whose records are all dropped", () => {
  const { proofs } = setUp();
  proofs.onCheckpoint(figures({ droppedCount: 12 }, { name: "b", rows: 99 }), []);
  expect(proofs.report().droppedInRow).toBe(12);
  proofs.onCheckpoint(figures({ droppedCount: 13, rows: 1 }), []);
  expect(proofs.report().droppedInRow).toBe(0);
});

test("a filter does not hide a step that drops all its rows", () => {
  const { proofs } = setUp([{ reason: "late in 2: Window", step: "Window", count: 20, sample: "" }]);
  const rest = { details: "", parallelism: 1, kept: 0, watermark: null };
  const steps: PlanStep[] = [
    { ...rest, name: "Scan", sent: 50, inputs: [] },
    { ...rest, name: "Calc", sent: 20, inputs: [0] },
    { ...rest, name: "Window", sent: 0, inputs: [1] },
  ];
  proofs.onCheckpoint({ ...figures({ rows: 50 }), steps }, []);
  expect(proofs.report().droppedInRow).toBe(20);
});

test("a job whose mark is proven waits for its table, and the first row is progress", () => {
  const { clock, proofs } = setUp();
  const reading = figures({ ...share(5), table: "orders", rows: 1 });
  proofs.onFigures(figures(), 0);
  proofs.onCheckpoint(reading, []);
  clock.nowMs = 2000;
  proofs.onFigures(reading, 0);
  const waitReason = "It has not read the table orders to its present end.";
  expect(proofs.report()).toMatchObject({ movedMs: 2000, intervalMs: 0, waitReason });
  expect(proofs.obstacle).toBeNull();
  for (const trouble of [{ isFailing: true }, { canProve: false }]) {
    proofs.onFigures(figures({ table: "orders", ...trouble }), 0);
    expect(proofs.obstacle?.reason).toContain("the table orders");
  }
});

test("a step's row of drops begins after the last checkpoint before which it kept more than a tenth", () => {
  const late = { reason: "late in 1: Window", step: "Window", count: 17, sample: "" };
  const { proofs } = setUp([late, { ...late, reason: "late in 2: Join", step: "Join" }]);
  const rest = { details: "", parallelism: 1, kept: 0, watermark: null };
  const droppedAfter = (sent: number): number => {
    const steps: PlanStep[] = [
      { ...rest, name: "Scan", sent, inputs: [] },
      { ...rest, name: "Window", sent: 0, inputs: [0] },
    ];
    proofs.onCheckpoint({ ...figures(), steps }, []);
    return proofs.report().droppedInRow;
  };
  expect(droppedAfter(20)).toBe(0);
  late.count += 5;
  expect(droppedAfter(25)).toBe(5);
});
