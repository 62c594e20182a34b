// Waits for the promises that the functions of a program return, although operators are synchronous.
//
// An operator calls the program's functions before it writes or sends anything. If a function returns a promise, the
// operator is interrupted, and its further input is queued. When the promise has settled, the operator gets the same
// input again, and the calls that it has already made return their results from memory. So each function is called once
// for each input, and one call ends before the next begins. The task takes no new record meanwhile.
import { isPromise } from "@blumfeld/core/base";

import { StreamsError } from "../errors.ts";
import { type Headers, interruption, type Operator, type OperatorHost } from "../operators/index.ts";
import type { RecordContext } from "../stores/context.ts";
import type { PendingWork, TaskContext } from "../task/context.ts";
import type { InputRecord } from "../task/input-queue.ts";
import { noteUndefined, type Part } from "./undefined-results.ts";

/** Gives an operator its input. `isLatest` is null for a record of a stream. */
export interface Delivery {
  readonly operator: Operator;
  readonly host: OperatorHost;
  readonly key: unknown;
  readonly value: unknown;
  readonly old: unknown;
  readonly time: number;
  readonly headers: Headers;
  readonly isLatest: boolean | null;
}

interface Queued extends Delivery {
  readonly record: RecordContext;
  readonly input: InputRecord | null;
}

type Outcome = { readonly result: unknown } | { readonly error: unknown };

export type AnyFunction = (first?: unknown, second?: unknown, third?: unknown) => unknown;

/** The calls of one operator, or of several that write the same store and so must take turns. */
export class Calls implements PendingWork {
  readonly #task: TaskContext;
  /** The results of the calls for the current input. The first `#knownCount` of them are from earlier attempts. */
  readonly #results: unknown[] = [];
  #knownCount = 0;
  #count = 0;
  /** The input from `#first` on waits. The first one was interrupted. */
  #queue: Queued[] = [];
  #first = 0;
  #awaited: Promise<void> = Promise.resolve();
  #outcome: Outcome | null = null;
  #origin = "";
  #gives: Part | null = null;
  #isRegistered = false;
  /** The name of the operator's node, for messages. */
  name = "";
  isIdle = true;

  constructor(task: TaskContext) {
    this.#task = task;
  }

  get isFull(): boolean {
    return !this.isIdle;
  }

  /**
   * Returns the function that the operator calls instead of the program's. `what` names it in messages. `gives`: whether
   * its result becomes a key or a value.
   */
  of<Call extends (...args: never[]) => unknown>(own: Call, what: string, gives: Part | null = null): Call {
    const call = own as unknown as AnyFunction;
    const awaited: AnyFunction = (first, second, third) => {
      const at = this.#count++;
      if (at < this.#knownCount) return this.#results[at];
      // Functions such as console.log would notice an argument too many.
      const result = third === undefined ? call(first, second) : call(first, second, third);
      if (isPromise(result)) throw this.#interrupt(result, what, gives);
      if (result === undefined && gives !== null) noteUndefined(this.#task, gives, `${what} in ${this.name}`);
      this.#results[at] = result;
      return result;
    };
    return awaited as unknown as Call;
  }

  /** Returns a function that returns its argument, or the result of it if it is a promise. */
  settler(what: string, gives: Part): (part: unknown) => unknown {
    return this.of((part: unknown) => part, what, gives);
  }

  /** Called before an operator gets an input for the first time. */
  reset(): void {
    this.#count = 0;
  }

  /** Keeps an input that was interrupted, or that came while an earlier one waits. */
  enqueue(delivery: Delivery): void {
    const task = this.#task;
    if (!this.#isRegistered) task.addPendingWork(this);
    this.#isRegistered = true;
    this.isIdle = false;
    this.#queue.push({ ...delivery, record: task.record(), input: task.input });
  }

  ended(): Promise<void> {
    return this.#awaited;
  }

  release(): void {
    let outcome = this.#outcome;
    if (outcome === null) return;
    this.#outcome = null;
    for (; this.#first < this.#queue.length; this.#first++) {
      const queued = this.#queue[this.#first]!;
      let isDone = true;
      const attempt = () => {
        isDone = this.#attempt(queued, outcome);
      };
      this.#task.during(queued.record, attempt, queued.input);
      if (!isDone) return;
      this.#knownCount = 0;
      outcome = null;
    }
    this.#queue = [];
    this.#first = 0;
    this.isIdle = true;
  }

  /** Returns false if the operator was interrupted again. `outcome`: that of the promise for which the input waited. */
  #attempt({ headers, host, isLatest, key, old, operator, time, value }: Queued, outcome: Outcome | null): boolean {
    try {
      if (outcome !== null) this.#remember(outcome);
      this.reset();
      if (isLatest === null) operator.onRecord(key, value, time, headers);
      else operator.onChange(key, value, old, time, headers, isLatest);
    } catch (error) {
      if (error === interruption) return false;
      host.onFailure(operator, error, key, value);
    }
    return true;
  }

  #remember(outcome: Outcome): void {
    if ("error" in outcome) throw outcome.error;
    if (outcome.result === undefined && this.#gives !== null) noteUndefined(this.#task, this.#gives, this.#origin);
    this.#results[this.#knownCount++] = outcome.result;
  }

  #interrupt(promise: PromiseLike<unknown>, what: string, gives: Part | null): typeof interruption {
    this.#knownCount = this.#count - 1;
    this.#origin = `${what} in ${this.name}`;
    this.#gives = gives;
    this.#awaited = outcomeOf(promise, what, this.#task.promiseTimeoutMs).then((outcome) => {
      this.#outcome = outcome;
    });
    return interruption;
  }
}

/** Never rejects. A promise that is still pending after `timeoutMs` counts as failed. */
export function outcomeOf(promise: PromiseLike<unknown>, what: string, timeoutMs: number): Promise<Outcome> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      const nextStep = "make it faster, or raise promiseTimeoutMs";
      resolve({ error: new StreamsError(`${what} took more than ${timeoutMs} ms: ${nextStep}`) });
    }, timeoutMs);
    timer.unref();
    Promise.resolve(promise)
      .then(
        (result) => resolve({ result }),
        (error: unknown) => resolve({ error }),
      )
      .finally(() => clearTimeout(timer));
  });
}
