// What Kafka's clients saw in a data directory just before its broker was stopped (testing/golden/protocol/data-dirs/*.expected.json).
import { readFileSync } from "node:fs";
import { goldenPath } from "../../golden/index.ts";

export interface ExpectedRecord {
  readonly offset: string;
  readonly timestamp: string;
  readonly timestampType: "CreateTime" | "LogAppendTime";
  readonly leaderEpoch: number;
  readonly key: string | null;
  readonly value: string | null | { readonly length: number; readonly sha256: string };
  readonly headers: readonly (readonly [string, string | null])[];
}

export interface ExpectedPartition {
  readonly partition: number;
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly logStartOffset: string;
  readonly highWatermark: string;
  readonly lastStableOffset: string;
  readonly maxTimestamp: string;
  readonly maxTimestampOffset: string;
  readonly latestOffsetLeaderEpoch: number;
  readonly producers: readonly {
    readonly producerId: string;
    readonly epoch: number;
    readonly lastSequence: number;
    readonly lastTimestamp: string;
    readonly coordinatorEpoch: number;
    readonly currentTransactionStartOffset: string;
  }[];
  /** The partition's records. Absent for internal topics. */
  readonly records?: readonly ExpectedRecord[];
  readonly readCommittedOffsets?: readonly string[];
}

export interface ExpectedTopic {
  readonly topicId: string;
  readonly internal: boolean;
  readonly dynamicConfigs: Readonly<Record<string, string>>;
  readonly partitions: readonly ExpectedPartition[];
}

export interface ExpectedGroup {
  readonly type: "Classic" | "Consumer" | "Share";
  readonly protocol: string;
  readonly state: string;
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly clientId: string;
    readonly memberEpoch: number;
    readonly assignment: readonly string[];
  }[];
  /** The protocol on which the members of a classic group have agreed. Absent for other groups. */
  readonly protocolData?: string;
  /** The assignor with which the broker divides a consumer group's partitions among the members. Absent for other groups. */
  readonly assignor?: string;
  readonly groupEpoch?: number;
  readonly targetAssignmentEpoch?: number;
  readonly offsets: Readonly<Record<string, { offset: string; metadata: string; leaderEpoch: number }>>;
  /** Whether all of the group's offsets could be fetched with requireStable. If so, no open transaction contains an offset of the group. */
  readonly stable: boolean;
  /** A share group's start offsets, by `TOPIC-PARTITION`. Absent for other groups. */
  readonly shareOffsets?: Readonly<Record<string, { startOffset: string; leaderEpoch: number; lag: string }>>;
}

export interface ExpectedTransaction {
  readonly state: string;
  readonly producerId: string;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the transaction began, in milliseconds since 1970; -1 if it has not begun. */
  readonly startTime: string;
  readonly partitions: readonly string[];
}

type Configs = Readonly<Record<string, Readonly<Record<string, string>>>>;

export interface Expected {
  readonly clusterId: string;
  readonly features: Readonly<Record<string, number>>;
  readonly topics: Readonly<Record<string, ExpectedTopic>>;
  readonly groups: Readonly<Record<string, ExpectedGroup>>;
  readonly transactions: Readonly<Record<string, ExpectedTransaction>>;
  readonly brokerConfigs: Configs;
  readonly groupConfigs: Configs;
  readonly clientMetricsConfigs: Configs;
  readonly quotas: readonly {
    readonly entity: Readonly<Record<string, string | null>>;
    readonly values: Readonly<Record<string, number>>;
  }[];
  readonly scramUsers: Readonly<Record<string, readonly string[]>>;
  /** The fields of each ACL, separated by tabs. */
  readonly acls: readonly string[];
  readonly delegationTokens: readonly {
    readonly tokenId: string;
    readonly owner: string;
    readonly requester: string;
    readonly renewers: readonly string[];
    readonly hmac: string;
    readonly issueTimestamp: string;
    readonly expiryTimestamp: string;
    readonly maxTimestamp: string;
  }[];
}

export function readExpected(archive: string): Expected {
  const text = readFileSync(goldenPath(`protocol/data-dirs/${archive}.expected.json`), "utf8");
  return (JSON.parse(text) as { clients: Expected }).clients;
}

/**
 * Returns the time at which the expected data were recorded, which is the latest timestamp of any producer. Whoever opens the directory must set the clock to
 * this time. Otherwise its transactions, producers and static members would have expired: Kafka's settings can keep them for at most 24.8 days.
 */
export function recordedMs({ topics }: Expected): number {
  const partitions = Object.values(topics).flatMap((topic) => topic.partitions);
  return Math.max(...partitions.flatMap(({ producers }) => producers.map((each) => Number(each.lastTimestamp))));
}
