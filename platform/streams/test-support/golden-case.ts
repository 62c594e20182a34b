// The format of a golden case of testing/golden/streams: a topology, the steps of a test, and what Kafka Streams did.
import type { Operation } from "./language/operations.ts";

/** A step of a golden case, which is a test case with the results of Kafka Streams. The step writes a record, advances the wall clock, or reads a store. */
export interface Step {
  readonly in?: string;
  readonly k?: unknown;
  readonly v?: unknown;
  readonly khex?: string | null;
  readonly vhex?: string | null;
  readonly ts?: number;
  readonly h?: Readonly<Record<string, string | null | readonly (string | null)[]>>;
  readonly wall?: number;
  readonly read?: string;
  readonly [field: string]: unknown;
}

export interface Written {
  readonly i: number;
  readonly topic: string;
  readonly [field: string]: unknown;
}

export interface Outcome {
  readonly describe?: string;
  readonly out?: readonly Written[];
  readonly reads?: readonly { readonly i: number; readonly rows: unknown }[];
  readonly stores?: Readonly<Record<string, unknown>>;
  readonly dropped?: number;
  readonly error?: { readonly at: string | number; readonly chain: readonly { readonly class: string }[] };
}

export interface GoldenCase {
  readonly name: string;
  readonly topology: readonly Operation[];
  readonly config?: Readonly<Record<string, string>>;
  /** Whether the records of internal topics are compared too. */
  readonly internal?: boolean;
  readonly steps: readonly Step[];
  readonly expect: Outcome;
}
