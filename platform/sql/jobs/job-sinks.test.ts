// Tests the notice of a job whose checkpoint and exactly-once results were copied at different moments.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import type { Sink } from "../connectors/connector.ts";
import { Checkpoints } from "./checkpoints.ts";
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
