// GET api/pipeline: who writes and reads which topic. The list of topics, a topic's page and the overview name the same users.
import type { Failure, Thing } from "./common.ts";

/** A user of topics is a program that writes or reads them. `query` is ksqlDB's, and `job` is Flink SQL's. */
export type UserKind = "producer" | "group" | "streams" | "connector" | "job" | "query" | "service";

/** Something that has a page of its own. A SQL job's page is found by the job's id. */
export type Subject = Thing | { readonly kind: "job"; readonly name: string; readonly id: string };

export interface UserName {
  readonly name: string;
  /** What it is, as it stands in a sentence: `sink connector`, `SQL job`. */
  readonly role: string;
  /** Null: it has no page. */
  readonly about: Subject | null;
}

/** `keeps`: the user stores its own state in the topic. */
export type Use = "reads" | "writes" | "keeps";

export interface TopicUser extends UserName {
  readonly kind: UserKind;
  readonly uses: readonly Use[];
  readonly fault: Fault | null;
}

export interface Fault {
  readonly level: "warning" | "problem";
  /** One or two words, such as `failed`. */
  readonly label: string;
  /** A sentence that names the thing and what is wrong with it. */
  readonly text: string;
}

export interface Pipeline {
  readonly nodes: readonly PipelineNode[];
  readonly edges: readonly PipelineEdge[];
  /** Why users may be missing or out of date: a service does not respond, or does not show them to this user. */
  readonly gaps: readonly Failure[];
  /** True while something is read for the first time. The page then soon asks again. */
  readonly isFilling: boolean;
  /** How many topics are left out because nobody is known to use them. The platform's own are not counted. */
  readonly unusedTopics: number;
}

/** The systems outside Kafka that connectors and jobs read or write. */
export type SystemKind = "database" | "file" | "search" | "table" | "system";

export interface TableSubject {
  readonly kind: "table";
  readonly name: string;
}

export interface PipelineNode extends Omit<UserName, "about"> {
  readonly about: Subject | TableSubject | null;
  readonly id: string;
  readonly kind: Exclude<UserKind, "service"> | SystemKind | "topic";
  /** Why it does no work although nothing is wrong, such as `paused`. */
  readonly idle: string | null;
  /** Records a second: written to a topic, or passed through anything else. */
  readonly rate: number | null;
  readonly lag: Lag | null;
  /** Up to when the output of a connector, job or query is complete. */
  readonly freshness?: Freshness;
  readonly fault: Fault | null;
}

/** What the page shows of core's `Freshness`, whose module needs Node's types. */
export interface Freshness {
  readonly state: string;
  readonly isCurrent: boolean;
  readonly completeUpToMs: number | null;
  readonly heldBackBy?: { readonly reason: string };
  readonly guarantee?: "exactly-once" | "at-least-once";
}

/** How far a reader is behind. A CDC connector knows the bytes of the database's log, or the time, but no records. */
export interface Lag {
  readonly records: number | null;
  readonly ms: number | null;
  readonly bytes: number | null;
}

export interface PipelineEdge {
  readonly from: string;
  readonly to: string;
  /** Whether records pass now. */
  readonly isFlowing: boolean;
  readonly isDeadLetters: boolean;
}
