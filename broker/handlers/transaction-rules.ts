// Common parts of the transaction handlers: authorisation for transactional ids, and error codes for older clients.
import { ErrorCode } from "@blumfeld/core/protocol";
import { AclOperation, type RequestOrigin, ResourceType } from "../base/security-interfaces.ts";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { BrokerParts } from "../parts.ts";

export type TransactionHandlerParts = Pick<BrokerParts, "authorizer" | "metadata" | "partitions"> & {
  readonly coordinators: Coordinators;
};

/** For each API, the first version whose clients know PRODUCER_FENCED. */
export const fencedKnownFrom = { initProducerId: 4, addPartitions: 2, addOffsets: 2, endTxn: 2 } as const;

export function mayWriteTransactionalId(
  parts: Pick<BrokerParts, "authorizer">,
  origin: RequestOrigin,
  transactionalId: string,
): boolean {
  return parts.authorizer.authorize(origin, AclOperation.Write, ResourceType.TransactionalId, transactionalId);
}

/**
 * Returns INVALID_PRODUCER_EPOCH in place of PRODUCER_FENCED if the request's version is lower than `knownFrom`, because such clients do not know
 * PRODUCER_FENCED.
 */
export function fencedFor(errorCode: number, apiVersion: number, knownFrom: number): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && apiVersion < knownFrom
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode;
}
