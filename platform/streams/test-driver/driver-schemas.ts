// Tells the test driver what its serdes still have to fetch, such as schemas from a registry.
import type { MessageHeaders, Serde } from "@blumfeld/client";
import type { StreamsOptions } from "../options.ts";
import { Fetches } from "../task/fetching-serdes.ts";
import type { Task } from "../task/task.ts";
import { TaskNodes, type UsedSerdes } from "../task/task-nodes.ts";
import { matchesTopic, type TopologyDefinition } from "../topology/definition.ts";

/** Resolves when nothing is missing any more. Null if nothing is missing now. */
export type Missing = Promise<unknown> | null;

export const parts = ["key", "value"] as const;

export function allOf(missing: readonly (Missing | undefined)[]): Missing {
  const promises = missing.filter((each) => each != null);
  if (promises.length === 0) return null;
  const all = Promise.all(promises);
  // The test learns of the error when it awaits `settled`.
  all.catch(() => {});
  return all;
}

interface Bytes extends MessageHeaders {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

export function missingToRead(serdes: Record<"key" | "value", Serde<unknown>>, topic: string, record: Bytes): Missing {
  return allOf(
    parts.map((part) => {
      const bytes = record[part];
      try {
        return bytes && serdes[part].prepareRead?.(bytes, { topic, part }, record);
      } catch {
        // The bytes name no schema. Whoever reads them gets this error again.
        return null;
      }
    }),
  );
}

export class DriverSchemas {
  readonly #topology: TopologyDefinition;
  readonly #nodes: TaskNodes;
  readonly #sources = new Map<string, UsedSerdes>();

  constructor(topology: TopologyDefinition, streams: StreamsOptions) {
    this.#topology = topology;
    this.#nodes = new TaskNodes(topology, streams, new Fetches(() => {}));
  }

  /** What is missing to write to the topology's topics and to the stores of these tasks. */
  missingToWrite(tasks: readonly Task[]): Missing {
    const { nodes, stores } = this.#topology;
    const sinks = [...nodes.values()].flatMap((node) =>
      node.kind === "sink" && typeof node.topic === "string"
        ? [{ topic: this.#nodes.fullTopicName(node.topic), own: node }]
        : [],
    );
    const logs = tasks.flatMap((task) =>
      [...task.stores.keys()].flatMap((name) => {
        const own = stores.get(name)!;
        return own.kind === "custom" ? [] : [{ topic: task.changelogTopic(name), own }];
      }),
    );
    return allOf([
      ...tasks.flatMap((task) => task.prepareOwnWrites()),
      ...[...sinks, ...logs].flatMap(({ own, topic }) => {
        const serdes = this.#nodes.serdesOf(own);
        return parts.map((part) => serdes[part].prepareWrite?.(null, { topic, part }));
      }),
    ]);
  }

  /** What the source of this topic is missing to read the record. */
  missingToRead(topic: string, record: Bytes): Missing {
    if (!this.#sources.has(topic)) {
      for (const node of this.#topology.nodes.values()) {
        if (node.kind !== "source") continue;
        const { topics } = node;
        const reads =
          topics instanceof RegExp
            ? matchesTopic(topics, topic)
            : topics.some((each) => this.#nodes.fullTopicName(each) === topic);
        if (reads) this.#sources.set(topic, this.#nodes.serdesOf(node));
      }
    }
    return missingToRead(this.#sources.get(topic)!, topic, record);
  }
}
