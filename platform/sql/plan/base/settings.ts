// The settings of a session that change how a query is planned.
import { durationMs } from "../../duration.ts";
import { SqlError } from "../../errors.ts";
import { type AsyncLimits, readAsyncLimits } from "./call-limits.ts";

export interface PlanSettings {
  readonly isStreaming: boolean;
  readonly timeZone: string;
  /** `table.exec.state.ttl`: how long state is kept after its last change. 0: for ever. */
  readonly stateTtlMs: number;
  /** `table.exec.mini-batch`: aggregates work on batches of rows, which end after this time or number of rows. Null: they work on each row by itself. */
  readonly miniBatch: { readonly latencyMs: number; readonly rowsMax: number } | null;
  /**
   * `table.optimizer.agg-phase-strategy`: whether Flink may compute an aggregate in two phases, which can make its mini-batches larger. This package always
   * uses one phase. The setting only makes its mini-batches end after the same rows as Flink's.
   */
  readonly hasTwoPhases: boolean;
  /** `table.exec.source.cdc-events-duplicate`: whether a source that sends updates and deletes may send some of them twice. */
  readonly sourceRepeatsChanges: boolean;
  /** Whether the changes of a source that is known to repeat them are applied by key. False only if that setting is false. */
  readonly appliesChanges: boolean;
  readonly dropsNullInNotNull: boolean;
  readonly lengthEnforcer: "IGNORE" | "TRIM_PAD" | "ERROR";
  readonly nestedEnforcer: "IGNORE" | "ROWS" | "ROWS_AND_COLLECTIONS";
  readonly requiresOnConflict: boolean;
  /**
   * `table.optimizer.non-deterministic-update.strategy`: whether a query is refused if it computes values that differ each time, such as those of UUID(), for
   * rows that it may have to delete or update later.
   */
  readonly refusesRandomUpdates: boolean;
  readonly intervalCleanupMs: number;
  readonly asyncLimits: AsyncLimits;
  /**
   * `table.optimizer.multi-join.enabled`. In Flink, this setting allows one operator to compute several joins, which then send other kinds of changes. Here
   * each join always has an operator of its own, and the setting only decides which kinds of changes it sends.
   */
  readonly joinsSeveral: boolean;
}

function invalid(name: string, value: string, wanted: string): never {
  throw new SqlError("validate", `${name} is '${value}': it must be ${wanted}`);
}

/** Reads the settings of a session. Those that are missing have Flink's defaults. */
export function readPlanSettings(settings: ReadonlyMap<string, string>): PlanSettings {
  const duration = (name: string, otherwise: number): number => {
    const text = settings.get(name);
    return text === undefined
      ? otherwise
      : (durationMs(text) ?? invalid(name, text, "a time such as '10 min' or 'PT10S'"));
  };
  const flag = (name: string, otherwise: boolean): boolean => {
    const text = settings.get(name)?.toLowerCase();
    if (text === undefined) return otherwise;
    return text === "true" || (text !== "false" && invalid(name, text, "true or false"));
  };
  const choice = <const Choice extends string>(name: string, choices: readonly Choice[]): Choice => {
    const text = settings.get(name) ?? choices[0]!;
    const found = choices.find((each) => each === text.toUpperCase().replaceAll("-", "_"));
    return found ?? invalid(name, text, choices.join(", "));
  };
  const rowsMax = Number(settings.get("table.exec.mini-batch.size") ?? -1);
  const hasMiniBatch = flag("table.exec.mini-batch.enabled", false);
  if (hasMiniBatch && !(rowsMax > 0))
    invalid("table.exec.mini-batch.size", String(rowsMax), "above 0 if table.exec.mini-batch.enabled is true");
  return {
    isStreaming: choice("execution.runtime-mode", ["STREAMING", "BATCH", "AUTOMATIC"]) !== "BATCH",
    timeZone: settings.get("table.local-time-zone") ?? "UTC",
    stateTtlMs: duration("table.exec.state.ttl", 0),
    miniBatch: hasMiniBatch ? { latencyMs: duration("table.exec.mini-batch.allow-latency", 0), rowsMax } : null,
    hasTwoPhases: choice("table.optimizer.agg-phase-strategy", ["AUTO", "TWO_PHASE", "ONE_PHASE"]) !== "ONE_PHASE",
    sourceRepeatsChanges: flag("table.exec.source.cdc-events-duplicate", false),
    appliesChanges: flag("table.exec.source.cdc-events-duplicate", true),
    dropsNullInNotNull: choice("table.exec.sink.not-null-enforcer", ["ERROR", "DROP"]) === "DROP",
    lengthEnforcer: choice("table.exec.sink.type-length-enforcer", ["IGNORE", "TRIM_PAD", "ERROR"]),
    nestedEnforcer: choice("table.exec.sink.nested-constraint-enforcer", ["IGNORE", "ROWS", "ROWS_AND_COLLECTIONS"]),
    requiresOnConflict: flag("table.exec.sink.require-on-conflict", true),
    refusesRandomUpdates:
      choice("table.optimizer.non-deterministic-update.strategy", ["IGNORE", "TRY_RESOLVE"]) === "TRY_RESOLVE",
    joinsSeveral: flag("table.optimizer.multi-join.enabled", false),
    asyncLimits: readAsyncLimits(settings),
    intervalCleanupMs: duration("table.exec.interval-join.min-cleanup-interval", 0),
  };
}
