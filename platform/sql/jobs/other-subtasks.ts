// The first subtask's view of the other subtasks of a run: starts their threads, takes their part of each checkpoint, and collects their figures.
import { type Logger, sum, type Timers, unlessAborted, within } from "@blumfeld/core/base";
import type { LoginData } from "../connectors/kafka/cluster-login.ts";
import type { ExchangeMessage, StateShare } from "../operators/index.ts";
import type { JobCounts } from "./job-host.ts";
import type { SubtaskFigures } from "./subtask-figures.ts";
import {
  type InputNews,
  type RunBeginning,
  receivedError,
  type SubtaskAnswers,
  type SubtaskJob,
  type SubtaskMessage,
  type SubtaskRequest,
  type SubtaskSnapshot,
  type SubtaskThreads,
} from "./subtask-messages.ts";
import type { Drained } from "./subtask-run.ts";

export interface OtherSubtasksOptions {
  /** How many subtasks the job has, with the first one. */
  readonly count: number;
  readonly job: SubtaskJob;
  readonly threads: SubtaskThreads;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Gets the counts of the rows that another subtask has dropped, and of the values that it has changed. */
  readonly onCounts: (counts: JobCounts) => void;
  /** Resolves when the notice for what another subtask has met is stored. */
  readonly onInputNews: (news: InputNews) => Promise<void>;
}

export interface FirstSubtask {
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
  fail(error: unknown): void;
  receive(from: number, message: ExchangeMessage): void;
}

/** How long subtasks may take to close their connections before their threads are ended. */
const closeMsMax = 3_000;

export class OtherSubtasks {
  readonly #options: OtherSubtasksOptions;
  readonly #first: FirstSubtask;
  readonly #link: ReturnType<SubtaskThreads["start"]>;
  /** The numbers of the other subtasks. */
  readonly #indexes: readonly number[];
  readonly #figures = new Map<number, SubtaskFigures>();
  readonly #onAnswers = new Map<number, (answer: never) => void>();
  readonly #reading: Set<number>;
  readonly #allIsRead: Promise<void>;
  #onAllIsRead!: () => void;
  #nextId = 0;
  #hasBegun = false;

  constructor(options: OtherSubtasksOptions, first: FirstSubtask) {
    this.#options = options;
    this.#first = first;
    this.#indexes = Array.from({ length: options.count - 1 }, (_, at) => at + 1);
    this.#reading = new Set(this.#indexes);
    this.#allIsRead = new Promise((resolve) => {
      this.#onAllIsRead = resolve;
    });
    this.#link = options.threads.start(options.count, (error) => first.fail(error));
    this.#link.onMessage((from, message) => this.#onMessage(from, message));
  }

  /** What the subtasks have last reported. */
  get figures(): readonly SubtaskFigures[] {
    return [...this.#figures.values()];
  }

  /** Lets the subtasks begin. `shares`: the stored state of each subtask, by its number. */
  begin(shares: readonly StateShare[], beginning: RunBeginning): void {
    const { count, job } = this.#options;
    this.#hasBegun = true;
    for (const index of this.#indexes)
      this.send(index, { kind: "begin", subtask: { index, count }, job, share: shares[index]!, ...beginning });
  }

  send(to: number, message: SubtaskMessage): void {
    this.#link.send(to, message);
  }

  /** Resolves when the subtasks have read their sources to the end. Rejects when the run ends before that. */
  untilAllIsRead(): Promise<void> {
    return unlessAborted(this.#allIsRead, this.#first.signal);
  }

  renewLogin(login: LoginData): void {
    if (!this.#first.signal.aborted) for (const index of this.#indexes) this.send(index, { kind: "login", login });
  }

  /** Ends the subtasks' sources, as if their tables had no more rows. */
  endSources(): void {
    for (const index of this.#indexes) this.send(index, { kind: "endSources" });
  }

  /**
   * Pauses the subtasks, and resolves when no row is in flight between any two. `drainFirst` drains the first subtask, which must be paused already.
   *
   * A drained subtask may still get rows from another one, and then send more. So all are asked again, until none has sent anything between two rounds.
   *
   * A checkpoint has one watermark for all copies of a keyed operator. They have received the same watermarks by then, but in different orders. If inputs were
   * idle, some copies may have advanced further than others, so those that are behind catch up.
   */
  async drain(drainFirst: (watermarks: readonly number[]) => Promise<Drained>): Promise<void> {
    // Draining acknowledges rows even if a sink is full, and a subtask that was not paused yet would then read more.
    await this.#ask({ name: "pause" });
    let watermarks: readonly number[] = [];
    for (let sentBefore = -1; ;) {
      const [first, others] = await Promise.all([drainFirst(watermarks), this.#ask({ name: "drain", watermarks })]);
      const all = [first, ...others];
      const sentCount = sum(all, (each) => each.sentCount);
      if (sentCount === sentBefore) {
        const highest = first.watermarks.map((_, at) => Math.max(...all.map((each) => each.watermarks[at]!)));
        if (all.every((each) => each.watermarks.every((watermark, at) => watermark === highest[at]))) return;
        watermarks = highest;
      }
      sentBefore = sentCount;
    }
  }

  /** Returns the part of a checkpoint that each subtask has. Call this after `drain`. */
  snapshot(): Promise<readonly SubtaskSnapshot[]> {
    return this.#ask({ name: "snapshot" });
  }

  /** What the subtasks' operators have changed, as blocks of a `ChangeList`. Call this after `snapshot`. */
  async *changes(): AsyncIterable<Uint8Array> {
    for (;;) {
      const blocks = (await this.#ask({ name: "changes" })).flat();
      if (blocks.length === 0) return;
      yield* blocks;
    }
  }

  /** Tells the subtasks' sources that the checkpoint is stored. */
  async onStored(): Promise<void> {
    await this.#ask({ name: "stored" });
  }

  /** Lets the subtasks go on after a checkpoint, unless the run has ended. */
  resume(): void {
    if (!this.#first.signal.aborted) for (const index of this.#indexes) this.send(index, { kind: "resume" });
  }

  async close(): Promise<void> {
    const closed = async (): Promise<void> => void (await this.#askAll({ name: "close" }));
    if (this.#hasBegun) await within(this.#options.timers, closeMsMax, closed());
    await this.#link.end();
  }

  /** Sends a request to all subtasks. Rejects if the run ends before all have answered. */
  #ask<Request extends SubtaskRequest>(request: Request): Promise<SubtaskAnswers[Request["name"]][]> {
    return unlessAborted(this.#askAll(request), this.#first.signal);
  }

  #askAll<Request extends SubtaskRequest>(request: Request): Promise<SubtaskAnswers[Request["name"]][]> {
    const askOne = (index: number) =>
      new Promise<SubtaskAnswers[Request["name"]]>((resolve) => {
        const id = this.#nextId++;
        this.#onAnswers.set(id, resolve);
        this.send(index, { kind: "request", id, request });
      });
    return Promise.all(this.#indexes.map(askOne));
  }

  #onMessage(from: number, message: SubtaskMessage): void {
    switch (message.kind) {
      case "rows":
      case "acknowledgement":
        return this.#first.receive(from, message);
      case "answer":
        this.#onAnswers.get(message.id)!(message.answer as never);
        this.#onAnswers.delete(message.id);
        return;
      case "report":
        this.#figures.set(from, message.figures);
        return this.#options.onCounts(message);
      case "allIsRead":
        this.#reading.delete(from);
        if (this.#reading.size === 0) this.#onAllIsRead();
        return;
      case "notice":
        return void this.#options.onInputNews(message.news).then(
          () => this.#first.signal.aborted || this.send(from, { kind: "noticed", id: message.id }),
          (error: unknown) => this.#first.fail(error),
        );
      case "warning": {
        const cause = message.cause === null ? {} : { err: receivedError(message.cause) };
        return this.#options.logger.warn({ id: this.#options.job.id, subtask: from, ...cause }, message.text);
      }
      case "failure":
        return this.#first.fail(receivedError(message.error));
    }
  }
}
