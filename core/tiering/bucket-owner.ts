// Decides whether a broker belongs to the cluster that owns a bucket, or to a copy of it. A copy has the same ids and
// files, so only what copying does not carry along counts (docs/decisions/0066-a-bucket-has-one-owner.md).

/** What an owning broker keeps in the bucket about itself. */
export interface Claim {
  readonly nodeId: number;
  readonly incarnationId: string;
  /** The process whose claim this one has replaced; null if there was none. */
  readonly predecessorId: string | null;
  /** Grows with each renewal. The broker stores it in its log directories first, so a snapshot falls behind. */
  readonly serial: number;
  readonly address: string;
  /** The log directories as the file system identifies them. A copied directory has another identity. */
  readonly directories: readonly string[];
  /** Kafka's ids of the log directories. A copied directory has the same id, and a new disk has another. */
  readonly directoryIds: readonly string[];
  /** Where the broker runs, told in several ways. One of them must survive a restart. */
  readonly places: readonly string[];
  /** The incarnation ids of all registered brokers. They are drawn at each start, so no copy has one of them. */
  readonly members: readonly string[];
  /** Their node ids, by which a broker that may not list the bucket finds the other claims. */
  readonly memberNodeIds?: readonly number[];
}

export interface StoredClaim extends Claim {
  /** When the claim was last renewed, by the store's clock. */
  readonly modifiedMs: number;
}

/** What a broker keeps in its log directories about its last claim. A term lasts from one handover to the next. */
export interface Receipt {
  readonly term: string;
  readonly serial: number;
}

export interface Claimant extends Pick<Claim, "nodeId" | "incarnationId" | "directories" | "directoryIds" | "places"> {
  /** "copied": the directories have receipts, but not their own. */
  readonly receipt: Receipt | "copied" | null;
  readonly isOnlyBroker: boolean;
}

export const refusalReasons = {
  copied: "its log directories are a copy, or have lost the bucket to another cluster",
  outdated: "its log directories are older than those that have last used the bucket",
  moved: "it has another address and another machine than when it last used the bucket",
  outlived: "the cluster has used the bucket without it, and no owning broker has confirmed it",
  unconfirmed: "no owning broker has confirmed it",
  handedOver: "the bucket was handed over to another cluster",
  rival: "another process with its node id uses the bucket",
} as const;
export type Refusal = keyof typeof refusalReasons;

/** A broker whose claim is this much older than another has missed too much to speak for the cluster. */
export const claimLagMsMax = 300_000;

/** Why a broker that does not own the bucket yet may not claim it; null if it may. `claims` are those of `term`. */
export function refusalOf(claimant: Claimant, term: string, claims: readonly StoredClaim[]): Refusal | null {
  const { receipt } = claimant;
  if (claims.some(({ members }) => members.includes(claimant.incarnationId))) return null;
  if (receipt === "copied") return "copied";
  if (receipt !== null && receipt.term !== term) return "handedOver";
  if (claims.length === 0) return null;
  const own = claims.find(({ nodeId }) => nodeId === claimant.nodeId);
  if (own === undefined) return "unconfirmed";
  const isInPlace = overlap(own.places, claimant.places);
  // Nobody can confirm the only broker after its disk was replaced. It then knows no segment that it could delete.
  const hasNewDisk = receipt === null && !overlap(own.directoryIds, claimant.directoryIds);
  if (hasNewDisk) return claimant.isOnlyBroker && isInPlace ? null : "unconfirmed";
  if (!overlap(own.directories, claimant.directories)) return "copied";
  if (own.serial > (receipt?.serial ?? 0)) return "outdated";
  if (!isInPlace) return "moved";
  return claims.some(({ modifiedMs }) => modifiedMs > own.modifiedMs + claimLagMsMax) ? "outlived" : null;
}

/**
 * Whether a running owner must give way to the claim that it finds in the place of its own. It need not if that is a
 * late write of its predecessor, or if the writer took it for dead: only a clone of its disk can do that.
 */
export function yieldsTo(found: Claim, own: Claim): boolean {
  if (found.incarnationId === own.incarnationId) return false;
  return found.serial > own.serial && found.predecessorId !== own.incarnationId;
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.includes(one));
}
