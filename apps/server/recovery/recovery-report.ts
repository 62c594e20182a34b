// What `blum cluster recover` is asked to do, and what it reports.
import type { BrokerSettings } from "@blumfeld/core/model/settings";

export interface RecoveryOptions {
  /**
   * "rebuild": this disk becomes the beginning of a new quorum. "join": the node gives up its metadata for that of the
   * running cluster, and brings its topics along. "adopt": it only brings its stray folders.
   */
  readonly mode: "rebuild" | "join" | "adopt";
  /** Without this, nothing is changed. */
  readonly isConfirmed?: boolean | undefined;
  /** For a rebuild from a node that is only a broker: the controller that gets the metadata. */
  readonly controller?: BrokerSettings | undefined;
  /** For a rebuild: the other brokers that still have their disks. */
  readonly survivors?: readonly number[] | undefined;
  /** For a rebuild: the nodes that will not be replaced. */
  readonly without?: readonly number[] | undefined;
  /** The only topics to adopt. */
  readonly topics?: readonly string[] | undefined;
}

export type PartitionOutcome =
  "leads" | "leads-behind" | "compared" | "lost" | "offered" | "adopted" | "copied" | "vacant" | "left";

export interface PartitionReport {
  readonly topic: string;
  readonly partition: number;
  readonly outcome: PartitionOutcome;
  /** Null if this node has no copy. */
  readonly folder: { readonly path: string; readonly endOffset: number; readonly sizeBytes: number } | null;
}

export interface RecoveryReport {
  readonly mode: RecoveryOptions["mode"];
  readonly clusterId: string;
  readonly nodeId: number;
  readonly quorum: "static" | "dynamic";
  /** `writtenMs` is null if no metadata can be read. */
  readonly metadata: { readonly endOffset: number; readonly epoch: number; readonly writtenMs: number | null };
  readonly partitions: readonly PartitionReport[];
  readonly losses: readonly string[];
  readonly nextSteps: readonly string[];
  /** The folders that have the replaced metadata. */
  readonly kept: readonly string[];
  readonly executed: boolean;
}
