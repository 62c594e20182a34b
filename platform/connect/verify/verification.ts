// What the REST API says about copies and their comparisons.

/** A table of a source connector, and its copy that a sink writes. */
export interface CopyFacts {
  readonly source: string;
  readonly table: string;
  readonly topic: string;
  readonly sink: string;
  readonly copy: string;
}

export interface CopyList {
  readonly copies: readonly CopyFacts[];
  /** The copies without rows whose tables the source no longer has. Missing if there are none. */
  readonly emptied?: readonly CopyFacts[];
  /** The sink's topics that cannot be compared. */
  readonly refused: readonly { readonly topic: string; readonly reason: string }[];
}

export interface VerificationRequest {
  readonly table: string;
  readonly copy: string;
  /** Columns that are left out on purpose. */
  readonly ignore: readonly string[];
  /** How long to wait for rows that may be in flight. */
  readonly waitMs: number;
}

export interface RowDifference {
  /** `missing`: only the source has the row. `extra`: only the copy has it. `duplicate`: its key occurs twice. */
  readonly kind: "missing" | "extra" | "changed" | "duplicate";
  readonly key: Readonly<Record<string, string | null>>;
  /** Of a changed row: the columns that differ. Long values are cut. */
  readonly columns: readonly { readonly name: string; readonly source: string | null; readonly copy: string | null }[];
}

export interface VerificationProgress {
  readonly step: "source" | "copy" | "locating" | "waiting";
  /** The rows that this step has read. While it waits: the rows that may be in flight. */
  readonly rows: number;
  readonly rowsEstimate: number | null;
  readonly waitingFor: string | null;
}

export interface ComparedRows {
  readonly sourceRows: number;
  readonly copyRows: number;
  readonly differenceCount: number;
  /** The first of them. */
  readonly differences: readonly RowDifference[];
  /** Rows that differ, but may be in flight. */
  readonly unsettled: { readonly count: number; readonly reason: string } | null;
  /** Ranges of keys with different checksums whose rows were not looked at, because the verdict was clear. */
  readonly rangesLeft: number;
}

export interface VerificationResult extends ComparedRows {
  /** `incomplete`: no row is known to differ, but some rows or columns could not be compared. */
  readonly verdict: "equal" | "different" | "incomplete";
  readonly columns: readonly string[];
  readonly skipped: readonly { readonly column: string; readonly reason: string }[];
  readonly ignored: readonly string[];
  readonly repair: string | null;
}

export interface Verification extends CopyFacts {
  readonly id: string;
  readonly state: "running" | "done" | "failed";
  readonly progress: VerificationProgress;
  readonly result: VerificationResult | null;
  readonly error: string | null;
}
