// Asks all brokers what they know about damaged replicas, and says why some cannot tell.
import type { Admin, DamagedRange, DamageReport, DamageState } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { briefly } from "../diagnosis/sampling.ts";

export type DamageAdmin = Pick<Admin, "describeCluster" | "describeDamage" | "describeConfigs">;

export interface BrokerDamage extends DamageReport {
  readonly brokerId: number;
}

export interface UncheckedBroker {
  readonly brokerId: number;
  readonly cause: "stopped" | "unsupported" | "denied" | "failed";
  readonly reason: string;
}

export interface DamageSurvey {
  readonly brokers: readonly BrokerDamage[];
  readonly unchecked: readonly UncheckedBroker[];
}

export interface BrokerRange extends DamagedRange {
  readonly brokerId: number;
}

export type BrokerOutcome = BrokerDamage | UncheckedBroker;

export async function surveyDamage(admin: DamageAdmin): Promise<DamageSurvey> {
  const { nodes } = await admin.describeCluster({ includeFencedBrokers: true });
  const outcomes = nodes.map(async ({ isFenced, nodeId: brokerId }): Promise<BrokerOutcome> => {
    return isFenced ? { brokerId, cause: "stopped", reason: "it is not running" } : askBroker(admin, brokerId, briefly);
  });
  return surveyOf(await Promise.all(outcomes));
}

export async function askBroker(
  admin: DamageAdmin,
  brokerId: number,
  options: { readonly timeoutMs?: number } = {},
): Promise<BrokerOutcome> {
  try {
    const report = await admin.describeDamage(brokerId, options);
    if (report !== null) return { brokerId, ...report };
    const reason = "it has no scrubber, like Apache Kafka and Blumfeld 0.4; stop it and run `blum fsck DIRECTORY`";
    return { brokerId, cause: "unsupported", reason };
  } catch (error) {
    return failedBroker(brokerId, error);
  }
}

export function failedBroker(brokerId: number, error: unknown): UncheckedBroker {
  const isDenied = (error as { readonly code?: unknown }).code === "CLUSTER_AUTHORIZATION_FAILED";
  return { brokerId, cause: isDenied ? "denied" : "failed", reason: errorMessage(error) };
}

export function surveyOf(outcomes: readonly BrokerOutcome[]): DamageSurvey {
  const sorted = outcomes.toSorted((one, other) => one.brokerId - other.brokerId);
  return { brokers: sorted.filter((one) => "ranges" in one), unchecked: sorted.filter((one) => "cause" in one) };
}

const urgency: readonly DamageState[] = ["lost", "waiting", "repairing", "given-up", "repaired"];

/** The most urgent come first, and among those the latest. */
export function rangesOf({ brokers }: DamageSurvey): BrokerRange[] {
  return brokers
    .flatMap(({ brokerId, ranges }) => ranges.map((range) => ({ brokerId, ...range })))
    .sort((one, other) => urgency.indexOf(one.state) - urgency.indexOf(other.state) || other.sinceMs - one.sinceMs);
}

export const isUnreadable = ({ state }: DamagedRange): boolean => state !== "repaired" && state !== "given-up";

export const partitionOf = ({ partition, topic }: Pick<DamagedRange, "topic" | "partition">): string =>
  `${topic}-${partition}`;

export const unreadableOf = (survey: DamageSurvey, partition: string): BrokerRange[] =>
  rangesOf(survey).filter((range) => isUnreadable(range) && partitionOf(range) === partition);

/** Damage in a small file of the metadata folder has no offsets. */
export const offsetsText = ({ endOffset, startOffset }: DamagedRange): string =>
  endOffset > startOffset ? `${startOffset} to ${endOffset - 1}` : "-";

export const giveUpCommand = (range: DamagedRange): string =>
  `blum cluster scrub --give-up ${partitionOf(range)} --offsets ${range.startOffset}-${range.endOffset - 1}`;

/** Each replica of a partition reports the same loss. This lists it once. */
export function lossesOf(survey: DamageSurvey): BrokerRange[] {
  const lost = rangesOf(survey).filter(({ state }) => state === "lost");
  return [...new Map(lost.map((range) => [`${partitionOf(range)} ${offsetsText(range)}`, range])).values()];
}
