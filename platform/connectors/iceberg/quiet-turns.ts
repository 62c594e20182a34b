// Chooses the tables that a commit looks at, so that frequent commits do not load hundreds of quiet tables each.
import { mebibyte } from "@blumfeld/core/base";
import { minuteMs } from "@blumfeld/core/java";
import type { TargetTable } from "./target-table.ts";

const quietTablesInCommit = 8;

/** A table without new rows is loaded only to find a rollback or damage, and for its maintenance. So they take turns. */
export class QuietTurns {
  readonly #lookedMs = new WeakMap<TargetTable, number>();

  /** The tables that have work, the quiet ones that have waited longest, and all that have waited for a minute. */
  due(targets: readonly TargetTable[], nowMs: number): TargetTable[] {
    const waitedMs = (target: TargetTable): number => nowMs - (this.#lookedMs.get(target) ?? nowMs - minuteMs);
    const waiting = targets
      .filter(({ batch, sink }) => batch === null && !sink.isHalted)
      .sort((one, other) => waitedMs(other) - waitedMs(one))
      .slice(quietTablesInCommit);
    const skipped = new Set(waiting.filter((target) => waitedMs(target) < minuteMs));
    return targets.filter((target) => !skipped.has(target));
  }

  /** A table's first commit may rebuild its key index, which reads many files ahead. So few of those run at once. */
  readonly bounds = { bytesOf: (target: TargetTable): number => (this.#lookedMs.has(target) ? 0 : 8 * mebibyte) };

  onLooked(targets: readonly TargetTable[], nowMs: number): void {
    for (const target of targets) this.#lookedMs.set(target, nowMs);
  }
}
