import { expect, test } from "vitest";
import { creationSettings, mayBeCompacted, unknownSettings, untieredProblems, usesBucket } from "./topic-settings.ts";

const plain = { own: { "segment.ms": "1" }, inherited: { "cleanup.policy": "delete" } };
const tiered = { ...plain, storage: { "remote.storage.enable": "true" } };
const viaBucket = { ...plain, storage: { "blumfeld.replication.via": "bucket" } };

test("a copy uses a bucket only in a cluster that has one", () => {
  expect([plain, tiered, viaBucket].map(usesBucket)).toEqual([false, true, true]);
  expect([creationSettings(plain, true), creationSettings(tiered, false)]).toEqual([plain.own, plain.own]);
  expect(creationSettings(tiered, true)).toEqual({ ...plain.own, ...plain.inherited, ...tiered.storage });
  expect(creationSettings(viaBucket, true)).toEqual({ ...plain.own, ...viaBucket.storage });
  expect(untieredProblems([])).toEqual([]);
  expect(untieredProblems(["clicks"])).toMatchObject([{ subject: "tiering", text: expect.stringContaining("clicks") }]);
});

test("a topic with an unknown policy may be compacted", () => {
  expect([plain, unknownSettings].map(mayBeCompacted)).toEqual([false, true]);
});
