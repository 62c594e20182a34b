// Keeps two histories with one cluster id apart. Each request of the quorum carries its sender's lineage. A node
// refuses one that contradicts its own before it adopts anything of it. The refused node stops only when its own
// history cannot go on, so a single node with a wrong disk does not stop a sound majority.
import { MalformedMessage } from "../../base/index.ts";
import { ApiKey, ErrorCode } from "../../protocol/index.ts";
import { DeliberateStop } from "../base/deliberate-stop.ts";
import { Lineage } from "../base/lineage.ts";
import { majorityOf } from "../base/voter-set.ts";
import type { QuorumCore } from "../quorum-core.ts";

/** A node that finds only a leader of another history stops after this many fetch timeouts. */
const patienceTimeoutCount = 15;
/** A leader knows all epochs of its followers, so the latest ones are enough while fetches succeed. */
const briefEpochCount = 2;
const keysWithLineage: readonly ApiKey[] = [
  ApiKey.Fetch,
  ApiKey.FetchSnapshot,
  ApiKey.Vote,
  ApiKey.BeginQuorumEpoch,
  ApiKey.EndQuorumEpoch,
];

/** Ends a node whose metadata contradicts that of the quorum. */
export class OtherHistory extends DeliberateStop {
  override name = "OtherHistory";
  constructor(path: string, reason: string) {
    super(
      `the committed metadata in ${path} contradicts that of the controllers: ${reason}. This node keeps its data ` +
        "and stops. With `blum cluster recover --config FILE --join`, it joins the controllers' cluster and brings " +
        "its topics along. Without --join, the command continues the cluster from this disk instead",
    );
  }
}

export interface HistoryVerdict {
  readonly otherHistory?: string | null;
  readonly leadsOtherHistory?: boolean;
}

export interface HistoryRefusal extends HistoryVerdict {
  readonly errorCode: ErrorCode;
}

export interface RequestWithLineage {
  readonly clusterId: string | null;
  readonly lineage: Buffer | null;
}

/** Apache Kafka, earlier releases and empty nodes send none, which contradicts nothing. */
export function lineageOf({ lineage }: RequestWithLineage): Lineage {
  return lineage ? Lineage.decode(lineage) : new Lineage();
}

export class HistoryGuard {
  private readonly core: QuorumCore;
  /** The nodes that have refused this one since it has last heard from a leader. */
  private readonly strangers = new Set<number>();
  private strangeLeaderSinceMs: number | null = null;
  private lastReason: string | null = null;
  private isFounded: boolean;
  private hasDeclined = false;

  constructor(core: QuorumCore) {
    this.core = core;
    this.isFounded = core.options.hasPartitions === true;
  }

  withLineage<Request>(key: ApiKey, request: Request): Request {
    const { fetcher, lineage } = this.core;
    const isFetch = key === ApiKey.Fetch;
    const hasNews = isFetch ? lineage.spans.length > 0 : lineage.committedEnd > 0;
    if (!hasNews || !keysWithLineage.includes(key)) return request;
    return { ...request, lineage: isFetch && !fetcher.hasFailed ? lineage.encode(briefEpochCount) : lineage.encode() };
  }

  /** Null if the request may be answered. `senderEpoch` is given for fetches. */
  refusalOf(request: RequestWithLineage, senderEpoch = -1): HistoryRefusal | null {
    const { clusterId, epoch, isLeader, lineage } = this.core;
    // A request of another cluster gets its usual error.
    if (clusterId !== null && request.clusterId !== clusterId) return null;
    let theirs: Lineage;
    try {
      theirs = lineageOf(request).committed;
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      return { errorCode: ErrorCode.INVALID_REQUEST };
    }
    if (theirs.committedEnd > 0) this.onFounded();
    // A leader has all that was committed up to its epoch, so even its uncommitted records must agree with that.
    const reason = theirs.contradiction(isLeader && senderEpoch === epoch ? lineage : lineage.committed);
    if (reason === null) return null;
    this.report(reason);
    return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, otherHistory: reason, leadsOtherHistory: isLeader };
  }

  /** Whether the response is from another history, and must be ignored. Throws OtherHistory if this node must stop. */
  isRefused(nodeId: number, { leadsOtherHistory, otherHistory }: HistoryVerdict): boolean {
    if (!otherHistory) {
      this.strangers.delete(nodeId);
      return false;
    }
    const { isLeader, log, voters } = this.core;
    this.report(otherHistory);
    if (isLeader) return true;
    this.strangers.add(nodeId);
    const friendCount = voters.filter(({ id }) => !this.strangers.has(id)).length;
    const isOutvoted = voters.length > 0 && friendCount < majorityOf(voters.length);
    if (isOutvoted || (leadsOtherHistory === true && this.hasWaited())) throw new OtherHistory(log.path, otherHistory);
    return true;
  }

  /** Call this when this node leads, or a leader has answered its fetch. */
  onLeader(): void {
    this.strangers.clear();
    this.strangeLeaderSinceMs = null;
  }

  /** Call this when another node shows that it knows of committed records. */
  onFounded(): void {
    this.isFounded = true;
  }

  /** Whether this node may help to elect one with an empty log. */
  mayFound(): boolean {
    const { options, settings } = this.core;
    if (!this.isFounded || settings.emptyVoterWaitMs === 0) return true;
    if (!this.hasDeclined)
      options.logger.warn(
        {},
        "this controller has no metadata, but its partitions or another node show that the cluster exists, so it " +
          "founds no new one; start a controller that has its disk, or run `blum cluster recover` on a node that has",
      );
    this.hasDeclined = true;
    return false;
  }

  private hasWaited(): boolean {
    const { options, settings } = this.core;
    const nowMs = options.clock.monotonicMs();
    this.strangeLeaderSinceMs ??= nowMs;
    return nowMs - this.strangeLeaderSinceMs >= patienceTimeoutCount * settings.fetchTimeoutMs;
  }

  private report(reason: string): void {
    // The offsets in a reason grow with the logs.
    const kind = reason.replace(/\d+/g, "");
    if (kind === this.lastReason) return;
    this.lastReason = kind;
    this.core.options.logger.error(
      { reason },
      "another node has this cluster's id, but another history of its metadata",
    );
  }
}
