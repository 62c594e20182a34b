// Gives records new values by an asynchronous function of the program, such as a call of another service. Many calls may be in flight at the same time. Their
// results go on in the order that the program has chosen.

import { StreamsError, TopologyError } from "../errors.ts";
import { comparableKey, type Headers, Operator } from "../operators/index.ts";
import type { RecordContext } from "../stores/context.ts";
import type { PendingWork, TaskContext } from "../task/context.ts";
import type { InputRecord } from "../task/input-queue.ts";

/** In which order the results are passed on: in the order of the records, in that order only for records with the same key, or as the calls end. */
export type AsyncOrder = "all" | "key" | "none";

export interface AsyncCalls {
  /** How many calls may be in flight. While there are so many, the task processes no more records. Default: 100. */
  readonly concurrency?: number;
  /**
   * The order in which the results are passed on. "all": in the order of the records. "key": in the order of the records only where they have the same key.
   * "none": as the calls end. Default: "all".
   */
  readonly order?: AsyncOrder;
  /** How long a call may take before it counts as failed. Default: 30,000. */
  readonly timeoutMs?: number;
}

/** Throws a TopologyError if calls could not be made with these options. */
export function checkAsyncCalls({ concurrency, order, timeoutMs }: AsyncCalls): void {
  if (concurrency !== undefined && !(concurrency >= 1))
    throw new TopologyError(`concurrency is ${concurrency}: it must be at least 1`);
  if (timeoutMs !== undefined && !(timeoutMs >= 1 && timeoutMs <= timerMsMax))
    throw new TopologyError(`timeoutMs is ${timeoutMs}: it must be from 1 to ${timerMsMax}`);
  if (![undefined, "all", "key", "none"].includes(order))
    throw new TopologyError(`order is ${order}: it must be all, key or none`);
}

/** The longest delay that a timer of Node.js takes. */
const timerMsMax = 2 ** 31 - 1;

interface Call {
  readonly key: unknown;
  readonly value: unknown;
  readonly time: number;
  readonly headers: Headers;
  readonly record: RecordContext;
  readonly input: InputRecord | null;
  /** What the call has returned or thrown. Null while the call is in flight. */
  outcome: { readonly result: unknown } | { readonly error: unknown } | null;
}

export class MapValuesAsync extends Operator implements PendingWork {
  readonly #mapper: (value: unknown, key: unknown) => Promise<unknown>;
  readonly #options: Required<AsyncCalls>;
  readonly #context: TaskContext;
  /** The calls whose results were not passed on yet, in the order of their records. */
  #calls: Call[] = [];
  /**
   * The calls from `#queuedFrom` on have not begun, because `#calls` is full. One record of the task may lead to many calls, for example after `flatMap`,
   * and so may a cache that passes on its updates.
   */
  #queued: Call[] = [];
  #queuedFrom = 0;
  #wake: () => void = () => {};

  constructor(
    mapper: (value: unknown, key: unknown) => Promise<unknown>,
    { concurrency = 100, order = "all", timeoutMs = 30_000 }: AsyncCalls,
    context: TaskContext,
  ) {
    super();
    this.#mapper = mapper;
    this.#options = { concurrency, order, timeoutMs };
    this.#context = context;
    context.addPendingWork(this);
  }

  get isFull(): boolean {
    return this.#calls.length >= this.#options.concurrency;
  }

  get isIdle(): boolean {
    return this.#calls.length === 0;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    const context = this.#context;
    this.#queued.push({ key, value, time, headers, record: context.record(), input: context.input, outcome: null });
    this.#beginQueued();
  }

  #beginQueued(): void {
    while (!this.isFull && this.#queuedFrom < this.#queued.length) this.#begin(this.#queued[this.#queuedFrom++]!);
    if (this.#queuedFrom < this.#queued.length) return;
    this.#queued = [];
    this.#queuedFrom = 0;
  }

  #begin(call: Call): void {
    this.#calls.push(call);
    const settle = (outcome: Call["outcome"]) => {
      call.outcome ??= outcome;
      clearTimeout(timer);
      this.#wake();
    };
    const { timeoutMs } = this.#options;
    const timer = setTimeout(() => {
      const problem = `the function took more than ${timeoutMs} ms: make it faster, or raise timeoutMs`;
      settle({ error: new StreamsError(problem) });
    }, timeoutMs);
    timer.unref();
    const started = (async () => this.#mapper(call.value, call.key))();
    started.then(
      (result) => settle({ result }),
      (error) => settle({ error }),
    );
  }

  /** Resolves when one more of the calls in flight has ended. */
  ended(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  release(): void {
    if (this.#calls.every(({ outcome }) => outcome === null)) return;
    const { order } = this.#options;
    const ready: Call[] = [];
    const waiting: Call[] = [];
    const waitingKeys = new Set<unknown>();
    for (const call of this.#calls) {
      const key = order === "key" ? comparableKey(call.key) : null;
      const mustWait = order === "all" ? waiting.length > 0 : order === "key" && waitingKeys.has(key);
      if (call.outcome === null || mustWait) {
        waiting.push(call);
        waitingKeys.add(key);
      } else ready.push(call);
    }
    this.#calls = waiting;
    for (const call of ready) this.#context.during(call.record, () => this.#finish(call), call.input);
    this.#beginQueued();
  }

  #finish({ headers, key, outcome, time, value }: Call): void {
    if ("error" in outcome!) this.host.onFailure(this, outcome.error, key, value);
    else this.forward(key, outcome!.result, time, headers);
  }
}

/** Returns a function that calls `action`, but only when its earlier calls with an equal key have ended. */
export function inTurnsByKey(action: (key: unknown, value: unknown) => unknown) {
  const lastCalls = new Map<unknown, Promise<unknown>>();
  return async (value: unknown, key: unknown): Promise<void> => {
    if (key === null) return void (await action(key, value));
    const id = comparableKey(key);
    const call = async () => action(key, value);
    const own = lastCalls.get(id)?.then(call, call) ?? call();
    lastCalls.set(id, own);
    try {
      await own;
    } finally {
      if (lastCalls.get(id) === own) lastCalls.delete(id);
    }
  };
}
