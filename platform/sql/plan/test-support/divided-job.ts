// Runs the plan of a test case with several subtasks in one thread. Their messages are delivered in a random order, as far as the order is not guaranteed.
import type { seededRandom } from "@blumfeld/core/base";
import type { StateReader } from "@blumfeld/state";
import { dividedOperators, type PlannedSource } from "../../jobs/runnable-plan.ts";
import {
  divideState,
  type ExchangeMessage,
  joinedChanges,
  type RowInput,
  restoreShare,
  sendHeldBack,
  takeShareChanges,
} from "../../operators/index.ts";
import { valueForms } from "../build/object-forms.ts";
import type { Job, JobHost, Plan } from "../index.ts";

type SeededRandom = ReturnType<typeof seededRandom>;

/** What a test case needs of a job. */
export type TestJob = Pick<Job, "onClock" | "restore" | "sinks" | "snapshot" | "sources" | "start"> &
  Partial<Pick<Job, "operators">>;

/** After each row and watermark of the input, all messages are delivered. So the same rows are late as with one subtask. */
export class DividedJob implements TestJob {
  readonly #jobs: readonly Job[];
  readonly #random: SeededRandom;
  /** The messages in flight, for each pair of subtasks. */
  readonly #channels: readonly { from: number; to: number; messages: ExchangeMessage[] }[];
  readonly sources: readonly PlannedSource[];

  constructor(plan: Plan, host: JobHost, count: number, random: SeededRandom) {
    const indexes = [...Array(count).keys()];
    this.#random = random;
    this.#channels = indexes.flatMap((from) => indexes.map((to) => ({ from, to, messages: [] })));
    this.#jobs = indexes.map((index) => {
      const job = plan.createJob({ ...host, subtask: { index, count, isReadByAll: () => true, isStateOnDisk: false } });
      job.divided!.exchanges.connect({
        send: (to, message) => this.#channels[index * count + to]!.messages.push(message),
        flushSoon() {},
        takesRows: () => true,
      });
      return job;
    });
    this.sources = this.#jobs[0]!.sources.map((source, place) => ({
      ...source,
      openSplit: () => this.#openSplit(place),
      end: () => this.#inAll((job) => job.sources[place]!.end()),
    }));
  }

  get sinks(): Job["sinks"] {
    return this.#jobs[0]!.sinks;
  }

  start(): void {
    this.#restore(null);
    this.#inAll((job) => job.start());
  }

  restore(store: Pick<StateReader, "prefix">): void {
    this.#restore(store);
    this.#inAll((job) => job.resume());
  }

  onClock(): void {
    this.#inAll((job) => job.onClock());
  }

  snapshot: Job["snapshot"] = (store) => {
    while (this.#jobs.some(({ operators }) => sendHeldBack(operators))) this.#deliver();
    store.write(
      joinedChanges(this.#jobs.flatMap((job) => takeShareChanges(dividedOf(job), (index) => index).blocks())),
    );
  };

  #restore(store: Pick<StateReader, "prefix"> | null): void {
    const steps = divideState(dividedOf(this.#jobs[0]!), store);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    const shares = step.value;
    for (const [index, job] of this.#jobs.entries()) if (index > 0) restoreShare(dividedOf(job), shares[index]!);
  }

  /** A table of a test case has one split, which any of the subtasks reads. */
  #openSplit(place: number): RowInput {
    const split = this.#jobs[this.#random.below(this.#jobs.length)]!.sources[place]!.openSplit();
    for (const job of this.#jobs) job.sources[place]!.rest!();
    const delivered = (work: () => void): void => {
      work();
      this.#deliver();
    };
    return {
      onRow: (kind, row) => delivered(() => split.onRow(kind, row)),
      onWatermark: (time) => delivered(() => split.onWatermark(time)),
      onIdle: (isIdle) => delivered(() => split.onIdle(isIdle)),
    };
  }

  #inAll(work: (job: Job) => void): void {
    for (const job of this.#jobs) work(job);
    this.#deliver();
  }

  #deliver(): void {
    for (;;) {
      for (const { divided } of this.#jobs) divided!.exchanges.flush();
      const busy = this.#channels.filter(({ messages }) => messages.length > 0);
      if (busy.length === 0) return;
      const { from, messages, to } = busy[this.#random.below(busy.length)]!;
      this.#jobs[to]!.divided!.exchanges.receive(from, messages.shift()!);
    }
  }
}

const dividedOf = (job: Job) => dividedOperators(job, valueForms);
