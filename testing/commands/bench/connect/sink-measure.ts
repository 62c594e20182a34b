// Compares a sink with a bare script that reads the same topic and sends the same requests to the same server. Apache Kafka has no such sinks.
import { Consumer } from "@blumfeld/client";
import { type ConnectWorker, startWorker } from "../../compat/connect/workers.ts";
import type { Figure } from "../measure.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";
import { createFilledTopic, growthPerSecond } from "./filled-topic.ts";

/** The server that a sink writes to. */
export interface SinkTarget extends AsyncDisposable {
  /** The settings of the sink connector. */
  readonly settings: Readonly<Record<string, string>>;
  /** How many records have arrived at the server that the sink writes to. */
  count(): Promise<number>;
  clear(): Promise<void>;
  /**
   * Sends a request with these records as JSON, as the sink would. `from` is the offset of the first one. The next request may follow when the promise has
   * resolved.
   */
  write(values: readonly unknown[], from: number): Promise<void>;
  /** Resolves when all requests that `write` has sent are answered. */
  settled(): Promise<void>;
}

export interface SinkPlan {
  readonly name: string;
  readonly topic: string;
  /** How many records the sink writes with one request. */
  readonly batchSize: number;
  readonly batchCount: number;
  start(topic: string): Promise<SinkTarget>;
}

export class SinkMeasure implements ConnectMeasure {
  readonly title: string;
  readonly isOurs = true;
  readonly figures: readonly Figure[];
  readonly #options: ConnectMeasureOptions;
  readonly #plan: SinkPlan;
  readonly #count: number;
  #parts: { readonly target: SinkTarget; readonly worker: ConnectWorker } | null = null;
  #runCount = 0;

  constructor(options: ConnectMeasureOptions, plan: SinkPlan) {
    this.#options = options;
    this.#plan = plan;
    this.title = plan.name;
    this.#count = (options.isQuick ? 5 : plan.batchCount) * plan.batchSize;
    this.figures = [
      { name: plan.name, unit: "records/s", better: "higher" },
      { name: `${plan.name}, to a bare script`, unit: "×", better: "higher", least: 0.8 },
    ];
  }

  async run(): Promise<number[]> {
    this.#parts ??= await this.#start();
    const { target, worker } = this.#parts;
    const ofScript = await this.#rateOf(target, () => this.#runScript(target));
    const name = `${this.#plan.topic}-${this.#runCount++}`;
    const ofSink = await this.#rateOf(target, async () => {
      await worker.ask("PUT", `/connectors/${name}/config`, { ...target.settings, topics: this.#plan.topic });
    });
    await worker.ask("DELETE", `/connectors/${name}`);
    return [ofSink, ofSink / ofScript];
  }

  async #start() {
    const { bootstrap, folder } = this.#options;
    const { topic } = this.#plan;
    await createFilledTopic(bootstrap, topic, this.#count, 200);
    const properties = {
      "key.converter": "org.apache.kafka.connect.storage.StringConverter",
      "value.converter": "org.apache.kafka.connect.json.JsonConverter",
      "value.converter.schemas.enable": "false",
    };
    const target = await this.#plan.start(topic);
    const worker = await startWorker({ kind: "blumfeld", folder, bootstrap, group: topic, properties });
    const parts = { target, worker };
    // Set `#parts` before the first run. If this run fails, the worker and the server that the sink writes to can still be stopped.
    this.#parts = parts;
    // The server that the sink writes to compiles its code while it runs. So the first run is slower than the others and does not count.
    await this.#rateOf(target, () => this.#runScript(target));
    return parts;
  }

  /** Runs `work` and returns how many records per second arrive at the server that the sink writes to. */
  async #rateOf(target: SinkTarget, work: () => Promise<void>): Promise<number> {
    await target.clear();
    const [rate] = await Promise.all([growthPerSecond(this.#count, () => target.count()), work()]);
    return rate;
  }

  async #runScript(target: SinkTarget): Promise<void> {
    const { batchSize, topic } = this.#plan;
    await using consumer = new Consumer({ bootstrapServers: this.#options.bootstrap });
    await consumer.assignTopics([topic], "beginning");
    let values: unknown[] = [];
    let from = 0;
    for await (const message of consumer.messages({ until: "end" })) {
      values.push(JSON.parse(message.valueText()!));
      if (values.length < batchSize) continue;
      await target.write(values, from);
      from += values.length;
      values = [];
    }
    await target.settled();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts?.worker[Symbol.asyncDispose]();
    await this.#parts?.target[Symbol.asyncDispose]();
  }
}
