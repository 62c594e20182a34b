// Turns the nodes of a topology into those of the engine's graph. Sources and sinks get the operators by which records come in and go out.
import type { Serde } from "@blumfeld/client";
import { awaiting } from "../calls/awaiting.ts";
import { TopologyError } from "../errors.ts";
import { type GraphNode, type NodeOutput, PassThrough } from "../operators/index.ts";
import type { StreamsOptions } from "../options.ts";
import { wrappedNode } from "../processors/processor-wrapper.ts";
import type { RecordContext } from "../stores/context.ts";
import type { NodeDefinition, TopologyDefinition } from "../topology/definition.ts";
import type { TaskContext } from "./context.ts";
import { type Fetches, fetchingSerde } from "./fetching-serdes.ts";
import { type RecordCollector, SinkOperator } from "./sink-operator.ts";

const recordsOutput: NodeOutput = { changes: "append" };
const changesOutput: NodeOutput = { changes: "retract" };

export interface OwnSerdes {
  readonly name: string;
  /** The serdes of the key and the value. Null: the application's default. */
  readonly key: Serde<unknown> | null;
  readonly value: Serde<unknown> | null;
}

export interface UsedSerdes {
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
}

interface WrittenTopic extends UsedSerdes {
  readonly topic: string;
}

export async function prepareWrites({ topic, ...serdes }: WrittenTopic): Promise<void> {
  // Lets the serde fetch what it needs to write to this topic, such as a schema. No record has to be written yet, so the serde gets null. This is enough,
  // because schemas depend only on the topic.
  for (const part of ["key", "value"] as const) await serdes[part].prepareWrite?.(null, { topic, part });
}

/** Adds to a topology what the application's settings determine, such as the default serdes and the application's id in topic names. */
export class TaskNodes {
  readonly #topology: TopologyDefinition;
  readonly #options: StreamsOptions;
  readonly #fetches: Fetches;
  readonly #sinks: WrittenTopic[] = [];

  constructor(topology: TopologyDefinition, options: StreamsOptions, fetches: Fetches) {
    this.#fetches = fetches;
    this.#topology = topology;
    this.#options = options;
  }

  /** The topics of the sinks that were made so far. Sinks that choose the topic for each record are left out. */
  get sinks(): readonly WrittenTopic[] {
    return this.#sinks;
  }

  /** Returns the serdes that a node or a store uses: its own, or else the application's defaults. */
  serdesOf({ key, name, value }: OwnSerdes): UsedSerdes {
    const { defaultKeySerde, defaultValueSerde } = this.#options;
    const choose = (own: Serde<unknown> | null, other: Serde<unknown> | undefined, part: string, setting: string) => {
      const serde = own ?? other;
      if (serde !== undefined) return fetchingSerde(serde, this.#fetches);
      throw new TopologyError(`${name} has no ${part} serde. Give the operation one, or set ${setting}`);
    };
    return {
      key: choose(key, defaultKeySerde, "key", "defaultKeySerde"),
      value: choose(value, defaultValueSerde, "value", "defaultValueSerde"),
    };
  }

  /** The name of a topic on the cluster. The names of repartition topics begin with the application's id there. */
  fullTopicName(topic: string): string {
    return this.#topology.repartitionTopics.has(topic) ? `${this.#options.applicationId}-${topic}` : topic;
  }

  graphNode(
    node: NodeDefinition,
    collector: RecordCollector,
    recordContext: () => RecordContext,
  ): GraphNode<TaskContext> {
    const { processorWrapper } = this.#options;
    if (node.kind === "processor") return processorWrapper === undefined ? node : wrappedNode(node, processorWrapper);
    const { name } = node;
    if (node.kind === "source") {
      const output = node.content === "records" ? recordsOutput : changesOutput;
      return { name, parents: [], output, create: () => new PassThrough() };
    }
    const topic = typeof node.topic === "string" ? this.fullTopicName(node.topic) : node.topic;
    const { partitioner, partitionOf } = node;
    if (typeof topic === "string") this.#sinks.push({ topic, ...this.serdesOf(node) });
    const create = (task: TaskContext) => {
      const serdes = this.serdesOf(node);
      const options = { ...serdes, topic, partitioner, partitionOf, collector, recordContext };
      if (!(serdes.key.prepareWrite || serdes.value.prepareWrite)) return new SinkOperator(options);
      // A schema that depends on the record or on a chosen topic cannot be fetched before the task begins.
      return awaiting(task, (calls) => {
        // The record is repeated after the wait, and must then get the same topic.
        const chosen = typeof topic === "string" ? topic : calls.of(topic, "the function that chooses the topic");
        const waitFor = calls.of((fetched: Promise<void>) => fetched, "fetching a schema");
        return new SinkOperator({ ...options, topic: chosen, waitFor });
      });
    };
    return {
      name,
      parents: node.parents,
      needs: node.content === "records" ? "append" : "retract",
      output: null,
      create,
    };
  }
}
