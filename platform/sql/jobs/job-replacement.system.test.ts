// Replaces a job in place, and resumes from what its disk had at each moment of that.

import { seededRandom, sleep } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Connector, sinkOnly } from "../connectors/connector.ts";
import { SqlError } from "../errors.ts";
import { ExpectedJobs } from "../gateway/expected-jobs.ts";
import { noteOutlines } from "../gateway/job-tables.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";
import type { AbsentJobs } from "./absent-jobs.ts";
import { JobStore } from "./job-store.ts";
import { copyOf } from "./test-support/copied-disk.ts";

/** A process whose job sums up its source. The source has one more row of 1 for each run, so the sum counts the runs. */
function processOn(disk: MemoryDisk, seed: number) {
  const time = new VirtualTime();
  const timers = time.timersOf({ isAlive: true });
  const lines: string[] = [];
  const source = { isBroken: false };
  const ones: Connector = {
    name: "ones",
    abilities: () => ({ ...sinkOnly([rowKinds.insert]), sends: [rowKinds.insert], isBounded: false }),
    source: () => ({
      async run(output, signal) {
        if (source.isBroken) throw new SqlError("validate", "The source is broken.");
        await output.deliver("a", (output.open("a") ?? 0) + 1, (input) => input.onRow(rowKinds.insert, [1]));
        await sleep(timers, 1e9, signal);
        signal.throwIfAborted();
      },
    }),
  };
  const print = (line: string): void => void lines.push(line);
  const absentJobs: AbsentJobs = {
    all: () => expected.listed(),
    replacedBy: (job) => expected.replacedBy(job),
    forget: (id) => expected.forget(id),
  };
  const engine = new SqlEngine(
    { clock: time, timers, random: seededRandom(seed), disk, directory: "jobs", print, absentJobs },
    [ones],
  );
  const expected = new ExpectedJobs(engine.jobs, disk, "jobs", silentLogger);
  noteOutlines(engine.jobs, (job) => expected.onStarted(job));
  async function settled(work: Promise<unknown>): Promise<void> {
    await time.until(work.finally(() => sleep(timers, 300)));
  }
  async function apply(most: number, aggregate = "SUM", setting?: string, table = "total"): Promise<void> {
    const runner = engine.openSession(
      new Map([
        ["blumfeld.apply", "run"],
        ["execution.checkpointing.interval", "200 ms"],
      ]),
    );
    if (setting !== undefined) await runner.execute(setting);
    await runner.execute("CREATE TABLE ones (n INT) WITH ('connector' = 'ones')");
    await runner.execute(`CREATE TABLE ${table} (n INT) WITH ('connector' = 'print')`);
    await settled(runner.execute(`INSERT INTO ${table} SELECT ${aggregate}(n) FROM ones WHERE n < ${most}`));
  }
  const running = () =>
    engine.jobs.all().flatMap(({ isRunning, status }) => (isRunning ? status.statement.at(-1)! : []));
  const stop = () =>
    settled(engine.openSession(new Map()).execute(`STOP JOB '${(engine.jobs.all()[0] ?? expected.listed()[0])!.id}'`));
  return { apply, lines, running, source, stop, resume: () => settled(engine.continueJobs()) };
}

/** The returned list gets a copy of the disk before each later write. */
function momentsOf(disk: MemoryDisk): MemoryDisk[] {
  const moments: MemoryDisk[] = [];
  for (const method of ["writeContent", "removeAsync", "makeDirectory"] as const) {
    const original = disk[method].bind(disk) as (...args: unknown[]) => unknown;
    Object.assign(disk, { [method]: (...args: unknown[]) => moments.push(copyOf(disk)) && original(...args) });
  }
  return moments;
}

async function withRunningJob() {
  const disk = new MemoryDisk();
  const first = processOn(disk, 1);
  await first.apply(5);
  return { disk, first };
}

/** The job fails when it is resumed, and so stays stored. */
async function withFailedJob() {
  const disk = copyOf((await withRunningJob()).disk);
  const first = processOn(disk, 3);
  first.source.isBroken = true;
  await first.resume();
  expect(first.running()).toEqual([]);
  first.source.isBroken = false;
  return { disk, first };
}

test("STOP JOB ends a running job, which the next process does not resume", async () => {
  const { disk, first } = await withRunningJob();
  await first.stop();
  const next = processOn(copyOf(disk), 2);
  await next.resume();
  expect([first.running(), next.running()]).toEqual([[], []]);
});

test("a failed job does not resume beside a successor that has started over", async () => {
  const { disk, first } = await withFailedJob();
  await expect(first.apply(6, "MAX")).rejects.toThrow("To delete that state and start over, write STOP JOB");
  await first.stop();
  await first.apply(6, "MAX");
  const next = processOn(copyOf(disk), 2);
  await next.resume();
  expect(next.running()).toEqual(["6"]);
});

test("a failed job's successor begins at its kept checkpoint", async () => {
  const { first } = await withRunningJob();
  first.source.isBroken = true;
  await first.apply(6);
  expect(first.running()).toEqual([]);
  first.source.isBroken = false;
  await first.apply(7);
  expect([first.running(), first.lines.at(-1)]).toEqual([["7"], "+U[2]"]);
});

test("for a stored job that has not resumed, the refusal does not advise the checkpoint at which it once began", async () => {
  const { disk, first } = await withRunningJob();
  first.source.isBroken = true;
  await first.apply(6);
  first.source.isBroken = false;
  await first.apply(7);
  await expect(processOn(copyOf(disk), 2).apply(8)).rejects.toThrow("which has not resumed; the gateway's log");
});

test("a failed job's checkpoint is not forgotten by a restart before or during its replacement", async () => {
  const { disk, first } = await withRunningJob();
  first.source.isBroken = true;
  await first.apply(6);
  first.source.isBroken = false;
  const givenUp = processOn(copyOf(disk), 2);
  await expect(givenUp.apply(7)).rejects.toThrow("To start over, write STOP JOB");
  await givenUp.stop();
  await givenUp.apply(7);
  expect(givenUp.lines).toEqual(["+I[1]"]);
  const moments = momentsOf(disk);
  await first.apply(7);
  for (const moment of moments) {
    const next = processOn(moment, 2);
    await next.resume();
    await next.apply(7).catch(({ message }: Error) => next.apply(7, "SUM", /SET '.*?' = '.*?'/.exec(message)![0]));
    expect([next.running(), next.lines.at(-1)]).toEqual([["7"], expect.stringMatching(/^\+U\[[23]/)]);
  }
});

test.each([
  ["running", withRunningJob],
  ["failed", withFailedJob],
])(
  "a kill at any write leaves one job with the state of a %s one, and the next apply finishes the change",
  async (_, begin) => {
    const { disk, first } = await begin();
    const moments = momentsOf(disk);
    await first.apply(6);
    expect([first.running(), first.lines.at(-1)]).toEqual([["6"], "+U[2]"]);
    const versions = new Set<string>();
    for (const moment of moments) {
      const next = processOn(moment, 2);
      await next.resume();
      versions.add(next.running().join());
      expect(next.lines.at(-1)).toMatch(/^\+U\[[23]/);
      await next.apply(6);
      expect(next.running()).toEqual(["6"]);
      expect(
        moment.listDirectory("jobs").filter(({ name }) => !["checkpoints", ".expected.json"].includes(name)),
      ).toHaveLength(1);
    }
    expect([...versions]).toEqual(["5", "6"]);
  },
);

test("the old job resumes if it cannot retire, and the new one has not run", async () => {
  const { apply, lines, running } = processOn(new MemoryDisk(), 1);
  await apply(5);
  const retire = vi.spyOn(JobStore.prototype, "retire").mockRejectedValueOnce(new Error("The disk fails."));
  onTestFinished(() => retire.mockRestore());
  await expect(apply(6)).rejects.toThrow(/The disk fails. The job \w+ resumes unchanged/);
  expect([running(), lines]).toEqual([["5"], ["+I[1]", "-U[1]", "+U[2]"]]);
  await apply(6);
  expect([running(), lines.at(-1)]).toEqual([["6"], "+U[3]"]);
});

test("after a restart, a failed job is recognized by its name, and does not hold up other jobs", async () => {
  const disk = new MemoryDisk();
  const first = processOn(disk, 1);
  const named = "SET 'pipeline.name' = 'sums'";
  await first.apply(5, "SUM", named);
  first.source.isBroken = true;
  await first.apply(6, "SUM", named);
  const next = processOn(copyOf(disk), 2);
  await expect(next.apply(7, "SUM", named, "renamed")).rejects.toThrow("would start without the state");
  await next.apply(7, "SUM", undefined, "renamed");
  expect(next.running()).toEqual(["7"]);
});
