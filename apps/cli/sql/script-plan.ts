// The plan for a script of SQL or ksqlDB, in the form that `blum apply` shows and carries out.

export interface ScriptStep {
  readonly subject: string;
  /** Only the steps of ksqlDB have it. */
  readonly form?: "definition" | "insert";
  /** The QUERY_ID of ksqlDB's INSERT. */
  readonly queryName?: string | undefined;
  /** The jobs or queries that the step keeps or replaces. */
  readonly ids: readonly string[];
  /** The fields that the step's job or query will read, by their topics. Missing if the server does not say. */
  readonly fields?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly action: string;
  /** The action in words, with its reason. */
  readonly text: string;
  readonly isChange: boolean;
  /** Whether one more SQL job runs when the script has been applied. */
  readonly addsJob?: boolean;
  /** Set if an unchanged query or job is failing. */
  readonly failure?: string | undefined;
  readonly warnings: readonly string[];
}

export interface ScriptPlan {
  readonly steps: readonly ScriptStep[];
  readonly needsYes: boolean;
  /** Carries the plan out. Even a plan without changes waits for the rebuilds that an interrupted run has begun. */
  apply(): Promise<void>;
}

/** Both engines describe the same change with the same words. */
const actionTexts: Readonly<Record<string, string>> = {
  replace: "replace in place, for new records",
  recompute: "recompute from the retained input",
};

export const actionText = (action: string, reason?: string | null): string =>
  (actionTexts[action] ?? action) + (reason ? `, because ${reason}` : "");
