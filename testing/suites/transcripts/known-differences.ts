// Where Blumfeld's broker answers differently from the recorded Apache Kafka broker, and why. An entry that no longer differs fails the test, so that it gets
// removed.

export interface KnownDifference {
  readonly flow: string;
  /** Matches the differences that this entry explains. A difference is a text: `request path: recorded value became our value`. */
  readonly where: RegExp;
  readonly why: string;
}

export const knownDifferences: readonly KnownDifference[] = [
  {
    flow: "admin-groups",
    where: /DeleteGroups v3 .*errorMessage: null became /,
    why: "This broker also says in words why a group was not deleted.",
  },
  {
    flow: "transactions",
    where: /^(9 Produce .*(errorCode: 51 |Offset: "-1n")|10 Produce .*logAppendTimeMs)/,
    why: "The recorded broker was still ending the previous transaction, so the client sent a batch again; here that is a duplicate.",
  },
  {
    flow: "streams-group",
    where: /(Metadata .*topics\[\]|StreamsGroupHeartbeat .*status\[\]: .*Internal topics are missing)/,
    why: "The recorded broker had just started and took seconds to make the application's internal topics; here they are there at once.",
  },
  {
    flow: "share-group",
    where: /^17[4-7] ShareGroupHeartbeat .*(memberEpoch|assignment): /,
    why: "The recorded broker took four seconds to make the topic of the share state; here the partitions come with an earlier heartbeat.",
  },
  {
    flow: "share-group",
    where: /^4 ShareGroupDescribe .*assignmentEpoch: 6 became 8$/,
    why: "The recording is of Kafka 4.3. Since 4.4, an empty group's assignment epoch equals its group epoch.",
  },
  {
    flow: "admin-cluster",
    where: /DescribeLogDirs .*(totalBytes|usableBytes): .* became "-1n"$/,
    why: "The recorded broker stored its logs on a disk; this one keeps them in memory, where a log directory has no size.",
  },
];

/** APIs that Apache Kafka offers to clients and Blumfeld's broker does not serve yet. Their requests are not replayed. */
export const apisNotServed: Readonly<Record<string, readonly number[]>> = {};
