import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { storable } from "./storable.ts";
import { plainOnly, readValue, writeValue } from "./value-codec.ts";

function stored<T>(value: T): T {
  const writer = new ByteWriter();
  writeValue(writer, storable(value), plainOnly);
  return readValue(new ByteReader(writer.finishContiguous()), plainOnly) as T;
}

test.each<[string, unknown]>([
  ["undefined", undefined],
  ["an undefined property", { first: undefined, last: null }],
  ["undefined in collections", [[undefined, null], new Map([[undefined, undefined]]), new Set([undefined, null])]],
  ["a hole in a list", Object.assign(new Array(3), { 1: 5n })],
  ["a Buffer beside other bytes", [Buffer.from("ab"), Uint8Array.of(1), new Date(7), -0]],
  ["a property that is named __proto__", JSON.parse('{"__proto__": {"n": 1}}')],
])("a program's state comes back as it was: %s", (_name, value) => {
  expect(stored(value)).toStrictEqual(value);
});

test("an object without a prototype does not get one", () => {
  expect(stored<object>(Object.create(null)).constructor).toBeUndefined();
});

test("an object that occurs twice is still one object", () => {
  const order = { next: null as unknown };
  const { byId, queue } = stored({ byId: new Map([[1, order]]), queue: [order] });
  expect(byId.get(1)).toBe(queue[0]);
  order.next = order;
  const ring = stored(order);
  expect(ring.next).toBe(ring);
});

test("a long linked list does not overflow the stack", () => {
  type Link = { next: Link } | null;
  let list: Link = null;
  for (let count = 0; count < 20_000; count++) list = { next: list };
  let length = 0;
  for (let link = stored(list); link !== null; link = link.next) length++;
  expect(length).toBe(20_000);
});

test("a plain value keeps the encoding that earlier releases read", () => {
  const value = { counts: new Map([["a", [1, null]]]) };
  expect(storable(value)).toBe(value);
});

test("only what would lose its methods is refused", () => {
  class Fields {
    n = 1;
  }
  class Counter extends Fields {
    get double() {
      return 2 * this.n;
    }
  }
  expect(stored(new Fields())).toEqual({ n: 1 });
  expect(() => storable([new (class Child extends Counter {})()])).toThrow("an instance of Child");
  expect(() => storable([undefined, new Float64Array(1)])).toThrow("an instance of Float64Array");
  expect(() => storable({ call() {} })).toThrow("a function");
});
