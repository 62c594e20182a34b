// Lets all brokers check their replicas now, and follows them until the checks and the repairs have ended.
import type { Admin } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import {
  askBroker,
  type BrokerDamage,
  type BrokerOutcome,
  type DamageAdmin,
  type DamageSurvey,
  failedBroker,
  rangesOf,
  surveyDamage,
  surveyOf,
} from "./damage-survey.ts";

export interface ScrubProgress {
  readonly checkedBytes: number;
  readonly totalBytes: number;
  readonly repairingCount: number;
}

export interface ScrubPorts {
  readonly admin: DamageAdmin & Pick<Admin, "scrub">;
  readonly sleep: (delayMs: number) => Promise<void>;
  readonly onProgress: (progress: ScrubProgress) => void;
}

const pollMs = 250;
export const repairWaitMsMax = 60_000;

/** Without topics, it checks all of them and the metadata log. */
export async function scrubNow(
  { admin, onProgress, sleep }: ScrubPorts,
  topics: readonly string[],
): Promise<DamageSurvey> {
  const begin = ({ brokerId }: BrokerDamage): Promise<BrokerOutcome> =>
    admin.scrub(brokerId, topics.length > 0 ? { topics } : {}).then(
      () => askBroker(admin, brokerId),
      (error: unknown) => failedBroker(brokerId, error),
    );
  let survey = await advance(await surveyDamage(admin), begin);
  for (let repairWaitMs = 0; repairWaitMs < repairWaitMsMax;) {
    const { brokers } = survey;
    const repairingCount = rangesOf(survey).filter(({ state }) => state === "repairing").length;
    if (!brokers.some(({ isScrubbing }) => isScrubbing)) {
      if (repairingCount === 0) break;
      repairWaitMs += pollMs;
    }
    onProgress({
      checkedBytes: sum(brokers, ({ checkedBytes }) => checkedBytes),
      totalBytes: sum(brokers, ({ totalBytes }) => totalBytes),
      repairingCount,
    });
    await sleep(pollMs);
    survey = await advance(survey, (before) => askAgain(admin, before));
  }
  return survey;
}

async function advance(
  { brokers, unchecked }: DamageSurvey,
  step: (broker: BrokerDamage) => Promise<BrokerOutcome>,
): Promise<DamageSurvey> {
  return surveyOf([...unchecked, ...(await Promise.all(brokers.map(step)))]);
}

/** A restarted broker has forgotten the check, which must not pass for a finished one. */
async function askAgain(admin: DamageAdmin, before: BrokerDamage): Promise<BrokerOutcome> {
  const { brokerId, checkedBytes, totalBytes } = before;
  const now = await askBroker(admin, brokerId);
  const hasRestarted = checkedBytes < totalBytes && "ranges" in now && now.totalBytes === 0;
  return hasRestarted ? { brokerId, cause: "failed", reason: "it has restarted during the check" } : now;
}
