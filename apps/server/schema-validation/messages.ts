// The messages between the broker and the thread that checks records by their schemas.
import type { RegistryConnection } from "@blumfeld/registry/client";
import type { BatchRefusal, CheckedTopic, KnownPart, UsedSchemas } from "@blumfeld/registry/validation";

/** Where the Schema Registry is, and how to log in to it. */
export type RegistryAddress = Pick<RegistryConnection, "url" | "login" | "tls">;

/**
 * A block of shared memory that contains batches for the validation thread. The thread gets each block once and then knows it by its number, because sharing
 * memory again takes time.
 */
export interface SharedBlock {
  readonly number: number;
  readonly memory: SharedArrayBuffer;
}

export interface WantedTopic extends CheckedTopic {
  /** The number by which the thread's answer (`LearntTopic`) refers to this topic. */
  readonly number: number;
  /**
   * The ids of the schemas with which the broker has checked records itself, without the validation thread. The thread answers whether new records may still
   * use these schemas.
   */
  readonly used: UsedSchemas;
}

/** What the thread knows about the schemas that a topic's records have named. Null for keys or values that are not checked. */
export interface LearntTopic {
  readonly number: number;
  readonly key: KnownPart | null;
  readonly value: KnownPart | null;
}

/** What the broker's thread sends to the thread that validates batches by their schemas. */
export interface ChecksWanted {
  /** Where the Schema Registry is, if that has changed since the last message; otherwise null. */
  readonly registry: RegistryAddress | null;
  /**
   * Shared memory in which the thread writes the id of the batch that it is checking, or 0 while it checks none. If a check does not end, the broker sees there
   * which batch is at fault. Null if the thread has this memory already.
   */
  readonly progress: SharedArrayBuffer | null;
  readonly topics: readonly WantedTopic[];
  /** The blocks of shared memory that the thread does not have yet. */
  readonly blocks: readonly SharedBlock[];
  /** The numbers of the shared memory blocks that the thread can forget, because the broker will put no more batches into them. */
  readonly unused: readonly number[];
  /**
   * Each batch has `numbersPerBatch` numbers in this list: its id, the index of its topic, the number of its shared memory block, and the batch's position and
   * length in that block.
   */
  readonly batches: readonly number[];
}
export const numbersPerBatch = 5;

/** The validation thread's message to the broker's main thread: which batches it has accepted and refused. */
export interface ChecksDone {
  /** The ids of the batches that may be appended. */
  readonly accepted: readonly number[];
  readonly refused: readonly { readonly id: number; readonly refusal: BatchRefusal }[];
  readonly learnt: readonly LearntTopic[];
  /** True if the thread has looked at all batches of one `ChecksWanted` message. Some of them may still wait for the registry. */
  readonly isEnd: boolean;
}
