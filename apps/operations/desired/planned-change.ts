// One difference between the desired state and the cluster.
import type { Admin } from "@blumfeld/client";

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
  /** Rejects if the cluster would refuse the change. Changes nothing. */
  validate?(admin: Admin): Promise<void>;
  make(admin: Admin): Promise<void>;
}
