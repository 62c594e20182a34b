// What statements do to topics and schemas. Preparing a statement only looks; its effects are performed afterwards.

import type { PartitionOffset, TableDefinition } from "@blumfeld/client";
import { assert } from "@blumfeld/core/base";
import type { NewSchema, RegistryClient } from "@blumfeld/registry/client";
import type { Field } from "../base/columns.ts";

export interface TopicFacts {
  readonly partitions: number;
  /** Null: the broker's default. */
  readonly replicas: number | null;
  /** Null: the broker's default, or not known. */
  readonly retentionMs: number | null;
}

export interface NewTopic extends TopicFacts {
  readonly name: string;
  readonly cleanupPolicy: "delete" | "compact" | "compact,delete";
  /** Set for the topic of a table. */
  readonly table?: TableDefinition | undefined;
}

/** The cluster and the registry, as the user who has sent a statement may use them. */
export interface Cluster {
  /** Null if the topic does not exist. */
  topic(name: string): Promise<TopicFacts | null>;
  createTopic(topic: NewTopic): Promise<void>;
  deleteTopic(name: string): Promise<void>;
  /** The first offset of each partition. A cluster without it cannot rebuild queries. */
  firstOffsets?(topic: string): Promise<readonly PartitionOffset[]>;
  /** Names the topics in which the order of a key's records is not known. */
  orderWarnings?(topics: readonly string[]): Promise<string[]>;
  /** False for a topic that does not exist. */
  hasRecords?(topic: string): Promise<boolean>;
  readonly registry: RegistryClient | null;
  /** For tests: a topic that a statement names is taken as it is, with its schemas, and is created if it is missing. */
  readonly takesAnyTopic?: boolean;
}

export interface NewSubject {
  readonly subject: string;
  readonly schema: NewSchema;
  /** The columns that the schema describes. */
  readonly fields: readonly Field[];
}

export interface Effects {
  readonly createTopic?: NewTopic;
  readonly register?: readonly NewSubject[];
  readonly deleteTopic?: string;
  readonly deleteSubjects?: readonly string[];
}

/** The cluster as it will be after the statements that were prepared so far. */
export class ClusterDraft {
  readonly cluster: Cluster;
  readonly #topics = new Map<string, TopicFacts | null>();
  readonly #subjects = new Map<string, readonly Field[]>();

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  async topic(name: string): Promise<TopicFacts | null> {
    if (!this.#topics.has(name)) this.#topics.set(name, await this.cluster.topic(name));
    return this.#topics.get(name)!;
  }

  /** The columns of a schema that an earlier statement is going to register. */
  plannedFields(subject: string): readonly Field[] | undefined {
    return this.#subjects.get(subject);
  }

  /** Notes the effects of a prepared statement, so that later statements see them. */
  add({ createTopic, deleteSubjects = [], deleteTopic, register = [] }: Effects): void {
    if (createTopic !== undefined) this.#topics.set(createTopic.name, createTopic);
    if (deleteTopic !== undefined) this.#topics.set(deleteTopic, null);
    for (const subject of deleteSubjects) this.#subjects.delete(subject);
    for (const { fields, subject } of register) this.#subjects.set(subject, fields);
  }
}

/** A statement has failed, and has left a topic or a subject. */
export class NotUndone extends Error {}

/**
 * Creates the topic and registers the schemas, then calls `commit`, which stores the command. If anything fails, the
 * new topic and subjects are deleted again, unless `isAdopted` says that another statement has begun to use them. So
 * `commit` must fail only if the command is certainly not stored.
 */
export async function withCreations<Result>(
  effects: Effects,
  cluster: Cluster,
  commit: () => Promise<Result>,
  isAdopted: () => boolean = () => false,
): Promise<Result> {
  const { createTopic, register = [] } = effects;
  const undo: (() => Promise<unknown>)[] = [];
  try {
    if (createTopic !== undefined) {
      await cluster.createTopic(createTopic);
      undo.push(() => cluster.deleteTopic(createTopic.name));
    }
    for (const { schema, subject } of register) {
      const { registry } = cluster;
      assert(registry !== null, "a statement that needs a registry is refused without one");
      const isNew = (await registry.versions(subject)).length === 0;
      await registry.register(subject, schema);
      if (isNew) undo.push(() => registry.deleteSubject(subject));
    }
    return await commit();
  } catch (error) {
    if (isAdopted()) throw error;
    const outcomes = await Promise.allSettled(undo.map((step) => step()));
    if (outcomes.every(({ status }) => status === "fulfilled")) throw error;
    const made = [createTopic?.name, ...register.map(({ subject }) => subject)].filter(Boolean).join(", ");
    throw new NotUndone(`The statement has failed, and what it had made could not be removed. Check ${made}`, {
      cause: error,
    });
  }
}

/** Deletes what DROP … DELETE TOPIC names. Call it after the command is stored, and its query has stopped. */
export async function performDeletions({ deleteSubjects = [], deleteTopic }: Effects, cluster: Cluster): Promise<void> {
  if (deleteTopic !== undefined) await cluster.deleteTopic(deleteTopic);
  for (const subject of deleteSubjects) await cluster.registry?.deleteSubject(subject);
}
