// The records of the topic with the gateways' jobs. Their values are JSON.
import type { JobHome } from "../jobs/job-home.ts";

/** Who runs the jobs of a group of gateways. */
export interface GatewayRecord {
  /** A random text for each takeover. */
  readonly term: string;
  /** The client id of the gateway in the election. It belongs to the gateway's folder. */
  readonly clientId: string;
  readonly directory: string;
  /** The topic's id when this was written. In a standby or a restored cluster, the topic has another. */
  readonly topicId: string;
  readonly home: JobHome;
  /** Whether the gateway was stopped, and has not just vanished. */
  readonly isClosed: boolean;
}

/** The chunks of a job's whole state, followed by those of its later changes. */
export interface Chain {
  readonly id: string;
  /** Grows with each chain of a job. */
  readonly number: number;
  /** A folder or `s3://…`. Null: the topic of checkpoints. */
  readonly place: string | null;
  /** The id of the topic of jobs when the chain began. Only that cluster deletes its files. */
  readonly topicId: string;
  readonly count: number;
  readonly bytes: number;
  /** How many of the chunks and bytes are those of the whole state. */
  readonly baseCount: number;
  readonly baseBytes: number;
}

export interface Milestone {
  readonly number: number;
  readonly completedMs: number;
}

export interface JobRecord {
  readonly name: string;
  /** Names the folder from which the chain was written. */
  readonly cacheId: string;
  /** Null until the first one is complete. */
  readonly chain: Chain | null;
  /** Chains that are replaced or unfinished, and whose chunks are still to be deleted. The oldest is first. */
  readonly unused: readonly Chain[];
  /** When some of the chains were complete, the oldest first. A list of all would make the record too large. */
  readonly milestones?: readonly Milestone[];
  /** Set if the job has ended, and a new one may begin with its checkpoint. `path` is relative to `state.dir`. */
  readonly kept?: { readonly path: string; readonly sinceMs: number };
}

/** A text that may have passwords. It has neither field if it has one, and the gateway had no key. */
export interface GuardedText {
  readonly plain?: string;
  readonly sealed?: string;
}

export interface RecordKinds {
  readonly job: JobRecord;
  readonly definition: GuardedText;
  readonly file: GuardedText;
}

/** A change of one of a group's records, or of a chunk. Null deletes it. */
export type Change =
  | { readonly kind: "job"; readonly name: string; readonly value: JobRecord | null }
  | { readonly kind: "definition" | "file"; readonly name: string; readonly value: GuardedText | null }
  | { readonly kind: "chunk"; readonly name: string; readonly value: Buffer | null };

/** The records of one group, for the gateway that leads it. */
export interface GroupRecords {
  readonly topicId: string;
  get<Kind extends keyof RecordKinds>(kind: Kind, name: string): RecordKinds[Kind] | undefined;
  all<Kind extends keyof RecordKinds>(kind: Kind): ReadonlyMap<string, RecordKinds[Kind]>;
  /** Makes all changes or none. It waits for a cluster that is unavailable. */
  write(changes: readonly Change[]): Promise<void>;
  /** Goes through the chunks of all jobs, in the order in which they were written. */
  readChunks(onChunk: (name: string, chunk: Buffer) => void): Promise<void>;
}

export const chunkName = (jobId: string, chain: Pick<Chain, "id">, index: number): string =>
  `${jobId}/shared/${chain.id}-${index}`;
