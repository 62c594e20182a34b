// What EndTxn does to a transaction. This depends on the client's transaction.version. Up to version 1 the epoch stays the same, and a repeated request is
// recognised only by the state. From version 2 on each end raises the epoch, so a repeat is recognised by the epoch, and a transaction without writes can be
// aborted.
import { ErrorCode } from "../../protocol/index.ts";
import {
  epochBumpVersion,
  isDecided,
  isEpochExhausted,
  noProducerId,
  ownerOf,
  producerEpochMax,
  producersOfEnd,
  type Transaction,
} from "./transaction.ts";

export interface EndInput {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  readonly clientVersion: number;
  /**
   * An unused producer id, for a producer whose epochs have run out. Null in the first attempt, when the caller does not know yet whether a new id is needed.
   */
  readonly freshProducerId: bigint | null;
}

export type EndTransition =
  | { readonly kind: "refused"; readonly errorCode: number }
  /** The transaction has already ended in the way that the request asks for. The answer is the same as the first time. */
  | { readonly kind: "repeat" }
  | { readonly kind: "needs-producer-id" }
  | { readonly kind: "prepared"; readonly transaction: Transaction };

const invalidState: EndTransition = { kind: "refused", errorCode: ErrorCode.INVALID_TXN_STATE };
const concurrent: EndTransition = { kind: "refused", errorCode: ErrorCode.CONCURRENT_TRANSACTIONS };
const fenced: EndTransition = { kind: "refused", errorCode: ErrorCode.PRODUCER_FENCED };
const unknownProducer: EndTransition = { kind: "refused", errorCode: ErrorCode.INVALID_PRODUCER_ID_MAPPING };
const repeat: EndTransition = { kind: "repeat" };

export function endTransition(before: Transaction, ask: EndInput, nowMs: number): EndTransition {
  return ask.clientVersion >= epochBumpVersion ? endWithBump(before, ask, nowMs) : endInEpoch(before, ask, nowMs);
}

function endInEpoch(before: Transaction, ask: EndInput, nowMs: number): EndTransition {
  const owner = ownerOf(before);
  if (owner.producerId !== ask.producerId) return unknownProducer;
  if (owner.producerEpoch !== ask.producerEpoch) return fenced;
  if (isDecided(before)) return concurrent;
  switch (before.state) {
    case "Ongoing":
      return prepared(before, ask, nowMs, 0, noProducerId);
    case "CompleteCommit":
      return ask.isCommit ? repeat : invalidState;
    case "CompleteAbort":
      return ask.isCommit ? invalidState : repeat;
    default:
      return invalidState;
  }
}

function endWithBump(before: Transaction, ask: EndInput, nowMs: number): EndTransition {
  // While the markers of the last transaction are being written, the client must try again later. Check this before the producer id and epoch: the client may
  // already use a new producer id from the last response, and the checks below would refuse that id until all markers are written.
  if (isDecided(before)) return concurrent;
  const owner = ownerOf(before);
  // True if the request repeats an earlier EndTxn. The earlier one gave the producer a new producer id, because the epochs of the old id had run out.
  const isRepeatOfRotation =
    before.previousProducerId === ask.producerId &&
    before.previousProducerId !== before.producerId &&
    ask.producerEpoch === producerEpochMax - 1 &&
    before.producerEpoch === 0;
  if (owner.producerId !== ask.producerId && !isRepeatOfRotation) return unknownProducer;
  // True if the producer is fenced and cannot continue with its producer id. This happens when the coordinator aborts the transaction of a producer that has
  // the second highest epoch. The abort raises the epoch to the highest one, which is only for fencing: no producer gets it.
  const isFencedForGood = owner.producerEpoch === producerEpochMax && before.nextProducerId === noProducerId;
  // An end by a client of transactions v1 leaves the epoch as it is. If the request's epoch is one lower nevertheless,
  // it comes from a producer that this client has replaced, which must not be told the new producer's epoch.
  const hasEndRaisedEpoch = before.clientVersion >= epochBumpVersion;
  const isEpochBeforeEnd = hasEndRaisedEpoch && owner.producerEpoch === ask.producerEpoch + 1;
  const isRepeat = isRepeatOfRotation || (isEpochBeforeEnd && !isFencedForGood);
  const isCurrent = owner.producerEpoch === ask.producerEpoch;
  switch (before.state) {
    case "Ongoing":
      return isCurrent ? bumped(before, ask, nowMs, false) : fenced;
    case "Empty":
      if (!isCurrent) return fenced;
      return ask.isCommit ? invalidState : bumped(before, ask, nowMs, true);
    case "CompleteCommit":
    case "CompleteAbort": {
      if (!isRepeat && !isCurrent) return fenced;
      const isSameEnd = ask.isCommit === (before.state === "CompleteCommit");
      if (isRepeat) return isSameEnd ? repeat : invalidState;
      return ask.isCommit ? invalidState : bumped(before, ask, nowMs, true);
    }
    default:
      return invalidState;
  }
}

function bumped(before: Transaction, ask: EndInput, nowMs: number, isEmpty: boolean): EndTransition {
  let freshProducerId = noProducerId;
  if (isEpochExhausted(ownerOf(before).producerEpoch)) {
    if (ask.freshProducerId === null) return { kind: "needs-producer-id" };
    freshProducerId = ask.freshProducerId;
  }
  // If the transaction had no writes (`isEmpty`), it begins and ends at the same time.
  return prepared(isEmpty ? { ...before, startMs: nowMs } : before, ask, nowMs, 1, freshProducerId);
}

function prepared(
  before: Transaction,
  ask: EndInput,
  nowMs: number,
  raise: number,
  freshProducerId: bigint,
): EndTransition {
  return {
    kind: "prepared",
    transaction: {
      ...before,
      ...producersOfEnd(before, raise, freshProducerId),
      previousProducerId: before.producerId,
      lastProducerEpoch: raise > 0 ? before.producerEpoch : before.lastProducerEpoch,
      state: ask.isCommit ? "PrepareCommit" : "PrepareAbort",
      updateMs: nowMs,
      clientVersion: ask.clientVersion,
    },
  };
}
