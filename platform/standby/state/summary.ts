// The state of all standbys and backups that report to a cluster, as the commands, the doctor and the console show it.
//
// A *problem* is a warning that disappears when its cause does. A *notice* is a stored warning about a loss, which
// stays until it is dismissed. The `owner` of both is the id of a standby's source cluster, or a backup's folder or
// bucket.
import { restoreOwner } from "@blumfeld/service/notices";
import { type Problem, timeText } from "../base/failure.ts";
import { type CopyStatus, isRunning } from "./records.ts";
import type { StoredState } from "./stored-state.ts";

export interface ShownProblem extends Problem {
  /** Null if it ends with its cause, and so cannot be dismissed. */
  readonly sinceMs: number | null;
}

export interface CopySummary {
  readonly kind: "standby" | "backup" | "restore";
  /** The id of the source cluster, or the place of the backup. */
  readonly owner: string;
  /** Such as "the standby of kafka1:9092". */
  readonly title: string;
  readonly isRunning: boolean;
  /** Null for a restore, which only leaves notices. */
  readonly status: CopyStatus | null;
  /** How many seconds of the source's writes the copy may lack. Null until the first copy is complete. */
  readonly lagSeconds: number | null;
  readonly problems: readonly ShownProblem[];
}

export { restoreOwner };

/** Returns a summary for each standby and each backup, and one for restores if they have left notices. */
export function summariesOf(state: StoredState, nowMs: number): CopySummary[] {
  const summaryOf = (kind: "standby" | "backup", owner: string, title: string, status: CopyStatus): CopySummary => {
    const runs = isRunning(status, nowMs);
    const notRunning: Problem = {
      subject: "not-running",
      kind: "doubtful",
      text: `Nothing has been copied since ${timeText(status.updatedMs)}, because ${status.isStopped ? "no process is running" : "its process has ended, hangs, or cannot reach this cluster"}.`,
      repair: `run \`blum ${kind} start\` again, or \`blum ${kind} forget\` if it has ended for good`,
    };
    // A standby whose topics were all promoted has nothing left to copy, so its end is no problem.
    const ifNotRunning = status.topicCount === 0 ? [] : [notRunning, ...status.problems];
    const late = lateProblems(status, nowMs);
    const current = runs ? [...status.problems, ...late] : ifNotRunning;
    // While the copy keeps up, the lag is measured at its last report, so that the time since then does not count.
    const asOfMs = runs && late.length === 0 ? status.updatedMs : nowMs;
    const lagSeconds = status.completeMs === null ? null : Math.max(0, asOfMs - status.completeMs) / 1000;
    const problems = [...current.map((problem) => ({ ...problem, sinceMs: null })), ...state.noticesOf(owner)];
    return { kind, owner, title, isRunning: runs, status, lagSeconds, problems };
  };
  const { backup, standby } = state.tables;
  const summaries = [
    ...[...standby].map(([id, status]) => summaryOf("standby", id, `the standby of ${status.sourceAddress}`, status)),
    ...[...backup].map(([place, status]) => summaryOf("backup", place, `the backup in ${place}`, status)),
  ];
  const problems = state.noticesOf(restoreOwner);
  if (problems.length === 0) return summaries;
  const title = "a restore";
  return [
    ...summaries,
    { kind: "restore", owner: restoreOwner, title, isRunning: false, status: null, lagSeconds: null, problems },
  ];
}

/**
 * A copy that is further behind than this needs attention. The minute includes the time between two reports. A checkpoint
 * has the time of its beginning, so its duration counts too, but only as far as it fits the schedule.
 */
export const lagSecondsMax = ({ checkpointDurationMs = 0, intervalMs }: CopyStatus): number =>
  60 + intervalMs / 1000 + Math.floor(Math.min(checkpointDurationMs, intervalMs) / 1000);

/** A process that hangs may still report, and a dead one counts as running until it has missed several reports. */
function lateProblems(status: CopyStatus, nowMs: number): Problem[] {
  const { completeMs, topicCount } = status;
  const limit = lagSecondsMax(status);
  if (completeMs === null || topicCount === 0 || Math.abs(nowMs - completeMs) <= limit * 1000) return [];
  const text =
    completeMs < nowMs
      ? `The copy is complete only up to ${timeText(completeMs)}, which is more than ${limit} s behind.`
      : `The copy's last report has the future time ${timeText(completeMs)}, so it proves nothing.`;
  return [
    {
      subject: "behind",
      kind: "doubtful",
      text,
      repair: "check the log and the clock of its process, and restart it if it hangs",
    },
  ];
}

export const dismissCommand = ({ kind }: CopySummary, { subject }: Problem): string =>
  `blum ${kind === "standby" ? kind : "backup"} dismiss ${subject}`;
