// A history of proofs stays short, and never claims more than was proven at some moment.
import { expect, test } from "vitest";
import { markAt, type Proof, reachedMs, withProof } from "./proofs.ts";

const proof = (provenMs: number, own = 1): Proof => ({ timeMs: provenMs - 5, provenMs, partitions: { own, all: 1 } });
const historyOf = (proofs: readonly Proof[], steadyMs: number) =>
  proofs.reduce<Proof[]>((history, next) => withProof(history, next, steadyMs), []);
const newest = [140, 150, 160, 170, 180, 190].map((provenMs) => proof(provenMs));

test("proofs from before the clock stepped back are dropped", () => {
  expect(withProof([proof(10), proof(20), proof(21)], proof(20), 0)).toEqual([proof(10), proof(20), proof(20)]);
});

test.each([110, 130])("a series with a second proof at %i has its greatest lag, if that is steady", (secondMs) => {
  const proofs = [proof(100), proof(secondMs), ...newest];
  expect(historyOf(proofs, 35)).toEqual([{ ...proof(100), lagMsMax: 35 }, ...newest]);
  expect(historyOf(proofs, 34)).toEqual(proofs);
});

test("proofs about different partitions are not merged", () => {
  const proofs = [proof(100), proof(120, 0), ...newest];
  expect(historyOf(proofs, 1000)).toEqual(proofs);
});

test("a series moves on only if a later proof ends it", () => {
  const series = { ...proof(100), lagMsMax: 20 };
  const timesMs = [99, 100, 150, 200].map((atMs) => markAt([series, proof(200)], atMs)?.timeMs);
  expect(timesMs).toEqual([undefined, 95, 130, 195]);
  expect(markAt([series], 150)?.timeMs).toBe(95);
});

test("while a partition has no owner, the last moment with one counts, and no later one", () => {
  const history = [proof(10), proof(19), proof(20, 0), proof(30), proof(40)];
  expect([9, 20, 29, 30].map((atMs) => reachedMs([history], atMs))).toEqual([null, 14, 14, 25]);
});
