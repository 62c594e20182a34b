// One broker's dealings with the owner objects of a bucket: it asks to be let in, renews its claim, or takes the bucket
// over. `bucket-ownership.ts` decides when, and runs one of them at a time.
import { type Clock, type Random, randomUuid } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { type Claim, type Refusal, RemoteStorageError, refusalOf, yieldsTo } from "@blumfeld/core/tiering";
import type { OwnerObjects } from "./owner-objects.ts";
import type { Receipts } from "./receipts.ts";

/** A snapshot of a running broker's disk is known for what it is after the next renewal. */
export const renewalMs = 30_000;
const failedRenewalMs = 3000;
/** The term before the first handover. It needs no object, so the brokers of a new cluster do not race to write one. */
const firstTerm = "first";

export interface ClaimsParts {
  readonly nodeId: number;
  readonly incarnationId: string;
  readonly directoryIds: readonly string[];
  readonly machineName: string;
  /** The host and port that this broker advertises. */
  readonly address: () => string;
  /** Whether the controller may have given this broker's node id to another process. */
  readonly mayBeReplaced: () => boolean;
  readonly image: () => MetadataImage;
  readonly clock: Clock;
  readonly random: Random;
}

export class Claims {
  readonly objects: OwnerObjects;
  /** Why the store has refused the last renewal; null if it has not. */
  renewalProblem: string | null = null;
  private readonly parts: ClaimsParts;
  private readonly receipts: Receipts;
  private held: { readonly term: string; readonly claim: Claim; readonly dueMs: number } | null = null;

  constructor(parts: ClaimsParts, receipts: Receipts, objects: OwnerObjects) {
    this.parts = parts;
    this.receipts = receipts;
    this.objects = objects;
  }

  /** Whether the claim is old, or lacks a broker that waits to be confirmed. */
  get isRenewalDue(): boolean {
    const { held } = this;
    if (held === null) return false;
    const isOld = this.parts.clock.monotonicMs() >= held.dueMs;
    return isOld || this.members().some((member) => !held.claim.members.includes(member));
  }

  /** Resolves with null if this broker owns the bucket. Rejects if the store fails, which decides nothing. */
  async check(signal: AbortSignal): Promise<Refusal | null> {
    const named = await this.objects.readTerm();
    const { stored } = this.receipts;
    // A lifecycle rule may have deleted the handover, which must not give the bucket back to its first owner.
    const term = named ?? this.held?.term ?? (stored === null || stored === "copied" ? firstTerm : stored.term);
    const wasOwner = this.held !== null;
    const refusal = this.held?.term === term ? await this.renew(signal) : await this.enter(term, signal);
    signal.throwIfAborted();
    if (refusal === null) {
      if (named === null && term !== firstTerm) await this.objects.writeTerm(term, signal);
      return null;
    }
    this.held = null;
    if (wasOwner || refusal === "handedOver") await this.receipts.revoke();
    return wasOwner && refusal !== "rival" ? "handedOver" : refusal;
  }

  /** Begins a new term. The claim comes first, so that the other brokers of this cluster find themselves confirmed. */
  async takeOver(signal: AbortSignal): Promise<null> {
    const term = randomUuid(this.parts.random);
    await this.objects.writeClaim(term, this.claimOf(0, null), signal);
    await this.objects.writeTerm(term, signal);
    await this.write(term, null, null, signal);
    return null;
  }

  private async enter(term: string, signal: AbortSignal): Promise<Refusal | null> {
    const claims = await this.objects.readClaims(term, [this.parts.nodeId, ...this.memberNodeIds()]);
    const isOnlyBroker = this.parts.image().cluster.brokers.size === 1;
    const directories = [...this.receipts.identities.values()].flatMap(({ ids }) => ids);
    const claimant = { ...this.claimOf(0, null), directories, receipt: this.receipts.stored, isOnlyBroker };
    const refusal = refusalOf(claimant, term, claims);
    if (refusal !== null) return refusal;
    const found = claims.find(({ nodeId }) => nodeId === claimant.nodeId) ?? null;
    // The claim is this process's own if the store has taken it and its response was lost.
    const isOwn = found?.incarnationId === claimant.incarnationId;
    await this.write(term, found, (isOwn ? found.predecessorId : found?.incarnationId) ?? null, signal);
    return null;
  }

  private async renew(signal: AbortSignal): Promise<Refusal | null> {
    const { claim, term } = this.held!;
    const found = await this.objects.readClaim(term, claim.nodeId);
    if (found !== null && yieldsTo(found, claim)) return "rival";
    const isOwn = found?.incarnationId === claim.incarnationId;
    if (found !== null && !isOwn && this.parts.mayBeReplaced())
      throw new RemoteStorageError(`the process at ${found.address} has claimed the bucket as broker ${claim.nodeId}`);
    if (!isOwn || this.isRenewalDue) await this.write(term, found, claim.predecessorId, signal);
    return null;
  }

  private async write(
    term: string,
    found: Claim | null,
    predecessorId: string | null,
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    await this.receipts.store({ term, serial: Math.max(this.storedSerial(), found?.serial ?? 0) + 1 });
    const claim = this.claimOf(this.storedSerial(term), predecessorId);
    try {
      await this.objects.writeClaim(term, claim, signal);
      if (this.held?.term !== term || found === null || this.renewalProblem !== null)
        await this.objects.writeLatest(claim.nodeId, signal);
      this.renewalProblem = null;
    } catch (error) {
      // The last claim still stands. A full store must not stop the deletions that free it.
      const isHeld = found !== null && [claim.incarnationId, predecessorId].includes(found.incarnationId);
      if (!isHeld || signal.aborted || !(error instanceof RemoteStorageError)) throw error;
      this.renewalProblem = error.message;
    }
    const dueMs = this.parts.clock.monotonicMs() + (this.renewalProblem === null ? renewalMs : failedRenewalMs);
    this.held = { term, claim, dueMs };
  }

  /** The serial of the receipt. It is 0 if there is none, or if `term` is given and the receipt is of another. */
  private storedSerial(term?: string): number {
    const { stored } = this.receipts;
    if (stored === null || stored === "copied") return 0;
    return term === undefined || stored.term === term ? stored.serial : 0;
  }

  private members(): string[] {
    return Array.from(this.parts.image().cluster.brokers.values(), ({ incarnationId }) => incarnationId);
  }

  private memberNodeIds(): number[] {
    return [...this.parts.image().cluster.brokers.keys()];
  }

  private claimOf(serial: number, predecessorId: string | null): Claim {
    const { directoryIds, incarnationId, machineName, nodeId } = this.parts;
    const address = this.parts.address();
    const identities = [...this.receipts.identities];
    const places = [
      `address ${address}`,
      ...identities.map(([path]) => `path ${machineName}:${path}`),
      // A new container on the same volume may have another name and address, but it has the same mount.
      ...identities.flatMap(([, { mount }]) => (mount === null ? [] : `mount ${mount}`)),
    ];
    const directories = identities.map(([, { ids }]) => ids[0]);
    const cluster = { members: this.members(), memberNodeIds: this.memberNodeIds() };
    return { nodeId, incarnationId, predecessorId, serial, address, directories, directoryIds, places, ...cluster };
  }
}
