// What a process with a small heap needs for some work.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { cpuSeconds, peakResidentMegabytes } from "../process-figures.ts";

export const heapMegabytes = 256;
const waitMsMax = 1_200_000;

export interface Cost {
  readonly rowCount: number;
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
  readonly pauseMs: number;
}

/** Until it is disposed, each Node process that this one starts has the small heap, and notes its pauses. */
export class SmallHeaps implements Disposable {
  /** For any files of the workload. */
  readonly folder = mkdtempSync(join(tmpdir(), "blumfeld-sizes-"));
  readonly #formerOptions = process.env.NODE_OPTIONS ?? "";

  constructor() {
    const preload = new URL("./pause-preload.mjs", import.meta.url);
    process.env.NODE_OPTIONS = `${this.#formerOptions} --max-old-space-size=${heapMegabytes} --import ${preload}`;
    process.env.BLUMFELD_PAUSES = this.folder;
  }

  async costOf(pid: number, rowCount: number, work: () => Promise<unknown>): Promise<Cost> {
    const pauses = join(this.folder, String(pid));
    rmSync(pauses, { force: true });
    // This resets the peak of the process's memory.
    writeFileSync(`/proc/${pid}/clear_refs`, "5");
    const before = cpuSeconds(pid);
    await work();
    const lines = existsSync(pauses) ? readFileSync(pauses, "utf8").split("\n") : [];
    return {
      rowCount,
      cpuSeconds: cpuSeconds(pid) - before,
      peakMegabytes: peakResidentMegabytes(pid),
      pauseMs: lines.reduce((longest, line) => Math.max(longest, Number(line)), 0),
    };
  }

  [Symbol.dispose](): void {
    process.env.NODE_OPTIONS = this.#formerOptions;
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

export async function until(what: string, isDone: () => Promise<boolean>): Promise<void> {
  for (const deadlineMs = performance.now() + waitMsMax; !(await isDone()); await delay(500))
    if (performance.now() > deadlineMs) throw new Error(`after ${waitMsMax / 1000} s, it is not true that ${what}`);
}
