import { RetriableError, type SourceConnector, type SourceTask } from "@blumfeld/connect";
import type { Timers } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import type { ConnectorHost } from "../connector.ts";
import { newReadProof, type ReadProof } from "../read-proof.ts";
import { ConnectSource } from "./connect-source.ts";

/** Runs the tasks until `isDone` holds for what the source has reported. Returns all reports. */
async function reportsOf(tasks: readonly SourceTask[], isDone: (proof: ReadProof) => boolean): Promise<ReadProof[]> {
  const connector = {
    name: "test",
    type: "source",
    settings: {},
    start: () => ({ taskConfigs: () => tasks.map(() => ({})) }),
    startTask: ({ task }: { readonly task: number }) => tasks[task]!,
  } as unknown as SourceConnector;
  const timers: Timers = Object.assign(Object.create(systemTimers), {
    after: (_: number, work: () => void) => systemTimers.after(0, work),
  });
  const host = { logger: silentLogger, timers, now: () => 0 } as ConnectorHost;
  const config = { "tasks.max": `${tasks.length}` };
  const source = new ConnectSource({ connector: () => connector, config, send() {} }, host);
  const stop = new AbortController();
  const reports = [newReadProof()];
  const report = (news: Partial<ReadProof>): void => {
    reports.push({ ...reports.at(-1)!, ...news });
    if (isDone(reports.at(-1)!)) stop.abort();
  };
  await source.run({ open: () => null, deliver: async () => {}, end: async () => {}, report }, stop.signal, null);
  return reports;
}

const quiet = (timeMs: number): SourceTask => ({ poll: async () => [], completeUpToMs: () => timeMs });

test("the slowest task that has not ended decides a table's mark", async () => {
  const ended = { ...quiet(1), hasEnded: true };
  const reports = await reportsOf([quiet(9), ended, { ...quiet(5), pollIntervalMs: 70 }], ({ mark }) => mark !== null);
  expect(reports.find(({ mark }) => mark !== null)).toMatchObject({
    canProve: true,
    intervalMs: 70,
    mark: { timeMs: 5 },
  });
});

test("a table cannot prove if one of its tasks cannot", async () => {
  const reports = await reportsOf([quiet(9), { poll: async () => [] }], ({ canProve }) => !canProve);
  expect(reports.at(-1)).toMatchObject({ canProve: false, mark: null });
});

test("a table is failing, and proves nothing, until a poll succeeds", async () => {
  let count = 0;
  const poll = async () => (count++ === 0 ? Promise.reject(new RetriableError("away")) : []);
  const reports = await reportsOf([{ ...quiet(9), poll }], ({ mark }) => mark !== null);
  expect(reports.slice(-2)).toMatchObject([
    { isFailing: true, mark: null },
    { isFailing: false, mark: { timeMs: 9 } },
  ]);
});
