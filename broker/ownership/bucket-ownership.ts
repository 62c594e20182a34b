// Whether this broker may change the bucket, or belongs to a copy of the cluster and only reads. Keeps the answer
// current, and reports it. A cluster that uses no bucket sends no request.
import {
  backoffMs,
  type Disk,
  type Logger,
  type Meter,
  onAbort,
  sleep,
  type TimerHandle,
  type Timers,
  timedOut,
  unlessAborted,
  within,
} from "@blumfeld/core/base";
import {
  type Refusal,
  type RemoteStorage,
  RemoteStorageError,
  refusalReasons,
  remoteLogMetadataTopic,
} from "@blumfeld/core/tiering";
import { Claims, type ClaimsParts, renewalMs } from "./claims.ts";
import { OwnerObjects } from "./owner-objects.ts";
import { Receipts } from "./receipts.ts";

/** Nothing is deleted on an answer older than this. So a former owner stops deleting within this time. */
export const confirmationMs = 5000;
/** How long a broker waits for another to confirm it before it reports that it only reads. */
export const admissionMsMax = 10_000;
export const checkMsMax = 15_000;
/** After this time the owner has overwritten all claims of a clone, which would else confirm each other again. */
export const rivalPauseMs = 300_000;
const tickMs = 1000;
const retryMs = 250;

export interface OwnershipParts extends ClaimsParts {
  readonly clusterId: string;
  readonly storage: RemoteStorage;
  readonly directories: readonly string[];
  /** Whether any topic is replicated through the bucket. */
  readonly hasBucketTopics: () => boolean;
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

export class BucketOwnership {
  /** Why the last check has failed; null if it has not. */
  problem: string | null = null;
  private readonly parts: OwnershipParts;
  private readonly receipts: Receipts;
  private readonly closing = new AbortController();
  private claims: Claims | null = null;
  private verdict: "unknown" | "owner" | Refusal = "unknown";
  private running: Promise<void> | null = null;
  private timer: TimerHandle | null = null;
  private confirmedMs = Number.NEGATIVE_INFINITY;
  private admissionEndMs = 0;
  private nextCheckMs = 0;
  private retries = 0;

  constructor(parts: OwnershipParts) {
    this.parts = parts;
    this.receipts = new Receipts(parts.disk, parts.directories);
    parts.meter.gauge(
      "blumfeld_bucket_read_only",
      "1 while this broker only reads the bucket, because its cluster is a copy of the owner.",
      () => Number(this.isReadOnly),
    );
  }

  get place(): string {
    return this.parts.storage.place;
  }

  get isReadOnly(): boolean {
    return this.refusal !== null;
  }

  private get isOwner(): boolean {
    return this.verdict === "owner";
  }

  /** Why this broker only reads, in words. */
  get refusal(): string | null {
    const { verdict } = this;
    return verdict === "unknown" || verdict === "owner" ? null : refusalReasons[verdict];
  }

  /** `hasNewHost`: whether this broker advertises another host than in its last registration. */
  start(hasNewHost: boolean): void {
    // A backup of an earlier release has no receipt, and its original may not have claimed the bucket yet.
    const isCopy = hasNewHost && this.receipts.stored === null && this.receipts.areDirectoriesRestored;
    if (isCopy && this.isUsed()) void this.inTurn(() => this.receipts.revoke());
    this.tick();
  }

  /** Checks now if that is due. Call this when a broker has registered, which then need not wait for the next tick. */
  look(): void {
    if (this.running !== null || this.closing.signal.aborted || !this.isUsed()) return;
    const { isRenewalDue } = this.currentClaims();
    const isDue = this.parts.clock.monotonicMs() >= this.nextCheckMs && (!this.isOwner || isRenewalDue);
    if (isDue) void this.refresh();
  }

  /** Waits only if the answer is not known yet. Rejects if the store fails then. */
  async mayWrite(): Promise<boolean> {
    this.currentClaims();
    for (let attempt = 0; this.verdict === "unknown"; attempt++) {
      if (attempt > 0) await sleep(this.parts.timers, retryMs, this.closing.signal);
      await this.check();
    }
    return this.isOwner;
  }

  /** Like `mayWrite`, but asks the store again if its last answer is not fresh. */
  async mayDelete(): Promise<boolean> {
    if (!(await this.mayWrite())) return false;
    if (this.parts.clock.monotonicMs() - this.confirmedMs > confirmationMs) await this.check();
    return this.mayWrite();
  }

  /** Runs a read of an object, and reports a missing one as such even to keys that may not list the bucket. */
  read<Result>(key: string, read: () => Promise<Result>): Promise<Result> {
    return this.currentClaims().objects.deniedReads.read(key, read);
  }

  /** Makes this cluster the owner. Resolves with false if it was the owner already. */
  async takeOver(): Promise<boolean> {
    const wasOwner = await this.check().then(
      () => this.isOwner,
      () => false,
    );
    if (wasOwner) return false;
    while (this.running !== null) await this.running.catch(() => undefined);
    await this.inTurn(() => this.ask((claims, signal) => claims.takeOver(signal)));
    this.parts.logger.warn({ place: this.parts.storage.place }, "the bucket was handed over to this cluster");
    return true;
  }

  /** Asks the store now, if the cluster uses it. Never rejects: `problem` reports a failure. */
  async refresh(): Promise<void> {
    if (this.isUsed()) await this.check().catch(() => undefined);
  }

  private check(): Promise<void> {
    return this.running ?? this.inTurn(() => this.ask((claims, signal) => claims.check(signal)));
  }

  close(): void {
    this.timer?.cancel();
    this.closing.abort(new RemoteStorageError("the broker stops"));
  }

  private tick(): void {
    this.timer = this.parts.timers.after(tickMs, () => this.tick());
    this.look();
  }

  private isUsed(): boolean {
    const { hasBucketTopics, image } = this.parts;
    return this.claims !== null || image().topics.get(remoteLogMetadataTopic) !== undefined || hasBucketTopics();
  }

  /**
   * Clusters that only share their id, such as one that was formatted again, know none of each other's segments. The id
   * of the metadata topic keeps their claims apart.
   */
  private currentClaims(): Claims {
    const { clock, clusterId, image, storage } = this.parts;
    const folder = `owners/${clusterId}/${image().topics.get(remoteLogMetadataTopic)?.id ?? "untiered"}/`;
    if (this.claims?.objects.folder === folder) return this.claims;
    this.claims = new Claims(this.parts, this.receipts, new OwnerObjects(storage, folder));
    if (this.isOwner) this.verdict = "unknown";
    this.admissionEndMs = clock.monotonicMs() + admissionMsMax;
    this.nextCheckMs = 0;
    return this.claims;
  }

  private inTurn(work: () => Promise<void>): Promise<void> {
    this.running = work().finally(() => {
      this.running = null;
    });
    return this.running;
  }

  private async ask(question: (claims: Claims, signal: AbortSignal) => Promise<Refusal | null>): Promise<void> {
    const { clock, storage, timers } = this.parts;
    const claims = this.currentClaims();
    const beganMs = clock.monotonicMs();
    const stop = new AbortController();
    try {
      this.closing.signal.throwIfAborted();
      const forget = onAbort(this.closing.signal, () => stop.abort(this.closing.signal.reason));
      const answer = await within(
        timers,
        checkMsMax,
        unlessAborted(question(claims, stop.signal), stop.signal),
      ).finally(forget);
      if (answer === timedOut) throw new RemoteStorageError(`${storage.place} did not respond within ${checkMsMax} ms`);
      this.report(claims.renewalProblem);
      if (claims === this.currentClaims()) this.onAnswer(answer, beganMs);
    } catch (error) {
      stop.abort(error);
      this.report((error as Error).message);
      this.checkLater();
      throw error;
    }
  }

  private report(problem: string | null): void {
    if (problem !== null && this.problem === null && !this.closing.signal.aborted)
      this.parts.logger.warn({ place: this.place }, `the claim on the bucket cannot be checked or renewed: ${problem}`);
    this.problem = problem;
  }

  private onAnswer(refusal: Refusal | null, beganMs: number): void {
    const { clock, image, logger, storage } = this.parts;
    const fields = { place: storage.place };
    if (refusal === null) {
      if (this.isReadOnly) logger.info(fields, "this broker writes to the bucket again, because its cluster owns it");
      this.verdict = "owner";
      this.confirmedMs = beganMs;
      this.nextCheckMs = 0;
      this.retries = 0;
      return;
    }
    this.checkLater();
    if (refusal === "rival") this.nextCheckMs = clock.monotonicMs() + rivalPauseMs;
    const mayBeConfirmed = refusal !== "copied" && image().cluster.brokers.size > 1;
    if (this.isReadOnly || (this.verdict === "unknown" && mayBeConfirmed && beganMs < this.admissionEndMs)) return;
    this.verdict = refusal;
    logger.warn(
      fields,
      `this broker only reads the bucket, because ${refusalReasons[refusal]}; if this cluster is to own the bucket, run \`blum tier take-over\``,
    );
  }

  private checkLater(): void {
    this.nextCheckMs = this.parts.clock.monotonicMs() + backoffMs(retryMs, renewalMs, this.retries++);
  }
}
