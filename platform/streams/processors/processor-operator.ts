// Runs a processor of the program in a task, and gives it its context.

import { refusePromise } from "../calls/promises.ts";
import { StreamsError } from "../errors.ts";
import { type Headers, noHeaders, Operator } from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import type { FixedKeyProcessor, ForwardedRecord, Processor, ProcessorContext, Punctuator } from "./api.ts";
import { FixedKeyRecord } from "./fixed-key-record.ts";
import { processingContext } from "./processing-context.ts";

/** "free": the processor may change keys. "fixed": it may not. "global": it fills a global store, and sends nothing. */
export type ProcessorKind = "free" | "fixed" | "global";

export type AnyProcessor = Processor<unknown, unknown> | FixedKeyProcessor<unknown, unknown>;

const processorsAreSynchronous =
  "A processor is synchronous: when it returns, the record counts as processed. Wait in mapValues or mapValuesAsync before it, or in foreach after it";

export class ProcessorOperator extends Operator {
  readonly #processor: Processor<unknown, unknown>;
  readonly #process: Processor<unknown, unknown>["process"];
  readonly #kind: ProcessorKind;
  readonly #context: TaskContext;
  /** The names of the stores that are connected to the processor. */
  readonly #stores: readonly string[];
  /** The time and the headers of the record or the timer that the processor works on. */
  #time = -1;
  #headers: Headers = noHeaders;
  #isWorking = false;

  constructor(processor: AnyProcessor, kind: ProcessorKind, stores: readonly string[], context: TaskContext) {
    super();
    this.#processor = processor as Processor<unknown, unknown>;
    this.#process = (record) => this.#processor.process(record);
    this.#kind = kind;
    this.#stores = stores;
    this.#context = context;
  }

  override begin(): unknown {
    const own = processingContext({
      operator: this,
      task: this.#context,
      stores: this.#stores,
      punctuate: (now, punctuator) => this.#punctuate(now, punctuator),
    });
    const processorContext: ProcessorContext<unknown, unknown> = {
      ...own,
      schedule: (intervalMs, type, punctuator, options) => {
        if (this.#kind === "global") throw new StreamsError(`${this.name} fills a global store, which has no timers`);
        return own.schedule(intervalMs, type, punctuator, options);
      },
      forward: (record, childName) => this.#forward(record, childName),
    };
    return this.#processor.init?.(processorContext);
  }

  override end(): unknown {
    return this.#processor.close?.();
  }

  override onRecord(key: unknown, value: unknown, timestamp: number, headers: Headers): void {
    const record =
      this.#kind === "fixed" ? new FixedKeyRecord(key, value, timestamp, headers) : { key, value, timestamp, headers };
    this.#work(timestamp, headers, this.#process, record);
  }

  #work<Input>(time: number, headers: Headers, action: (input: Input) => unknown, input: Input): void {
    this.#time = time;
    this.#headers = headers;
    this.#isWorking = true;
    try {
      refusePromise(action(input), "it", processorsAreSynchronous);
    } finally {
      this.#isWorking = false;
    }
  }

  #forward(record: ForwardedRecord<unknown, unknown>, childName: string | undefined): void {
    if (this.#kind === "global") throw new StreamsError(`${this.name} fills a global store, so it can send no records`);
    if (!this.#isWorking)
      throw new StreamsError(`${this.name} can send records only while it processes a record, or in a timer`);
    if (this.#kind === "fixed" && !(record instanceof FixedKeyRecord))
      throw new TypeError(`${this.name} cannot change keys: send the record that it got, with another value`);
    const { headers = this.#headers, key, timestamp = this.#time, value } = record;
    if (!(timestamp >= 0))
      throw new RangeError(`${this.name} sent a record with the timestamp ${timestamp}, which must not be negative`);
    if (childName === undefined) return this.forward(key, value, timestamp, headers);
    const child = this.outputs.find(({ name }) => name === childName);
    if (child === undefined) {
      const names = this.outputs.map(({ name }) => name).join(", ") || "none";
      throw new StreamsError(`${this.name} has no child named ${childName}. Its children: ${names}`);
    }
    this.forwardTo(child, key, value, timestamp, headers);
  }

  #punctuate(now: number, punctuator: Punctuator): void {
    try {
      this.#work(now, noHeaders, punctuator, now);
    } catch (error) {
      this.host.onFailure(this, error, null, null);
    }
  }
}
