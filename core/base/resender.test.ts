// Tests what is sent again after a refused batch, with a producer whose lists are batches and that answers on demand.
import { expect, test } from "vitest";
import { isCollateral, Resender } from "./resender.ts";

interface Row {
  readonly topic: string;
  readonly key: string | null;
  readonly value: string;
}

const collateral = Object.assign(new Error("another record is invalid"), { isCollateral: true });
const invalid = new Error("the record has no key");
const row = (key: string | null, value: string): Row => ({ topic: "t", key, value });
const refusal = (results: readonly unknown[]) => Promise.reject(Object.assign(new Error("refused"), { results }));

test("valid records are sent again, and each key ends with its newest value", async () => {
  const log: string[] = [];
  const calls: string[] = [];
  let late: Promise<unknown> | null = null;
  const resender = new Resender<Row, number>((records) => {
    calls.push(records.map(({ value }) => value).join());
    if (calls.length === 3) late = resender.send([row("a", "a3")]);
    if (records.some(({ key }) => key === null))
      return refusal(records.map(({ key }) => (key === null ? invalid : collateral)));
    return Promise.resolve(records.map(({ value }) => log.push(value) - 1));
  });
  const first = resender.send([row("a", "a1"), row(null, "bad"), row("b", "b1")]);
  const second = resender.send([row("c", "c1"), row("a", "a2")]);
  expect([await first, await second, await late]).toEqual([[2, invalid, 3], [0, 4], [5]]);
  expect(calls).toEqual(["a1,bad,b1", "c1,a2", "a1,b1,a2", "a3"]);
});

test("a list that fails as a whole has that error for each record", async () => {
  const closed = new Error("the producer is closed");
  const resender = new Resender<Row, number>(() => Promise.reject(closed));
  expect(await resender.send([row("a", "1"), row("b", "2")])).toEqual([closed, closed]);
});

test("records are not sent forever if the broker blames none of them", async () => {
  const resender = new Resender<Row, number>((records) => refusal(records.map(() => collateral)));
  expect((await resender.send([row("a", "1")])).map(isCollateral)).toEqual([true]);
});
