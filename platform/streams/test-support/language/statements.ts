// Runs the processors of the golden cases, which are tests whose results were recorded from Kafka Streams. Each of these processors is a list of statements.
// testing/golden/streams/README.md describes them.
import type { Headers, Timer } from "../../operators/index.ts";
import type { ForwardedRecord, ProcessingContext, ProcessorContext, ProcessorRecord } from "../../processors/api.ts";
import { FixedKeyRecord } from "../../processors/fixed-key-record.ts";
import type { KeyValueStore, StateStore } from "../../stores/api.ts";
import { TaskSessionStore } from "../../stores/session-store.ts";
import { TaskVersionedStore } from "../../stores/versioned-store.ts";
import { TaskWindowStore } from "../../stores/window-store.ts";
import { type Expression, evaluate, type Scope, stringifyValue, truthOf } from "./expressions.ts";
import type { Language, Operation } from "./operations.ts";

type Statement = readonly [name: string, ...parts: never[]];
type Variables = Readonly<Record<string, unknown>>;
type Context = ProcessorContext<unknown, unknown>;

interface Schedule {
  readonly ms: number;
  readonly by?: "stream" | "wall";
  readonly start?: number;
  readonly do: readonly Statement[];
}

/** What one call of the processor works on. If the call adds headers, all records that it sends from then on have them. */
interface Call {
  readonly record: FixedKeyRecord<unknown, unknown> | null;
  readonly time: number;
  headers: Headers;
}

export class StatementProcessor {
  readonly #operation: Operation;
  readonly #timers: Timer[] = [];
  /** The variables of the statement `set`. */
  readonly #own = new Map<string, unknown>();
  readonly #hasTimestamps: (store: string) => boolean;
  #context!: Context;

  constructor(operation: Operation, language: Language) {
    this.#hasTimestamps = (store) => language.hasTimestamps(store);
    this.#operation = operation;
  }

  readonly init = (context: ProcessingContext): void => {
    this.#context = context as Context;
    for (const { by, do: statements, ms, start } of (this.#operation.every ?? []) as readonly Schedule[]) {
      const timer = this.#timers.length;
      const run = (now: number) =>
        this.#run(
          statements,
          { ...Object.fromEntries(this.#own), now, timer },
          { record: null, time: now, headers: [] },
        );
      const options = { startTime: start };
      this.#timers.push(context.schedule(ms, by === "wall" ? "wallClock" : "streamTime", run, options));
    }
  };

  readonly process = (record: ProcessorRecord<unknown, unknown> | FixedKeyRecord<unknown, unknown>): void => {
    const { headers, key: k, timestamp: t, value: v } = record;
    const call = { record: record instanceof FixedKeyRecord ? record : null, time: t, headers };
    this.#run(this.#operation.do as readonly Statement[], { ...Object.fromEntries(this.#own), k, v, t }, call);
  };

  #run(statements: readonly Statement[], variables: Variables, call: Call): void {
    const scope = this.#scopeOf(variables, call);
    const valueFor = (expression: Expression) => evaluate(expression, scope);
    const context = this.#context;
    const stored = (store: string, value: unknown, timestamp: number) =>
      value !== null && this.#hasTimestamps(store) ? { value, timestamp } : value;
    const actions: Readonly<Record<string, (...parts: never[]) => void>> = {
      forward: (key: Expression, value: Expression, time: Expression = null, child?: string) =>
        this.#forward(valueFor(key), valueFor(value), (valueFor(time) as number | null) ?? call.time, call, child),
      put: (store: string, key: Expression, value: Expression, time: Expression = null, end: Expression = null) => {
        const start = (valueFor(time) as number | null) ?? call.time;
        put(
          context.getStateStore(store),
          valueFor(key),
          stored(store, valueFor(value), start),
          start,
          (valueFor(end) as number | null) ?? start,
        );
      },
      delete: (store: string, key: Expression) =>
        context.getStateStore<KeyValueStore<unknown, unknown>>(store).delete(valueFor(key)),
      header: (key: string, value: Expression) => {
        call.headers = [...call.headers, { key, value: Buffer.from(stringifyValue(valueFor(value))) }];
      },
      if: (condition: Expression, yes: readonly Statement[], no: readonly Statement[] = []) =>
        this.#run(truthOf(valueFor(condition)) ? yes : no, variables, call),
      each: (store: string, then: readonly Statement[]) => {
        for (const { key, value } of context.getStateStore<KeyValueStore<unknown, unknown>>(store).all())
          this.#run(then, { ...variables, sk: key, sv: bare(value) }, call);
      },
      set: (name: string, value: Expression) => this.#own.set(name, valueFor(value)),
      commit: () => context.commit(),
      cancel: (timer: number) => this.#timers[timer]!.cancel(),
      eval: valueFor,
    };
    for (const [name, ...parts] of statements) {
      const action = actions[name === "putAt" ? "put" : name];
      if (action === undefined) throw new Error(`there is no statement ${name}`);
      action(...parts);
    }
  }

  #forward(key: unknown, value: unknown, timestamp: number, { headers, record }: Call, child?: string): void {
    const sent = record?.withValue(value).withTimestamp(timestamp).withHeaders(headers);
    this.#context.forward(
      sent ?? ({ key, value, timestamp, headers } satisfies ForwardedRecord<unknown, unknown>),
      child,
    );
  }

  #scopeOf(variables: Variables, { headers }: Call): Scope {
    const context = this.#context;
    const ofContext: Readonly<Record<string, () => unknown>> = {
      streamTime: () => context.currentStreamTimeMs(),
      task: () => context.taskId,
      wall: () => context.currentSystemTimeMs(),
      topic: () => context.recordMetadata()?.topic ?? null,
      offset: () => context.recordMetadata()?.offset ?? null,
    };
    const functions: Readonly<Record<string, (...values: never[]) => unknown>> = {
      get: (store: string, key: unknown, time?: number) => get(context.getStateStore(store), key, time),
      header: (name: string) => headers.findLast(({ key }) => key === name)?.value?.toString() ?? null,
    };
    const own = this.#own;
    return {
      variable(name) {
        if (name in ofContext) return ofContext[name]!();
        if (name in variables) return variables[name];
        if (own.has(name)) return own.get(name);
        throw new Error(`there is no variable ${name} here`);
      },
      call(name, values) {
        if (name in functions) return functions[name]!(...(values as never[]));
        throw new Error(`there is no function ${name} here`);
      },
    };
  }
}

function put(store: StateStore, key: unknown, value: unknown, start: number, end: number): void {
  if (store instanceof TaskSessionStore) store.put({ key, window: { start, end } }, value);
  else if (store instanceof TaskVersionedStore || store instanceof TaskWindowStore) store.put(key, value, start);
  else (store as KeyValueStore<unknown, unknown>).put(key, value);
}

function get(store: StateStore, key: unknown, time?: number): unknown {
  if (store instanceof TaskWindowStore) return store.fetch(key, time!);
  if (store instanceof TaskVersionedStore)
    return (time === undefined ? store.get(key) : store.get(key, time))?.value ?? null;
  return bare((store as KeyValueStore<unknown, unknown>).get(key));
}

/** A stored value without its timestamp. */
function bare(stored: unknown): unknown {
  return typeof stored === "object" && stored !== null && "timestamp" in stored && "value" in stored
    ? stored.value
    : stored;
}
