// A process "ends" within a step by copying its disk there. The next process begins with that copy.
import { seededRandom, sleep } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test, vi } from "vitest";
import { type Connector, sinkOnly } from "../connectors/connector.ts";
import { jobSteps } from "../gateway/job-freshness.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";
import { StepMarker } from "./step-marker.ts";
import { copyOf } from "./test-support/copied-disk.ts";

/** The job prints the numbers 1 to 3, each in a step of its own. */
async function processOn(disk: MemoryDisk) {
  const time = new VirtualTime();
  const timers = time.timersOf({ isAlive: true });
  const numbers: Connector = {
    name: "numbers",
    abilities: () => ({ ...sinkOnly([rowKinds.insert]), sends: [rowKinds.insert], isBounded: false }),
    source: () => ({
      async run(output, signal) {
        for (let n = (output.open("a") ?? 0) + 1; n <= 3; n++)
          await output.deliver("a", n, (input) => {
            within.set(n, copyOf(disk));
            input.onRow(rowKinds.insert, [n]);
          });
        await sleep(timers, 1e9, signal);
        signal.throwIfAborted();
      },
    }),
  };
  const within = new Map<number, MemoryDisk>();
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const system = { clock: time, timers, random: seededRandom(1), disk };
  const engine = new SqlEngine({ ...system, directory: "jobs", print }, [numbers]);
  const settled = (work: Promise<unknown>) => time.until(work.finally(() => sleep(timers, 100)));
  if (disk.status("jobs") !== null) await settled(engine.continueJobs());
  else {
    const runner = engine.openSession(new Map());
    await runner.execute("CREATE TABLE numbers (n INT) WITH ('connector' = 'numbers')");
    await runner.execute("CREATE TABLE shown (n INT) WITH ('connector' = 'print')");
    await settled(runner.execute("INSERT INTO shown SELECT n FROM numbers"));
  }
  return { after: copyOf(disk), job: engine.jobs.all()[0]!, lines, settled, within };
}

/** A job notes its steps only after a process has ended beside it. */
const afterKill = async () => processOn((await processOn(new MemoryDisk())).after);

const all = ["+I[1]", "+I[2]", "+I[3]"];

test("a job that has ended its process twice at the same record waits until its notice is dismissed", async () => {
  const first = await afterKill();
  const second = await processOn(first.within.get(2)!);
  expect(second.lines).toEqual(all);
  const third = await processOn(second.within.get(2)!);
  const { job, lines, settled } = await processOn(third.after);
  expect([third.lines, lines, job.status.state]).toEqual([[], [], "RESTARTING"]);
  expect(job.status.notices).toMatchObject([{ subject: "held-back", text: expect.stringContaining("1 to 2 of") }]);
  expect(jobSteps([job], [job.status])[0]!.obstacle?.reason).toBe("It waits until its notice held-back is dismissed.");
  await settled(job.notices.dismiss("held-back"));
  expect([lines, job.status.state, job.status.error]).toEqual([all, "RUNNING", null]);
});

test("a job that is held back can be cancelled", async () => {
  const first = await afterKill();
  const second = await processOn(first.within.get(1)!);
  const { job, lines, settled } = await processOn(second.within.get(1)!);
  await settled(job.cancel());
  expect([lines, job.status.state]).toEqual([[], "CANCELED"]);
});

test("kills at other records, or between records, hold no job back", async () => {
  let process = await afterKill();
  for (const record of [1, 2, null, null, 3]) {
    process = await processOn(record === null ? process.after : process.within.get(record)!);
    expect(process.lines).toEqual(all);
  }
});

/** The steps of a process, each as its positions, or null for work after a pause. The process ends in the last one. */
type Steps = readonly (readonly [from: number, to: number] | null)[];
const pauses = (count: number): Steps => [[0, 5], ...Array<null>(count).fill(null)];
const unnumbered = (count: number): Steps => Array(count).fill([0, 0]);

test.each<[string, Steps, Steps, boolean]>([
  ["a record, and a batch around it", [[7, 8]], [[0, 20]], true],
  ["the same batch of a source without positions", unnumbered(3), unnumbered(3), true],
  ["other batches of a source without positions", unnumbered(3), unnumbered(4), false],
  ["about the same pause", pauses(70), pauses(73), true],
  ["other pauses", pauses(70), pauses(30), false],
])("two ends count as the same one or not: %s", (_, first, second, isSame) => {
  let disk = new MemoryDisk();
  disk.makeDirectory("jobs");
  const open = (): StepMarker => new StepMarker(disk, "jobs/step", silentLogger);
  for (const steps of [first, first, second]) {
    const marker = open();
    const own = disk;
    const copy = (): void => {
      disk = copyOf(own);
    };
    for (const step of steps) step === null ? marker.resume(copy) : marker.run("a", ...step, copy);
  }
  expect(open().twiceFatal !== undefined).toBe(isSame);
});

test("a job whose last run has ended in order writes the file once, and not for each step", () => {
  const disk = new MemoryDisk();
  using written = vi.spyOn(disk, "writeContent");
  disk.makeDirectory("jobs");
  for (let run = 0; run < 2; run++) {
    const marker = new StepMarker(disk, "jobs/step", silentLogger);
    marker.run("a", 0, 1, () => {});
    written.mockClear();
    marker.run("a", 1, 2, () => {});
    expect([written.mock.calls, disk.status("jobs/step") === null]).toEqual([[], false]);
    marker.close();
  }
});
