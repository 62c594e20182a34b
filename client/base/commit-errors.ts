// What a coordinator's refusal of a member's commit or heartbeat means.
import { ErrorCode } from "@blumfeld/core/protocol";

/**
 * A group without offsets is deleted soon after its last member was removed. To that member, this means no more than
 * its own removal: it has to join again, and must not end as for a wrong group name.
 */
export function commitErrorCode(errorCode: number, generation: number): number {
  return errorCode === ErrorCode.GROUP_ID_NOT_FOUND && generation >= 0 ? ErrorCode.UNKNOWN_MEMBER_ID : errorCode;
}

/** The same for a heartbeat. A member that joins has the epoch 0, and gets the error if the group is of another type. */
export function heartbeatErrorCode(errorCode: number, memberEpoch: number): number {
  return memberEpoch > 0 ? commitErrorCode(errorCode, memberEpoch) : errorCode;
}
