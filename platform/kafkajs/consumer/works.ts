// The batches of one run that are with a handler or wait for one, and the waits for those handlers.
import { timedOut, within } from "@blumfeld/core/base";
import { errorFromAnswer } from "../base/client-errors.ts";
import { type Deferred, deferred } from "../base/deferred.ts";
import { timers } from "../base/timers.ts";
import type { Logger } from "../types/logger.ts";
import type { TopicPartition } from "../types/metadata.ts";
import type { Batch } from "./batch.ts";
import type { Work } from "./handlers.ts";
import { keyOf, whereOf } from "./offsets.ts";

const illegalGeneration = 22;

export class Works {
  readonly #logger: Logger;
  /** The current batch of each partition. A partition has at most one. */
  readonly #byPartition = new Map<string, Work>();
  readonly #waiting: Work[] = [];
  /** The batches that are with a handler. Each promise resolves when its batch is removed. */
  readonly #running = new Map<Work, Deferred>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  get all(): Work[] {
    return [...this.#byPartition.values()];
  }

  of(where: TopicPartition): Work | undefined {
    return this.#byPartition.get(keyOf(where));
  }

  add(batch: Batch): void {
    const work = {
      batch,
      isRunning: false,
      isSought: false,
      isRevoked: false,
      isLost: false,
      isCutShort: false,
      calledAtMs: 0,
    };
    this.#byPartition.set(keyOf(batch), work);
    this.#waiting.push(work);
  }

  /** Returns the batch that has waited longest, which counts as running from now on. */
  startNext(): Work {
    const work = this.#waiting.shift()!;
    work.isRunning = true;
    work.calledAtMs = Date.now();
    this.#running.set(work, deferred());
    return work;
  }

  remove(work: Work): void {
    this.#byPartition.delete(keyOf(work.batch));
    const at = this.#waiting.indexOf(work);
    if (at >= 0) this.#waiting.splice(at, 1);
    this.#running.get(work)?.resolve();
    this.#running.delete(work);
  }

  /** Waits for the handlers of these batches. What a handler resolves after `waitMs` is not committed. */
  async settle(works: readonly Work[], waitMs: number): Promise<void> {
    const removed = Promise.all(works.map((work) => this.#running.get(work)?.promise));
    const outcome = await within(timers, waitMs, removed);
    if (outcome !== timedOut) return;
    for (const work of works.filter((one) => this.#running.has(one))) {
      work.isRevoked = true;
      work.isLost = true;
      this.#logger.error("A handler has not returned in time, so its messages will come again", whereOf(work.batch));
    }
  }

  /** Logs each handler that has taken another `intervalMs`. Its partition would otherwise stall in silence. */
  reportSlow(intervalMs: number): void {
    for (const work of this.#running.keys()) {
      if (Date.now() < work.calledAtMs + intervalMs) continue;
      work.calledAtMs = Date.now();
      this.#logger.warn(`A handler has not returned for ${intervalMs} ms`, whereOf(work.batch));
    }
  }

  /** The member may have joined again since, and then the coordinator would accept such a handler's old offsets. */
  checkOwner(partitions: readonly TopicPartition[]): void {
    const lost = partitions.find((where) => this.of(where)?.isLost === true);
    if (lost === undefined) return;
    throw errorFromAnswer(
      illegalGeneration,
      `${keyOf(lost)} was taken from this member while its handler was running`,
    )!;
  }
}
