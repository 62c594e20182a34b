// What handlers need from the cluster besides the metadata image: settings, the quorum, producer ids. Handlers need not know whether the cluster has one node
// or many.
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import type { ApiKey, RequestOf } from "@blumfeld/core/protocol";
import type { LeaderAndEpoch, MetadataDamage, QuorumDescription } from "@blumfeld/core/quorum";
import type { HandlerResult, RequestContext } from "../base/request-context.ts";

export type TransactionalInit = (
  request: RequestOf<typeof ApiKey.InitProducerId>,
  context: RequestContext<typeof ApiKey.InitProducerId>,
) => HandlerResult<typeof ApiKey.InitProducerId>;

export interface ClusterAccess {
  /** The node's settings, overridden by the cluster's dynamic ones. */
  readonly settings: BrokerSettings;
  readonly leader: LeaderAndEpoch;
  readonly kraftVersion: number;
  /** The broker epoch from this broker's registration; -1 before the registration. */
  readonly brokerEpoch: number;
  /**
   * True if no controller has accepted a heartbeat of this broker for a long time. The broker may be fenced by now, and other brokers may lead its partitions.
   */
  readonly mayBeReplaced: boolean;
  /** The state of the quorum. Null if this node does not lead the quorum: the quorum's leader must then be asked. */
  describeQuorum(nowMs: number): QuorumDescription | null;
  /** Checks this node's metadata folder now, and begins to repair it. */
  checkMetadata?(): Promise<void>;
  metadataDamage?(): MetadataDamage[];
  /** Adds a voter to the quorum (KIP-853). Null if this node does not lead the quorum. */
  addRaftVoter?(request: RequestOf<typeof ApiKey.AddRaftVoter>): HandlerResult<typeof ApiKey.AddRaftVoter> | null;
  removeRaftVoter?(
    request: RequestOf<typeof ApiKey.RemoveRaftVoter>,
  ): HandlerResult<typeof ApiKey.RemoveRaftVoter> | null;
  /** A new producer id. Rejects with RequestError if the controller does not give any. */
  nextProducerId(): bigint | Promise<bigint>;
  /** Handles InitProducerId requests that have a transactional id. The transaction coordinator sets this handler when it starts; null until then. */
  transactionalInit: TransactionalInit | null;
}
