// Finds out whether a client can write transactions, for work that is exactly once only where that is possible.
import { counted } from "@blumfeld/core/base";
import { transactionStateTopic } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";
import { type AdminCalls, type CallOptions, throwCode } from "./calls.ts";
import { describeTopics } from "./topics.ts";

/** A cluster creates the transactions' log when it is first asked for a coordinator. It gets this long for that. */
const creationMsMax = 5000;
/** Apache Kafka's default for `transaction.state.log.replication.factor`. */
const usualReplicaCount = 3;

export async function transactionObstacle(
  calls: AdminCalls,
  transactionalId: string,
  options: CallOptions,
): Promise<string | null> {
  const first = await refusalOf(calls, transactionalId, { ...options, timeoutMs: creationMsMax });
  if (first?.retriable !== true) return reasonOf(first, transactionalId);
  const brokerCount = (await calls.brokerIds(options)).length;
  const { error } = (await describeTopics(calls, [transactionStateTopic], options))[0]!;
  const mayLackLog = error !== null && brokerCount < usualReplicaCount;
  const isLogMissing = mayLackLog && error.code === "UNKNOWN_TOPIC_OR_PARTITION";
  // A user who may not see that log can tell a missing coordinator from a slow one only by waiting.
  const last = isLogMissing ? first : await refusalOf(calls, transactionalId, options);
  if (!mayLackLog || last?.code !== "COORDINATOR_NOT_AVAILABLE") return reasonOf(last, transactionalId);
  return `the cluster has no transaction coordinator, probably because transaction.state.log.replication.factor is above its ${counted(brokerCount, "broker")}`;
}

/** A coordinator checks the permission first, and then refuses this request's timeout before it looks at the id's state. */
async function refusalOf(calls: AdminCalls, transactionalId: string, options: CallOptions): Promise<KafkaError | null> {
  const body = { transactionalId, transactionTimeoutMs: -1 };
  try {
    await calls.coordinator("transaction", transactionalId, ApiKey.InitProducerId, body, options, ({ errorCode }) => {
      if (errorCode !== ErrorCode.INVALID_TRANSACTION_TIMEOUT)
        throwCode(errorCode, `transactional id ${transactionalId}`);
    });
    return null;
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  }
}

/** Throws a refusal that says nothing about transactions, such as that of an outage. */
function reasonOf(refusal: KafkaError | null, transactionalId: string): string | null {
  if (refusal === null) return null;
  if (refusal.code === "TRANSACTIONAL_ID_AUTHORIZATION_FAILED")
    return `its user lacks the permission Write on the transactional id ${transactionalId}`;
  if (refusal.code === "UNSUPPORTED_VERSION") return "the cluster has no transactions";
  throw refusal;
}
