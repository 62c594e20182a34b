// Runs the functions that programs pass to `process` of a data stream.
import { ElementOperator, KeyedStates, type KeyedTimer, type KeyOf } from "../../operators/elements/index.ts";
import type { BroadcastContext, Collector, OutputTag, ProcessContext } from "./functions.ts";
import type { StateDescriptor } from "./state.ts";

export type AnyContext = ProcessContext<never> & BroadcastContext<never>;

/** The methods of a process function: `onElement` has one for each input, and `onTimer` is called for its timers. */
export interface ProcessHandlers {
  readonly open: ((context: AnyContext) => void) | null;
  readonly onElement: readonly ((value: never, context: AnyContext, out: Collector<never>) => void)[];
  readonly onTimer: ((time: number, context: AnyContext, out: Collector<never>) => void) | null;
}

export class ProcessElements extends ElementOperator {
  readonly #handlers: ProcessHandlers;
  readonly #isKeyed: boolean;
  /** The state that all keys share, for `getBroadcastState`. */
  readonly #shared = new KeyedStates(this);
  readonly #accesses = new Map<string, unknown>();
  #time: number | null = null;
  readonly #out: Collector<never> = { collect: (value) => this.send(value, this.#time) };
  readonly #context: AnyContext;

  constructor(keys: readonly KeyOf[], handlers: ProcessHandlers) {
    super(keys);
    this.#handlers = handlers;
    this.#isKeyed = keys.some((keyOf) => keyOf !== null);
    this.#shared.setKey(null);
    this.#context = this.#makeContext();
  }

  /** Called at the beginning of each run of the job. */
  open(): void {
    this.#handlers.open?.(this.#context);
  }

  protected override onElement(input: number, value: unknown, time: number | null): void {
    this.#time = time;
    this.#handlers.onElement[input]!(value as never, this.#context, this.#out);
  }

  protected override onTimer({ time }: KeyedTimer): void {
    this.#time = time;
    this.#handlers.onTimer?.(time, this.#context, this.#out);
  }

  override onClock(now: number): void {
    super.onClock(now);
    this.#shared.sweep(now);
  }

  #access<State>(states: KeyedStates, kind: string, descriptor: StateDescriptor<State>): State {
    const id = `${kind} ${descriptor.name}`;
    const known = this.#accesses.get(id);
    if (known !== undefined) return known as State;
    if (descriptor.timeToLive !== null) states.setTimeToLive(descriptor.name, descriptor.timeToLive);
    const made = descriptor.access(states);
    this.#accesses.set(id, made);
    return made;
  }

  #needKeys(what: string): void {
    if (!this.#isKeyed) throw new TypeError(`${what} belong to a key: call keyBy before process`);
  }

  #makeContext(): AnyContext {
    const { states, timers } = this;
    const operator = this;
    const set = (kind: "event" | "processing") => (time: number) => {
      operator.#needKeys("timers");
      timers.set(kind, states.key, time);
    };
    return {
      get currentKey() {
        return states.key as never;
      },
      get timestamp() {
        return operator.#time;
      },
      timerService: {
        get currentWatermark() {
          return operator.currentWatermark;
        },
        get currentProcessingTime() {
          return operator.host.now();
        },
        registerEventTimeTimer: set("event"),
        registerProcessingTimeTimer: set("processing"),
        deleteEventTimeTimer: (time) => timers.delete("event", states.key, time),
        deleteProcessingTimeTimer: (time) => timers.delete("processing", states.key, time),
      },
      output: <T>({ id }: OutputTag<T>, value: T) => this.onSide(id, [value, this.#time]),
      getState: (descriptor) => {
        this.#needKeys("states");
        return this.#access(states, "keyed", descriptor);
      },
      getBroadcastState: (descriptor) => this.#access(this.#shared, "shared", descriptor),
      applyToKeyedState: (descriptor, apply) => {
        const state = this.#access(states, "keyed", descriptor);
        states.forEachKey(descriptor.name, (key) => apply(key as never, state));
      },
    };
  }
}
