// AllocateProducerIds: gives each broker blocks of a thousand producer ids, which the broker then assigns to producers one by one.
import { type AllocateProducerIdsResponseInit, ErrorCode } from "../../protocol/index.ts";
import { staleBrokerRefusal } from "./brokers.ts";
import { type DecideContext, type Decision, decisionOf } from "./decision.ts";

/** The number of producer ids in one block, as in Kafka. */
export const producerIdBlockCount = 1000;

const none = { producerIdStart: 0n, producerIdLen: 0 };

export function allocateProducerIds(
  context: DecideContext,
  brokerId: number,
  brokerEpoch: number,
): Decision<AllocateProducerIdsResponseInit> {
  const refused = staleBrokerRefusal(context, brokerId, brokerEpoch);
  if (refused !== null) return decisionOf({ throttleTimeMs: 0, ...none, errorCode: refused.errorCode });
  const first = Math.max(
    context.image.nextProducerId,
    context.settings.get("blumfeld.producer.id.min"),
    context.settings.get("blumfeld.transaction.producer.id.min"),
  );
  const next = first + producerIdBlockCount;
  if (!Number.isSafeInteger(next))
    return decisionOf({ throttleTimeMs: 0, ...none, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
  const answer = {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    producerIdStart: BigInt(first),
    producerIdLen: producerIdBlockCount,
  };
  const value = { brokerId, brokerEpoch: BigInt(brokerEpoch), nextProducerId: BigInt(next) };
  return decisionOf(answer, [{ type: "ProducerIdsRecord", version: 0, value }]);
}
