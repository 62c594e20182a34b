// GET api/damage: damaged replicas, recent repairs, and each broker's last check.
import type { Finding } from "./overview.ts";

export interface DamagePage {
  readonly findings: readonly Finding[];
  readonly brokers: readonly {
    readonly id: number;
    readonly lastPassMs: number | null;
    /** How far a requested check is, from 0 to 1; null if none runs. */
    readonly checkedShare: number | null;
    readonly damagedCount: number;
  }[];
  readonly unchecked: readonly { readonly id: number; readonly reason: string }[];
  /** The most urgent of all `rangeCount` ranges. */
  readonly ranges: readonly DamageRow[];
  readonly rangeCount: number;
}

export interface DamageRow {
  readonly broker: number;
  readonly partition: string;
  readonly offsets: string;
  readonly state: "repairing" | "waiting" | "lost" | "repaired" | "given-up";
  readonly sinceMs: number;
  readonly detail: string;
}
