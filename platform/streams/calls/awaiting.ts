// The operators through which a task waits for promises: before an operator, for the results of the functions that it
// calls, and behind one, for the promises that it has sent as keys or values.
import { isPromise } from "@blumfeld/core/base";
import { type Headers, interruption, Operator, type OperatorHost } from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import { Calls } from "./calls.ts";
import { markHandled } from "./promises.ts";
import { noteUndefined } from "./undefined-results.ts";

/**
 * Makes an operator whose functions may return promises. `create` passes each function through `calls.of`. The operator
 * must make all its calls for an input before it writes or sends anything.
 */
export function awaiting(task: TaskContext, create: (calls: Calls) => Operator, calls = new Calls(task)): Operator {
  return new Awaiting(create(calls), calls);
}

const callsOfStores = new WeakMap<object, Calls>();

/** Like `awaiting`, for the aggregates of a store. Those of a cogroup take turns, so that none overwrites another. */
export function awaitingAggregate(task: TaskContext, name: string, create: (calls: Calls) => Operator): Operator {
  const store = task.stores.get(name)!;
  if (!callsOfStores.has(store)) callsOfStores.set(store, new Calls(task));
  return awaiting(task, create, callsOfStores.get(store));
}

/**
 * Lets an operator send promises as keys and values. The next operators get their results, in the same order. This is
 * for operators that send several records for one input. `what` names the function that made the promises.
 */
export function awaitingResults(task: TaskContext, what: string, operator: Operator): Operator {
  return new Chain(operator, new AwaitParts(task, what));
}

/** Makes an operator wait for the keys and values that it gets as promises. */
export function awaitingInput(task: TaskContext, what: string, operator: Operator): Operator {
  return new Chain(new AwaitParts(task, what), operator);
}

class Awaiting extends Operator {
  readonly #inner: Operator;
  readonly #calls: Calls;

  constructor(inner: Operator, calls: Calls) {
    super();
    this.#inner = inner;
    this.#calls = calls;
  }

  override connect(name: string, outputs: readonly Operator[], host: OperatorHost): void {
    super.connect(name, outputs, host);
    this.#inner.connect(name, outputs, host);
    this.#calls.name = name;
  }

  override begin(): unknown {
    return this.#inner.begin();
  }

  override end(): unknown {
    return this.#inner.end();
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    const calls = this.#calls;
    if (calls.isIdle) {
      calls.reset();
      try {
        return this.#inner.onRecord(key, value, time, headers);
      } catch (error) {
        if (error !== interruption) throw error;
      }
    }
    calls.enqueue({ operator: this.#inner, host: this.host, key, value, old: null, time, headers, isLatest: null });
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    const calls = this.#calls;
    if (calls.isIdle) {
      calls.reset();
      try {
        return this.#inner.onChange(key, value, old, time, headers, isLatest);
      } catch (error) {
        if (error !== interruption) throw error;
      }
    }
    calls.enqueue({ operator: this.#inner, host: this.host, key, value, old, time, headers, isLatest });
  }
}

/** Sends its input on, with the result in the place of each promise. */
class SettleParts extends Operator {
  readonly #key: (part: unknown) => unknown;
  readonly #value: (part: unknown) => unknown;

  constructor(calls: Calls, what: string) {
    super();
    this.#key = calls.settler(what, "key");
    this.#value = calls.settler(what, "value");
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.forward(this.#key(key), this.#value(value), time, headers);
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    this.forwardChange(key, this.#value(value), this.#value(old), time, headers, isLatest);
  }
}

/** `SettleParts`, with a short path for input without promises. */
class AwaitParts extends Awaiting {
  readonly #task: TaskContext;
  readonly #what: string;
  readonly #calls: Calls;

  constructor(task: TaskContext, what: string) {
    const calls = new Calls(task);
    super(new SettleParts(calls, what), calls);
    this.#task = task;
    this.#what = what;
    this.#calls = calls;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (this.#calls.isIdle && !isPromise(key) && !isPromise(value)) {
      if (key === undefined) noteUndefined(this.#task, "key", `${this.#what} in ${this.name}`);
      if (value === undefined) noteUndefined(this.#task, "value", `${this.#what} in ${this.name}`);
      return this.forward(key, value, time, headers);
    }
    markHandled(key);
    markHandled(value);
    super.onRecord(key, value, time, headers);
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    markHandled(value);
    markHandled(old);
    super.onChange(key, value, old, time, headers, isLatest);
  }
}

/** Two operators as one node. */
class Chain extends Operator {
  readonly #first: Operator;
  readonly #second: Operator;

  constructor(first: Operator, second: Operator) {
    super();
    this.#first = first;
    this.#second = second;
  }

  override connect(name: string, outputs: readonly Operator[], host: OperatorHost): void {
    super.connect(name, outputs, host);
    this.#first.connect(name, [this.#second], host);
    this.#second.connect(name, outputs, host);
  }

  override begin(): void {
    this.#first.begin();
    this.#second.begin();
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.#first.onRecord(key, value, time, headers);
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    this.#first.onChange(key, value, old, time, headers, isLatest);
  }
}
