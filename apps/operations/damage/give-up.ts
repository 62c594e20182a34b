// Chooses the ranges that an operator wants to give up, and refuses those that may still be repaired.
import { clusterMetadataTopic } from "@blumfeld/core/model";
import { OperationFailure } from "../base/failure.ts";
import { type BrokerRange, type DamageSurvey, offsetsText, unreadableOf } from "./damage-survey.ts";

export interface GiveUpRequest {
  /** Such as `orders-0`. */
  readonly partition: string;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly isForced: boolean;
}

export function unreadableIn(
  survey: DamageSurvey,
  { endOffset, partition, startOffset }: GiveUpRequest,
): BrokerRange[] {
  return unreadableOf(survey, partition).filter(
    (range) => range.startOffset < endOffset && range.endOffset > startOffset,
  );
}

export function planGiveUp(survey: DamageSurvey, request: GiveUpRequest): BrokerRange[] {
  if (request.partition === `${clusterMetadataTopic}-0`)
    throw new OperationFailure(
      "metadata cannot be given up",
      "start the other controllers, or see `blum cluster recover --help`",
    );
  const ranges = unreadableIn(survey, request);
  const unasked = survey.unchecked.find(({ cause }) => cause === "denied" || cause === "failed");
  if (ranges.length === 0 && unasked !== undefined)
    throw new OperationFailure(
      `broker ${unasked.brokerId} could not be asked for its damage: ${unasked.reason}`,
      unasked.cause === "denied" ? "ask an administrator, who has Alter on the cluster" : "try again",
    );
  if (ranges.length === 0)
    throw new OperationFailure(
      `no broker reports such damage in ${request.partition}`,
      "`blum cluster scrub --status` lists the damage",
    );
  for (const range of ranges) {
    const { brokerId, detail, endOffset, startOffset, state } = range;
    const what = `offsets ${offsetsText(range)} on broker ${brokerId}`;
    if (startOffset < request.startOffset || endOffset > request.endOffset)
      throw new OperationFailure(`the damage covers ${what}`, "name all of them in --offsets");
    if (state === "repairing") throw new OperationFailure(`${what} are being repaired`, "wait for the outcome");
    if (state === "waiting" && !request.isForced)
      throw new OperationFailure(
        `${what} may still be repaired: ${detail}`,
        "remove that obstacle, or add --force if the copy is gone for good",
      );
  }
  return ranges;
}
