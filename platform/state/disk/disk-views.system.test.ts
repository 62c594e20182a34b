// Tests that a state store on disk gives the same results as a plain map for ranges, prefixes and snapshots, while ranges are deleted and runs (the store's
// sorted files) are merged.
import { MemoryDisk } from "@blumfeld/host/disk";
import fc from "fast-check";
import { expect, test } from "vitest";
import type { StateReader, StateSnapshot } from "../base/store.ts";
import { openDiskStore } from "./open-disk-store.ts";

const directory = "state";
type Entries = ReadonlyMap<string, string>;
interface Bounds {
  readonly from?: Buffer | undefined;
  readonly to?: Buffer | undefined;
}

/** Only a few different bytes, so that the same keys occur often. */
const key = fc
  .array(fc.constantFrom(0, 1, 0x80, 0xff), { minLength: 1, maxLength: 3 })
  .map((list) => Buffer.from(list));
const bound = fc.option(key, { nil: undefined });
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant("put" as const), key, length: fc.nat({ max: 300 }) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete" as const), key }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("deleteRange" as const), from: bound, to: bound }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("commit" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom("snapshot" as const, "reopen" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("read" as const), from: bound, to: bound }) },
);

function check(reader: StateReader, entries: Entries, { from, to }: Bounds = {}): void {
  const sorted = [...entries].sort(([one], [other]) => (one < other ? -1 : 1));
  const text = (list: ReturnType<StateReader["range"]>): string =>
    [...list].map(({ key, value }) => `${key.toString("hex")}=${value.length}`).join();
  const expected = (isIn: (name: string) => boolean): string[] =>
    sorted.filter(([name]) => isIn(name)).map(([name, value]) => `${name}=${value}`);
  const range = { ...(from && { from }), ...(to && { to }) };
  const inRange = expected(
    (name) => name >= (from?.toString("hex") ?? "") && (to === undefined || name < to.toString("hex")),
  );
  expect(text(reader.range(range))).toBe(inRange.join());
  expect(text(reader.range({ ...range, isReverse: true }))).toBe(inRange.reverse().join());
  if (from !== undefined) {
    expect(text(reader.prefix(from))).toBe(expected((name) => name.startsWith(from.toString("hex"))).join());
    expect(reader.get(from)?.length.toString()).toBe(entries.get(from.toString("hex")));
  }
}

test("all views are those of a plain map", () => {
  const steps = fc.array(step, { minLength: 50, maxLength: 200, size: "max" });
  fc.assert(
    fc.property(steps, fc.constantFrom(1, 500, 3000), (list, memtableBytes) => {
      const disk = new MemoryDisk();
      let store = openDiskStore(directory, { disk, memtableBytes });
      let entries = new Map<string, string>();
      let committed: Entries = new Map();
      let snapshots: { readonly view: StateSnapshot; readonly entries: Entries }[] = [];
      for (const each of list) {
        if (each.kind === "put") {
          store.put(each.key, Buffer.alloc(each.length));
          entries.set(each.key.toString("hex"), String(each.length));
        } else if (each.kind === "delete") {
          store.delete(each.key);
          entries.delete(each.key.toString("hex"));
        } else if (each.kind === "deleteRange") {
          const { from, to } = each;
          store.deleteRange({ ...(from && { from }), ...(to && { to }) });
          for (const name of [...entries.keys()]) {
            const isIn = name >= (from?.toString("hex") ?? "") && (to === undefined || name < to.toString("hex"));
            if (isIn) entries.delete(name);
          }
        } else if (each.kind === "commit") {
          store.commit();
          committed = new Map(entries);
        } else if (each.kind === "snapshot") snapshots.push({ view: store.snapshot(), entries: new Map(entries) });
        else if (each.kind === "read") check(store, entries, each);
        else {
          for (const { entries: before, view } of snapshots) {
            check(view, before);
            view.close();
          }
          snapshots = [];
          void store.close();
          store = openDiskStore(directory, { disk, memtableBytes });
          entries = new Map(committed);
          check(store, entries);
        }
      }
      check(store, entries);
      for (const { entries: before, view } of snapshots) check(view, before);
    }),
    { numRuns: 25 },
  );
});
