// Notes in a file which records a job is processing, so that the next process can tell whether the job has ended this
// one. The file is never synced: it only has to outlast the process, and not the machine.
//
// That takes two system calls for each step, so a job does it only after a process has ended while the job was running.
import { type Disk, DiskError, type DiskFile, type Logger } from "@blumfeld/core/base";

/** A piece of work that cannot be interrupted. */
export interface Step {
  readonly split: string;
  /** The split's positions before and after the records. Below 0 if the split has none. */
  readonly from: number;
  readonly to: number;
  /** How often operators had paused since they got these records. */
  readonly pauseCount: number;
}

const working = Buffer.from("1");
const resting = Buffer.from("0");
/** With several inputs, a job may reach the same state by different records. */
const fatalStepsMax = 4;

/** A heap fills up at about the same step each time, but not exactly. */
const pauseCountTolerance = 0.1;

function areSame(one: Step, other: Step): boolean {
  const tolerance = Math.ceil(pauseCountTolerance * Math.min(one.pauseCount, other.pauseCount));
  const overlap = one.split === other.split && one.from < other.to && other.from < one.to;
  return overlap && Math.abs(one.pauseCount - other.pauseCount) <= tolerance;
}

export class StepMarker {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #logger: Logger;
  /** Whether an earlier process has left the file. */
  readonly #isWatching: boolean;
  /** The steps in which earlier processes have ended, the latest first. */
  #fatal: readonly Step[];
  #last: Step | null = null;
  #file: DiskFile | null = null;
  #hasFailed = false;
  #stepCount = 0;

  constructor(disk: Disk, path: string, logger: Logger) {
    this.#disk = disk;
    this.#path = path;
    this.#logger = logger;
    this.#isWatching = disk.status(path) !== null;
    this.#fatal = this.#read();
  }

  /** The step in which two processes have ended. A kill from outside hardly ever hits the same records twice. */
  get twiceFatal(): Step | undefined {
    const [latest, ...earlier] = this.#fatal;
    return earlier.some((step) => areSame(step, latest!)) ? latest : undefined;
  }

  /** Runs the work for some records of a split. */
  run(split: string, from: number, to: number, work: () => void): void {
    this.#stepCount++;
    // The positions of some sources stand still. Runs from the same checkpoint then have the same numbers of steps.
    const range = to > from ? { from, to } : { from: -this.#stepCount - 1, to: -this.#stepCount };
    this.#run({ split, ...range, pauseCount: 0 }, work);
  }

  /** Runs work that is left over from the last records. */
  resume(work: () => void): void {
    if (this.#last === null) work();
    else this.#run({ ...this.#last, pauseCount: this.#last.pauseCount + 1 }, work);
  }

  /** Forgets all steps. Call this when a run has ended, and the process has not. */
  close(): void {
    this.#fatal = [];
    this.#guarded(() => {
      this.#file?.close();
      this.#file = null;
      if (this.#disk.status(this.#path) !== null) this.#disk.removeFile(this.#path);
    });
  }

  #run(step: Step, work: () => void): void {
    if (!this.#isWatching) {
      if (this.#file === null) this.#write([resting, Buffer.from("[]\n")]);
      return work();
    }
    this.#last = step;
    this.#write([working, Buffer.from(`${JSON.stringify([step, ...this.#fatal])}\n`)]);
    try {
      work();
    } finally {
      this.#write([resting]);
    }
  }

  #write(chunks: readonly Buffer[]): void {
    if (this.#hasFailed) return;
    this.#guarded(() => {
      this.#file ??= this.#disk.open(this.#path, "append");
      this.#file.write(chunks, 0);
    });
  }

  #read(): readonly Step[] {
    try {
      const [line = ""] = this.#disk.readFile(this.#path).toString().split("\n");
      const steps = JSON.parse(line.slice(1)) as Step[];
      return steps.slice(line.startsWith(working.toString()) ? 0 : 1).slice(0, fatalStepsMax);
    } catch (error) {
      // The file is missing after a clean end, and may be incomplete after a power failure.
      if (error instanceof DiskError || error instanceof SyntaxError) return [];
      throw error;
    }
  }

  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#hasFailed = true;
      this.#logger.warn({ err: error }, "a job cannot note its steps, so it would not be held back after crashes");
    }
  }
}
