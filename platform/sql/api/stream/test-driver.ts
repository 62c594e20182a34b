// Runs a program with data streams in a test: without a job, a broker or a real clock. The test sends the elements and
// moves the time, and each call resolves when all steps are done with that.

import { copied } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { MemoryStore } from "@blumfeld/state";
import type { RunnablePlan } from "../../jobs/runnable-plan.ts";
import { promiseTimeoutMsDefault } from "../../operators/elements/index.ts";
import { endOfInput, type RowInput, restoreStates, rowKinds, takeStateChanges } from "../../operators/index.ts";
import { valueForms } from "../../plan/build/object-forms.ts";
import { DataStream } from "./data-stream.ts";
import { type StreamNode, stepsOf } from "./graph.ts";
import { streamPlan } from "./job.ts";
import type { StreamScope } from "./placed.ts";
import { WatermarkStrategy } from "./watermarks.ts";

export interface TestInput<T> {
  readonly stream: DataStream<T>;
  /** Sends elements. They get their event times from the input's strategy. */
  send(...values: readonly T[]): Promise<void>;
  /** Sends an element with an event time, as a topic's record has one. */
  sendAt(time: number, value: T): Promise<void>;
  /** Says that no element with this event time or an earlier one will come, so the timers and windows up to it fire. */
  advanceWatermark(time: number): Promise<void>;
  /** Ends the input, as the end of a file does. All timers by event time fire. */
  end(): Promise<void>;
}

export interface TestOutput<T> {
  /** Removes and returns the elements that have come since the last call. */
  take(): T[];
}

export interface DataStreamTestOptions {
  /** The wall clock's time at the start, in milliseconds since 1970. Default: 0. */
  readonly startMs?: number;
}

interface Run {
  readonly plan: RunnablePlan;
  /** By the names of the inputs. */
  readonly inputs: ReadonlyMap<string, RowInput>;
}

const notOpened = (): never => {
  throw new TypeError("a test driver opens no source or sink: use its methods input and output");
};

export class DataStreamTestDriver {
  /** How many elements each step has dropped as late. */
  readonly dropped = new Map<string, number>();
  readonly #scope: StreamScope;
  readonly #outputs = new Map<StreamNode, unknown[]>();
  readonly #store = new MemoryStore();
  #nowMs: number;
  #stepCount = 0;
  #run: Run | null = null;

  constructor({ startMs = 0 }: DataStreamTestOptions = {}) {
    this.#nowMs = startMs;
    this.#scope = {
      nextId: () => {
        if (this.#run !== null) throw new TypeError("the program runs already: add all steps before the first element");
        return ++this.#stepCount;
      },
      streamOf: (port) => new DataStream(this.#scope, port),
      addSink: notOpened,
      collect: notOpened,
      print: notOpened,
      promiseTimeoutMs: promiseTimeoutMsDefault,
    };
  }

  input<T>(strategy: WatermarkStrategy<T> = WatermarkStrategy.noWatermarks()): TestInput<T> {
    const id = this.#scope.nextId();
    const name = `input ${id}`;
    const timestamps = { ...strategy.options, passesWatermarks: true };
    const node: StreamNode = { kind: "source", id, name, inputs: [], timestamps, open: notOpened };
    const feed = (send: (input: RowInput) => void) =>
      this.#drive(({ inputs }) => {
        const input = inputs.get(name);
        if (input === undefined) throw new TypeError("no output reads this input: pass the program's result to output");
        send(input);
      });
    return {
      stream: this.#scope.streamOf({ node, tag: null }),
      send: (...values) =>
        feed((input) => {
          for (const value of values) input.onRow(rowKinds.insert, [copied(value), null]);
        }),
      sendAt: (time, value) => feed((input) => input.onRow(rowKinds.insert, [copied(value), time])),
      advanceWatermark: (time) => feed((input) => input.onWatermark(time)),
      end: () => feed((input) => input.onWatermark(endOfInput)),
    };
  }

  output<T>(stream: DataStream<T>): TestOutput<T> {
    const elements: T[] = [];
    this.#outputs.set(
      { kind: "sink", id: this.#scope.nextId(), name: "output", inputs: [stream.port], open: notOpened },
      elements,
    );
    return { take: () => elements.splice(0) };
  }

  /** Moves the wall clock, so the timers and windows by processing time fire, and state expires. It stands still otherwise. */
  async advanceWallClock(ms: number): Promise<void> {
    if (!(ms >= 0)) throw new RangeError(`the wall clock cannot move by ${ms} ms: it must be 0 or more`);
    this.#run ??= this.#open((plan) => plan.start());
    // The time of an open promise counts from the first look at it.
    this.#run.plan.onWaiting?.();
    this.#nowMs += ms;
    await this.#drive(({ plan }) => plan.onClock());
  }

  /** Takes a checkpoint, and continues from it with new steps, as a job does after a restart. */
  async restart(): Promise<void> {
    await this.#drive(({ plan }) => {
      this.#store.write(takeStateChanges(plan.operators, valueForms));
      plan.close?.();
      this.#run = this.#open((restarted) => {
        restoreStates(restarted.operators, this.#store, valueForms);
        restarted.resume();
      });
    });
    await this.#drive(() => {});
  }

  /** Rejects with the error of a function that has failed. */
  async #drive(work: (run: Run) => void): Promise<void> {
    this.#run ??= this.#open((plan) => plan.start());
    work(this.#run);
    while (this.#run.plan.waitingCount > 0) {
      await new Promise<void>((resolve) => void systemTimers.nextTurn(resolve));
      this.#run.plan.onWaiting?.();
    }
  }

  #open(begin: (plan: RunnablePlan) => void): Run {
    const sinks = [...this.#outputs.keys()];
    const plan = streamPlan(sinks, () => null).createJob({
      now: () => this.#nowMs,
      random: Math.random,
      openLookUp: notOpened,
      onDropped: (step) => this.dropped.set(step, (this.dropped.get(step) ?? 0) + 1),
    });
    for (const [index, sink] of plan.sinks.entries()) {
      const elements = this.#outputs.get(sinks[index]!)!;
      sink.connect({ onRow: (_kind, [value]) => elements.push(value), onWatermark() {}, onIdle() {} });
    }
    const sources = stepsOf(sinks).filter(({ kind }) => kind === "source");
    const inputs = new Map(plan.sources.map((source, index) => [sources[index]!.name, source.openSplit()]));
    for (const source of plan.sources) source.end();
    begin(plan);
    // A step that watches for an idle input begins to count now.
    if (this.#run === null) plan.onClock();
    return { plan, inputs };
  }
}
