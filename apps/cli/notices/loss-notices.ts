// The offsets of which no broker has a sound copy, as notices of their partitions.
import { errorMessage, groupBy } from "@blumfeld/core/base";
import {
  type BrokerRange,
  giveUpCommand,
  lossesOf,
  offsetsText,
  partitionOf,
  surveyDamage,
} from "@blumfeld/operations/damage/damage-survey";
import type { ShownNotice } from "@blumfeld/service/notices";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { clusterSecondsMax, type Holder, type NoticeFlags } from "./notice-services.ts";

export interface LossHolder extends Omit<Holder, "kind" | "hasFailed"> {
  readonly kind: "partition";
}

/** Resolves with null if the cluster has not responded. */
export async function lossHolders(
  io: CliIo,
  flags: NoticeFlags & { readonly of?: string },
): Promise<LossHolder[] | null> {
  const warn = (place: string, reason: string): void =>
    io.error(`lost offsets ${place} are unknown: ${plainText(reason)}\n`);
  try {
    const survey = await withAdmin(io, { ...flags, timeout: `${clusterSecondsMax}` }, surveyDamage);
    // The usual list has what this cluster can tell.
    for (const { brokerId, cause, reason } of survey.unchecked)
      if (cause === "failed" || cause === "denied" || flags.of !== undefined) warn(`on broker ${brokerId}`, reason);
    return [...groupBy(lossesOf(survey), partitionOf)].map(([name, ranges]) => ({
      kind: "partition",
      name,
      notices: ranges.map(noticeOf),
      dismiss: () =>
        Promise.reject(
          new CliFailure(
            `the notices of ${name} last as long as its readers stop at lost offsets`,
            `\`blum cluster scrub --give-up ${name}\` shows how to end that`,
          ),
        ),
    }));
  } catch (error) {
    if (flags.of !== undefined) throw error;
    warn("in the cluster", errorMessage(error));
    return null;
  }
}

function noticeOf(range: BrokerRange): ShownNotice {
  const { detail, endOffset, partition, sinceMs, startOffset, topic } = range;
  return {
    subject: `lost:${startOffset}`,
    kind: "missing",
    text: `Offsets ${offsetsText(range)} are lost, and readers stop there: ${detail}.\nTo continue without them: ${giveUpCommand(range)}`,
    sinceMs,
    isPassing: true,
    offsets: { topic, partition, ranges: [[startOffset, endOffset - 1]], hasMore: false },
  };
}
