// The answer about damaged replicas and their repairs.
import {
  isUnreadable,
  offsetsText,
  partitionOf,
  rangesOf,
  surveyDamage,
} from "@blumfeld/operations/damage/damage-survey";
import { damageFindings } from "@blumfeld/operations/doctor/damage";
import type { DamagePage } from "../../contract/index.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

const rangesShownMax = 200;

export async function damagePage({ admin, parts }: ClusterView): Promise<DamagePage> {
  const survey = await surveyDamage(admin);
  const findings = await damageFindings(admin, survey, parts.clock.wallMs());
  const ranges = rangesOf(survey);
  return {
    findings: findings.map((finding) => ({ ...finding, about: null })),
    brokers: survey.brokers.map((broker) => ({
      id: broker.brokerId,
      lastPassMs: broker.lastPassMs,
      checkedShare: broker.isScrubbing ? broker.checkedBytes / Math.max(1, broker.totalBytes) : null,
      damagedCount: broker.ranges.filter(isUnreadable).length,
    })),
    unchecked: survey.unchecked.map(({ brokerId, reason }) => ({ id: brokerId, reason })),
    ranges: ranges.slice(0, rangesShownMax).map((range) => ({
      broker: range.brokerId,
      partition: partitionOf(range),
      offsets: offsetsText(range),
      state: range.state,
      sinceMs: range.sinceMs,
      detail: range.detail,
    })),
    rangeCount: ranges.length,
  };
}
