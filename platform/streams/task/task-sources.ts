// The sources of a task. Finds the source that reads a topic, and opens a queue for the topic's records.
import type { Operator } from "../operators/index.ts";
import { matchesTopic, type SourceDefinition, type TopologyDefinition } from "../topology/definition.ts";
import { InputQueue, type QueueHost, type QueueSource } from "./input-queue.ts";
import type { InputQueues } from "./input-queues.ts";
import type { TaskNodes } from "./task-nodes.ts";

export interface TaskSourcesOptions {
  readonly topology: TopologyDefinition;
  readonly nodes: TaskNodes;
  readonly inputs: InputQueues;
  /** Learns of records that cannot be used. */
  readonly host: QueueHost;
  /** How far a record's time may be ahead of the wall clock. Undefined: any time is accepted. */
  readonly futureMsMax: number | undefined;
  readonly wallClockTime: () => number;
}

export class TaskSources {
  readonly #options: TaskSourcesOptions;
  readonly #sources: QueueSource[] = [];

  constructor(options: TaskSourcesOptions) {
    this.#options = options;
  }

  add(definition: SourceDefinition, operator: Operator): void {
    const { nodes } = this.#options;
    const source = { definition, operator, ...nodes.serdesOf(definition) };
    this.#sources.push(source);
    if (definition.topics instanceof RegExp) return;
    for (const topic of definition.topics) this.#open(nodes.fullTopicName(topic), source);
  }

  /** Returns the queue of a topic. Opens it if the topic matches the pattern of a source. Undefined: the task does not read this topic. */
  inputOf(topic: string): InputQueue | undefined {
    const input = this.#options.inputs.get(topic);
    if (input !== undefined) return input;
    const source = this.#sources.find(
      ({ definition: { topics } }) => topics instanceof RegExp && matchesTopic(topics, topic),
    );
    return source && this.#open(topic, source);
  }

  #open(topic: string, source: QueueSource): InputQueue {
    const { host, inputs } = this.#options;
    const input = new InputQueue(topic, source, host, this.#futureOf(topic, source));
    inputs.set(topic, input);
    return input;
  }

  /**
   * Returns the function that tells whether a record's timestamp is too far in the future. Null if no record of this topic is ever dropped for this reason: the
   * option `futureMsMax` is missing, or a table is restored from this topic. Restoring reads all its records again at a later time, and would not drop the same
   * ones.
   */
  #futureOf(topic: string, { definition }: QueueSource): ((time: number) => boolean) | null {
    const { futureMsMax, topology, wallClockTime } = this.#options;
    const isRestored = [...topology.stores.values()].some(({ sourceTopic }) => sourceTopic === topic);
    if (futureMsMax === undefined || definition.isGlobal === true || isRestored) return null;
    return (time) => time > wallClockTime() + futureMsMax;
  }
}
