// Everything that a broker node consists of: its access to clock, disk and network, and its parts. Request handlers and coordinators take what they need from
// this object.

import type { Clock, Disk, Logger, Meter, Network, Random, Timers, Uuid } from "@blumfeld/core/base";
import type { LogManager } from "@blumfeld/core/log";
import type { BrokerLoggers } from "@blumfeld/host/logging";
import type { ReadPace, TimerWheel } from "@blumfeld/host/process";
import type { CoreLimit } from "./base/core-limit.ts";
import type {
  ControllerChannel,
  MetadataSource,
  QuotaHook,
  SchemaValidator,
  TransactionVerifier,
} from "./base/interfaces.ts";
import type { Authorizer, KeyFiles } from "./base/security-interfaces.ts";
import type { BrokerConfig } from "./broker-config.ts";
import type { DelayedDelivery } from "./delivery/index.ts";
import type { FetchSessionCache } from "./fetch/fetch-session.ts";
import type { ResponseBuffers } from "./fetch/response-buffers.ts";
import type { Healing } from "./healing/healing.ts";
import type { PublishedPorts } from "./listener/published-ports.ts";
import type { ClusterAccess } from "./metadata/cluster-access.ts";
import type { BucketOwnership } from "./ownership/bucket-ownership.ts";
import type { PartitionManager } from "./partition/partition-manager.ts";
import type { Peers } from "./peers/peers.ts";
import type { UnreachablePeers } from "./peers/unreachable-peers.ts";
import type { CleanedOffsets } from "./replication/cleaned-offsets.ts";
import type { Replication } from "./replication/replication.ts";
import type { TieredStorage } from "./tiering/tiered-storage.ts";

export interface BrokerParts {
  readonly config: BrokerConfig;
  readonly clusterId: string;
  /** Identifies this run of the process: a new id at each start. */
  readonly incarnationId: Uuid;
  readonly metadata: MetadataSource;
  readonly cluster: ClusterAccess;
  readonly logManager: LogManager;
  readonly partitions: PartitionManager;
  readonly controllerChannel: ControllerChannel;
  readonly authorizer: Authorizer;
  readonly quotas: QuotaHook;
  readonly transactionVerifier: TransactionVerifier | null;
  /** Checks produced records against their schemas. Null for a broker that cannot do this: it refuses the records of topics that demand the check. */
  readonly schemaValidator: SchemaValidator | null;
  /** Connections to other nodes. Null for a broker without peers. */
  readonly peers: Peers | null;
  readonly replication: Replication | null;
  /** How far other replicas are compacted. Null for a broker without peers. */
  readonly cleanedOffsets: CleanedOffsets | null;
  /** Copies segments to remote storage and reads them. Null without tiered storage. */
  readonly tieredStorage: TieredStorage | null;
  /** Whether this broker may change the bucket. Null without remote storage. */
  readonly ownership: BucketOwnership | null;
  readonly healing: Healing;
  readonly delayedDelivery: DelayedDelivery;
  readonly fetchSessions: FetchSessionCache;
  readonly responseBuffers: ResponseBuffers;
  readonly readPace: ReadPace;
  /** The timer wheel with the deadlines of waiting requests. */
  readonly requestWheel: TimerWheel;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly network: Network;
  readonly disk: Disk;
  readonly logger: Logger;
  /** The loggers whose levels clients can read and change. Without them, requests to change a level succeed but have no effect. */
  readonly loggers?: BrokerLoggers | undefined;
  readonly keyFiles?: KeyFiles | undefined;
  readonly coreLimit?: (() => CoreLimit | null) | undefined;
  readonly publishedPorts?: PublishedPorts | undefined;
  readonly unreachablePeers?: UnreachablePeers | undefined;
  readonly meter: Meter;
}
