// One difference between the desired state and the cluster.
import type { Admin } from "@blumfeld/client";
import type { Leftover } from "./leftovers.ts";

export type Warn = (warning: string) => void;

/** Null for an item that was accepted. */
export type Refusal = Error | null;

/** Makes many changes of one kind with few requests. The results are in the order of the items. */
export interface Batch<Item> {
  /** About how many records the controller writes for the item. Default: 1. */
  recordsOf?(item: Item): number;
  /** Asks whether the cluster would accept the items. Changes nothing. */
  validate?(admin: Admin, items: readonly Item[]): Promise<readonly Refusal[]>;
  make(admin: Admin, items: readonly Item[], warn: Warn): Promise<readonly Refusal[]>;
}

export interface PlannedChange {
  readonly action: "create" | "change" | "delete";
  /** The type of what changes, such as "topic" or "acl". */
  readonly kind: string;
  readonly name: string;
  /** What changes, for example `retention.ms 604800000 → 86400000`. Empty if the name says everything. */
  readonly details: readonly string[];
  /** What prevents this change until the user edits the file or alters the cluster. Missing if the change can be made. */
  readonly obstacle?: string;
  /** Whether only an attempt can show that the user has the permission. */
  readonly mayBeDenied?: boolean;
  /** What the change endangers. */
  readonly warnings?: readonly string[];
  /** Whether the change is made only with `--yes`. */
  readonly needsYes?: boolean;
  /** What matches the file but has failed, each with its next step. */
  readonly failures?: readonly string[];
  /** Set for what matches its server. It is not shown as a change, but `make` still waits for an unfinished rebuild. */
  readonly isUnchanged?: boolean;
  /** Set for what the file does not declare. It is only named. */
  readonly leftover?: Leftover;
  /** Set by `inBatch`, for a change that can be made together with its neighbours. */
  readonly batched?: { readonly batch: Batch<unknown>; readonly item: unknown; readonly stage: number };
  /** Makes this change alone. */
  make(admin: Admin, warn?: Warn): Promise<void>;
}

export const asUnchanged = (leftover: Leftover): PlannedChange => ({
  action: "change",
  kind: leftover.kind,
  name: leftover.name,
  details: [],
  isUnchanged: true,
  leftover,
  make: () => Promise.resolve(),
});
