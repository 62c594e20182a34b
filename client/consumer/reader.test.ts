// Tests the iterator behind the loops with a source that is only a list.
import { beforeEach, expect, test } from "vitest";
import { Wakers } from "../base/wakers.ts";
import { createReader, type ReaderSource } from "./reader.ts";

const done = { done: true, value: undefined };

let items: number[];
let calls: string[];
let wakers: Wakers;

beforeEach(() => {
  items = [1, 2];
  calls = [];
  wakers = new Wakers();
});

function readerOf(source: Partial<ReaderSource<number>> = {}, signal?: AbortSignal) {
  const take = () => items.shift() ?? null;
  const noted = (name: string) => () => void calls.push(name);
  return createReader<number>(
    {
      isClosed: () => false,
      begin: () => null,
      asks: noted("asks"),
      abandons: noted("abandons"),
      takeAtOnce: take,
      prepare: async () => void calls.push("prepare"),
      take,
      isAtEnd: () => true,
      reachesEnd: noted("reachesEnd"),
      woken: (stop) => wakers.woken(stop),
      wake: () => wakers.wake(),
      waits: noted("waits"),
      rests: noted("rests"),
      ...source,
    },
    signal,
  );
}

test("buffered items come without a wait, and the source hears of the end", async () => {
  const read: number[] = [];
  for await (const item of readerOf()) read.push(item);
  expect([read, calls.join(" ")]).toEqual([[1, 2], "asks asks asks waits prepare reachesEnd rests"]);
});

test("nothing is taken before the beginning is done, and afterwards at once", async () => {
  const reader = readerOf({ begin: () => Promise.resolve() });
  expect([reader.nextAtOnce(), await reader.next(), reader.nextAtOnce()]).toEqual([null, { done: false, value: 1 }, 2]);
});

test("a failed beginning is reported by next, and is no unhandled rejection until then", async () => {
  const reader = readerOf({ begin: () => Promise.reject(new Error("no ends")) });
  await new Promise((resolve) => setImmediate(resolve));
  await expect(reader.next()).rejects.toThrow("no ends");
});

test("a loop that has been left is abandoned once, and neither asks nor joins again", async () => {
  const reader = readerOf();
  expect([await reader.return!(), await reader.return!(), await reader.next()]).toEqual([done, done, done]);
  expect([calls.join(" "), items]).toEqual(["abandons waits rests", [1, 2]]);
});

test("a closed source is not prepared, and gives nothing", async () => {
  expect(await readerOf({ isClosed: () => true }).next()).toEqual(done);
  expect([calls.join(" "), items]).toEqual(["asks waits rests", [1, 2]]);
});

test.each(["return", "close"])("%s during the preparation leaves the item to the next reader", async (how) => {
  let isClosed = false;
  const reader = readerOf({ takeAtOnce: () => null, isClosed: () => isClosed });
  const next = reader.next();
  if (how === "return") void reader.return!();
  else isClosed = true;
  expect([await next, items]).toEqual([done, [1, 2]]);
});

test("an aborted signal ends the loop although items are buffered", async () => {
  await expect(readerOf({}, AbortSignal.abort(new Error("enough"))).next()).rejects.toThrow("enough");
  expect(items).toEqual([1, 2]);
});
