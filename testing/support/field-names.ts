// The fields that Kafka has renamed. They keep their names here, because users' programs write them in `Admin.request`.

/** This project's name for a field of Kafka's definitions. */
export function ownFieldName(message: string, version: number, field: string): string {
  if (message === "TxnOffsetCommitRequest" && field === "generationIdOrMemberEpoch") return "generationId";
  if (message === "StreamsGroupHeartbeatResponse" && field.startsWith("acceptableRecoveryLag"))
    return version === 0 ? "acceptableRecoveryLag" : "acceptableRecoveryLagLong";
  return field;
}
