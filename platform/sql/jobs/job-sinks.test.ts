// Tests which checkpoints a job stores, and its notice if checkpoint and results were copied at different moments.
import { ChangeList, MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import type { Sink } from "../connectors/connector.ts";
import { type Checkpoint, Checkpoints } from "./checkpoints.ts";
import { JobSinks } from "./job-sinks.ts";
import type { PlannedSink } from "./runnable-plan.ts";

test.each<[number, number | null, string[]]>([
  [5, 3, ["checkpoint 3. The rows between them may be missing"]],
  [5, 7, ["checkpoint 7. The rows between them may be written twice"]],
  [5, 5, []],
  [5, null, []],
  [0, 7, []],
])("at checkpoint %i with the results of %s, the notices are %j", async (number, committed, expected) => {
  const checkpoints = new Checkpoints(new MemoryStore());
  await checkpoints.save({ number, changes: [], positions: new Map(), saved: [], prepared: [] });
  const transaction = { open: async () => committed, commit: async () => {} };
  const sink = { transaction, open: async () => {} } as unknown as Sink;
  const planned = { connect() {} } as unknown as PlannedSink;
  const texts: string[] = [];
  const sinks = new JobSinks([planned], checkpoints, ({ text }) => void texts.push(text));
  await sinks.open(() => sink, new AbortController().signal);
  expect(texts).toEqual(expected.map((text) => expect.stringContaining(text)));
});

const oneChange = new ChangeList();
oneChange.push({ key: Buffer.of(0, 0, 1), value: Buffer.of(1) });

test.each<[string, Partial<Checkpoint>, number]>([
  ["nothing", {}, 1],
  ["a position", { positions: new Map([["orders-0", 8]]) }, 2],
  ["what a source has saved", { saved: [Buffer.of(2)] }, 2],
  ["what a sink has prepared", { prepared: [Buffer.of(2)] }, 2],
  ["the state", { changes: oneChange.blocks() }, 2],
])("after a checkpoint that changes %s, the right one is the last", async (_, change, wanted) => {
  const checkpoints = new Checkpoints(new MemoryStore());
  const sinks = new JobSinks([], checkpoints);
  const first = { changes: [], positions: new Map([["orders-0", 7]]), saved: [Buffer.of(1)], prepared: [null] };
  await sinks.commit({ ...first, number: 1 });
  await sinks.commit({ ...first, ...change, number: 2 });
  expect(checkpoints.last).toBe(wanted);
});
