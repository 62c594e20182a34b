// Tests that both state stores give the same results as a plain map that is sorted for each query.

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import fc from "fast-check";
import { afterAll, describe, expect, test } from "vitest";
import type { StateReader, StateStore } from "./base/store.ts";
import { openDiskStore } from "./disk/open-disk-store.ts";
import { MemoryStore } from "./memory-store.ts";

const directory = mkdtempSync(join(tmpdir(), "blumfeld-state-"));
afterAll(() => rmSync(directory, { recursive: true }));
let storeCount = 0;

const onDisk = (memtableBytes: number) => () =>
  openDiskStore(join(directory, `store.${++storeCount}`), { memtableBytes });
const stores: readonly (readonly [string, () => StateStore])[] = [
  ["memory", () => new MemoryStore()],
  ["disk", onDisk(16 * 1024 * 1024)],
  ["disk, each commit in a file of its own", onDisk(1)],
];

const hex = (reader: StateReader, list = reader.range()): string[] =>
  [...list].map(({ key, value }) => `${key.toString("hex")}=${value.toString("hex")}`);

/** Only a few different bytes, so that the same keys occur often: the lowest byte, the highest, and neighbours. */
const bytes = (minLength: number) =>
  fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xfe, 0xff), { minLength, maxLength: 4 }).map((list) => Buffer.from(list));
const changes = fc.array(fc.record({ key: bytes(1), value: fc.option(bytes(0)) }), { maxLength: 30 });

describe.each(stores)("%s", (_, open) => {
  test("any writes, ranges and snapshots are those of a sorted map", async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(changes, { maxLength: 6 }), bytes(0), bytes(0), async (batches, from, to) => {
        const store = open();
        const model = new Map<string, string>();
        const expected = (isIn: (key: Buffer) => boolean): string[] =>
          [...model]
            .filter(([key]) => isIn(Buffer.from(key, "hex")))
            .sort(([one], [other]) => Buffer.compare(Buffer.from(one, "hex"), Buffer.from(other, "hex")))
            .map(([key, value]) => `${key}=${value}`);
        for (const batch of batches) {
          const before = expected(() => true);
          const snapshot = store.snapshot();
          store.write(batch);
          for (const { key, value } of batch) {
            if (value === null) model.delete(key.toString("hex"));
            else model.set(key.toString("hex"), value.toString("hex"));
          }
          expect(hex(snapshot)).toEqual(before);
          snapshot.close();
          for (const { key } of batch) expect(store.get(key)?.toString("hex")).toBe(model.get(key.toString("hex")));
        }
        expect(hex(store)).toEqual(expected(() => true));
        const isIn = (key: Buffer): boolean => Buffer.compare(key, from) >= 0 && Buffer.compare(key, to) < 0;
        expect(hex(store, store.range({ from, to }))).toEqual(expected(isIn));
        expect(hex(store, store.range({ from, to, isReverse: true }))).toEqual(expected(isIn).reverse());
        expect(hex(store, store.range({ isReverse: true }))).toEqual(expected(() => true).reverse());
        const begins = (key: Buffer): boolean => key.subarray(0, from.length).equals(from);
        expect(hex(store, store.prefix(from))).toEqual(expected(begins));
        await store.close();
      }),
      { numRuns: 60 },
    );
  });

  test("thousands of entries, changed while a loop reads them", async () => {
    const store = open();
    const keyOf = (index: number): Buffer => Buffer.from(String(index).padStart(6, "0"));
    const all = Array.from({ length: 5000 }, (_, index) => ({
      key: keyOf((index * 7) % 5000),
      value: Buffer.from("x"),
    }));
    store.write(all, new Map([["orders-0", 5000]]));
    let count = 0;
    for (const { key } of store.range()) {
      expect(key.equals(keyOf(count))).toBe(true);
      if (count++ % 100 === 0) store.delete(key);
    }
    expect([count, [...store.range()].length, [...store.offsets()]]).toEqual([5000, 4950, [["orders-0", 5000]]]);
    await store.flush();
    await store.close();
  });

  test("a loop over large values reads few of them ahead", async () => {
    const store = open();
    const keys = Array.from({ length: 10 }, (_, index) => Buffer.of(index));
    store.write(keys.map((key) => ({ key, value: Buffer.alloc(600_000) })));
    for (const isReverse of [false, true]) {
      const read: number[] = [];
      for (const { key } of store.range({ isReverse })) read.push(key[0]!);
      expect(read).toEqual(keys.map(([index]) => (isReverse ? 9 - index! : index)));
    }
    let count = 0;
    for (const _ of store.range()) {
      // All keys are deleted at the first entry. After that the loop sees only the entries that were read ahead.
      if (count++ === 0) for (const key of keys) store.delete(key);
    }
    expect(count).toBe(2);
    await store.close();
  });

  test("a value that grows with each change takes little more memory than its last size", async () => {
    const store = open();
    const key = Buffer.from("list");
    for (let length = 0; length <= 40_000; length += 20) store.put(key, Buffer.alloc(length, length / 20));
    expect(store.get(key)).toEqual(Buffer.alloc(40_000, 2000));
    expect(store.approximateBytes()).toBeLessThan(600_000);
    expect(store.uncommittedBytes).toBeLessThan(600_000);
    await store.close();
  });

  test("a value that is too large is refused", async () => {
    const store = open();
    const value = Buffer.allocUnsafeSlow(2 ** 30 + 1);
    expect(() => store.put(Buffer.from("a"), value)).toThrow("a value of 1073741825 bytes: a state store takes up to");
    expect([...store.range()]).toEqual([]);
    await store.close();
  });

  test("a key that is too long changes nothing, and the error says what to do", async () => {
    const store = open();
    const value = Buffer.from("v");
    const write = (): void =>
      store.write([
        { key: Buffer.from("a"), value },
        { key: Buffer.alloc(65_536), value },
      ]);
    expect(write).toThrow("a key of 65536 bytes: a state store takes up to");
    expect([...store.range()]).toEqual([]);
    await store.close();
  });
});

test("small entries that come and go do not pile up in memory", () => {
  const store = new MemoryStore();
  const key = Buffer.alloc(8);
  for (let index = 0; index < 50_000; index++) {
    key.writeUInt32BE(index);
    store.put(key, Buffer.alloc(0));
    store.delete(key);
  }
  expect(store.approximateBytes()).toBeLessThan(600_000);
});

test("after kill -9 in the middle of writes, the entries are those of the offsets", async () => {
  const program = fileURLToPath(new URL("./test-support/endless-writer.ts", import.meta.url));
  const path = join(directory, "killed");
  let batches = 0;
  for (let round = 0; round < 3; round++) {
    const writer = spawn(process.execPath, ["--import", "tsx", program, path], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    await new Promise((resolve) => writer.stdout.once("data", resolve));
    await letTimePass(50 + 37 * round, "the program writes until it is killed");
    writer.kill("SIGKILL");
    await new Promise((resolve) => writer.once("exit", resolve));
    const store = openDiskStore(path);
    const offset = store.offsets().get("input")!;
    expect(offset).toBeGreaterThan(batches);
    expect([...store.range()].length).toBe(offset * 100);
    batches = offset;
    await store.close();
  }
});
