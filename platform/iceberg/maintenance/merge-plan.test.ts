// Which files are merged, by the rules in the manual: ten of similar size, or one with a fifth of its rows deleted.
import { expect, test } from "vitest";
import { contents } from "../files/manifest.ts";
import { FileIndex, type LiveFile, LiveFiles } from "../table/live-files.ts";
import { range } from "../test-support/table-lab.ts";
import { mergePlan } from "./merge-plan.ts";

const file = (sequence: number, more: Partial<LiveFile> = {}): LiveFile => ({
  content: contents.rows,
  file_path: `file ${sequence}`,
  file_format: "PARQUET",
  file_size_in_bytes: 10,
  record_count: 100,
  partition: [],
  specId: 0,
  manifest: "",
  sequence,
  ...more,
});
const files = (start: number, end: number, more: Partial<LiveFile> = {}) =>
  range(start, end).map((sequence) => file(sequence, more));
const deleting = (sequence: number, rows: number): LiveFile =>
  file(9000, { content: contents.positionDeletes, record_count: rows, referenced_data_file: `file ${sequence}` });
/** The groups, each with its files' sequence numbers. */
const plan = (all: readonly LiveFile[], targetBytes = 1_000_000, isReadable = (_: LiveFile) => true): number[][] =>
  mergePlan(new LiveFiles([new FileIndex(all)]), targetBytes, isReadable).map((group) =>
    group.map(({ sequence }) => sequence),
  );

test("ten small files are merged in the order of their arrival, and nine are not", () => {
  expect(plan(files(0, 9))).toEqual([]);
  expect(plan(range(0, 10).map((at) => file(at, { record_count: 100 - at })))).toEqual([range(0, 10)]);
});

test("a larger file joins only if the result has eight times its rows", () => {
  const withLarger = (rows: number) => plan([file(0, { record_count: rows }), ...files(1, 15)]);
  expect([withLarger(200), withLarger(201)]).toEqual([[range(0, 15)], [range(1, 15)]]);
  expect(plan([file(0, { record_count: 1000 }), deleting(0, 800), ...files(1, 15)])).toEqual([range(0, 15)]);
});

test("a file with a fifth of its rows deleted is rewritten, also alone and above the target size", () => {
  expect(plan([file(0), deleting(0, 19)])).toEqual([]);
  expect(plan([file(0), file(1), deleting(0, 19), deleting(0, 1)], 5)).toEqual([[0]]);
  expect(plan([...files(0, 3), deleting(0, 20), deleting(2, 100)])).toEqual([[0, 2]]);
});

test("a worn file is in one group only", () => {
  const large = file(10, { record_count: 10_000 });
  expect(plan([...files(0, 10), deleting(0, 20), large, deleting(10, 5000)])).toEqual([range(0, 10), [10]]);
});

test("a group has at most the target size, five million rows and a thousand files", () => {
  expect(plan(files(0, 13), 120)).toEqual([range(0, 12)]);
  expect(plan(files(0, 13), 99)).toEqual([]);
  expect(plan([...files(0, 2), deleting(0, 50), deleting(1, 50)], 19)).toEqual([[0]]);
  expect(plan(files(0, 11, { record_count: 500_000 }))).toEqual([range(0, 10)]);
  expect(plan(files(0, 10, { record_count: 500_001 }))).toEqual([]);
  expect(plan(files(0, 1001))).toEqual([range(0, 1000)]);
});

test("partitions and their specs are not mixed", () => {
  const all = [
    ...files(0, 10, { partition: ["a"] }),
    ...files(10, 20, { partition: ["b"] }),
    ...files(20, 29, { partition: ["a"], specId: 1 }),
  ];
  expect(plan(all)).toEqual([range(0, 10), range(10, 20)]);
});

test("one round ends when its groups have the target size or a thousand files", () => {
  const threeGroups = (size: number) => range(0, 3).flatMap((at) => files(at * size, (at + 1) * size, { specId: at }));
  expect([200, 201].map((targetBytes) => plan(threeGroups(10), targetBytes).length)).toEqual([2, 3]);
  expect([500, 499].map((size) => plan(threeGroups(size)).length)).toEqual([2, 3]);
});

test("unreadable files, and files that are older than an equality delete, are left alone", () => {
  expect(plan(files(0, 11), 1000, ({ sequence }) => sequence !== 0)).toEqual([range(1, 11)]);
  const equality = file(2, { content: contents.equalityDeletes, file_path: "equality" });
  expect(plan([...files(0, 12), equality])).toEqual([range(2, 12)]);
});
