// Checks the standbys and backups that report to this cluster.

import type { Admin } from "@blumfeld/client";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { timeText } from "@blumfeld/standby/base";
import { type CopySummary, dismissCommand, readState, summariesOf } from "@blumfeld/standby/state";
import { durationText } from "../base/duration-text.ts";

const shownMax = 5;

export async function checkCopies(admin: Admin, nowMs = Date.now()): Promise<Finding[]> {
  return summariesOf(await readState(admin), nowMs).flatMap(findingsOf);
}

export function findingsOf(summary: CopySummary): Finding[] {
  const { isRunning, kind, lagSeconds, problems, status, title } = summary;
  const sorted = problems.toSorted((one, other) => Number(other.kind !== "doubtful") - Number(one.kind !== "doubtful"));
  const findings = sorted.slice(0, shownMax).map((one) => {
    const steps = [one.repair, one.sinceMs !== null && `\`${dismissCommand(summary, one)}\` dismisses the notice`];
    return (one.kind !== "doubtful" ? problem : warning)(
      kind,
      `${title}: ${one.text}`,
      steps.filter(Boolean).join("; ") || "it ends with its cause",
    );
  });
  const statusCommand = `\`blum ${kind === "standby" ? kind : "backup"} status\` shows more`;
  if (sorted.length > shownMax)
    findings.push(warning(kind, `${title} has ${sorted.length - shownMax} more notices`, statusCommand));
  if (status === null || !isRunning || status.topicCount === 0) return findings;
  if (lagSeconds === null || status.completeMs === null)
    return [...findings, warning(kind, `${title} has not finished its first copy`, statusCommand)];
  const text = `${title} is ${durationText(lagSeconds * 1000)} behind, and complete up to ${timeText(status.completeMs)}`;
  return findings.length > 0 ? findings : [ok(kind, text)];
}
