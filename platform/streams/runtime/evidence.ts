// The evidence of an application's threads, and up to when it proves the application's results complete.
import { processedMs, type TaskEvidence } from "@blumfeld/core/freshness";
import { matchesTopic, type TopologyDefinition } from "../topology/definition.ts";

/** What one thread has proven, and what it waits for. */
export interface ThreadEvidence extends TaskEvidence {
  /** How many partitions the thread reads. Null while it rebalances or restores state. */
  readonly partitionCount: number | null;
  /** How many records the thread's present tasks have processed, without the tasks that read only repartition topics. */
  readonly processedCount: number;
}

/** What one instance has proven. It can be sent to another instance as JSON. */
export interface StreamsEvidence {
  readonly threads: readonly ThreadEvidence[];
  /** How often a record passes the application's tasks at most. */
  readonly stageCount: number;
}

/** The state of some topics at one time. */
export interface InputVersion {
  /** The time just before the brokers were asked. */
  readonly timeMs: number;
  /** Any string that changes when one of the topics gets a record or a partition, or is created again. */
  readonly version: string;
  /** How many partitions the topics have in all. */
  readonly partitionCount: number;
}

/** Lets many applications share a lookup of their topics. Null: the application has to ask the brokers itself. */
export type InputVersionOf = (topics: readonly string[]) => Promise<InputVersion | null>;

/** A record passes the tasks once more for each topic that the application both writes and reads. */
export function stageCountOf({ nodes }: TopologyDefinition): number {
  const all = [...nodes.values()];
  const written = all.flatMap((node) => (node.kind === "sink" && typeof node.topic === "string" ? node.topic : []));
  const read = all.flatMap((node) => (node.kind === "source" ? [node.topics] : []));
  const isRead = (topic: string): boolean =>
    read.some((topics) => (topics instanceof RegExp ? matchesTopic(topics, topic) : topics.includes(topic)));
  return 1 + new Set(written.filter(isRead)).size;
}

/** Null if these instances have not covered all partitions yet. */
export function provenMs(instances: readonly StreamsEvidence[], nowMs: number): number | null {
  const tasks = instances.flatMap(({ threads }) => threads);
  const stageCount = Math.max(...instances.map((instance) => instance.stageCount));
  const unlinked = { kind: "application", name: "", reads: [], writes: [], obstacle: null, losses: [] };
  return processedMs({ ...unlinked, tasks, stageCount }, nowMs);
}
