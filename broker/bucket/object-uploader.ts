// Uploads a leader's new records to an S3 bucket, where its followers read them to avoid the cost of traffic between
// zones. An object only carries the records there, and is deleted when it is `keepMs` old. Losing one loses no record,
// because the followers then fetch directly from the leader's log.
import { onAbort, rareBranch, sleep, type TimerHandle } from "@blumfeld/core/base";
import { BucketHealth } from "@blumfeld/core/replication";
import { bytesSource } from "@blumfeld/core/tiering";
import type { BucketParts } from "./parts.ts";

const retryMs = 1000;

export class ObjectUploader {
  readonly health = new BucketHealth();
  /** Why the last upload has failed. */
  problem = "";
  private readonly parts: BucketParts;
  /**
   * The objects to delete later, the oldest first. Failed uploads are included, because the store may have them all the
   * same.
   */
  private readonly begun: { readonly key: string; readonly untilMs: number }[] = [];
  private isRemoving = false;
  private count = 0;
  /** When an upload has last succeeded. */
  private storedMs = 0;

  constructor(parts: BucketParts) {
    this.parts = parts;
  }

  /**
   * Stores an object, and resolves with its name. Resolves with null if that fails or misses the deadline, or if this
   * broker only reads the bucket. Without a finite deadline, it retries until it succeeds. `bytes` may be reused
   * afterwards.
   */
  async put(bytes: Buffer, deadlineMs: number): Promise<string | null> {
    const { clock, closing, counts, logger, ownership, timers } = this.parts;
    while (!closing.signal.aborted && !ownership.isReadOnly) {
      const beganMs = clock.monotonicMs();
      try {
        const object = await this.race(bytes, deadlineMs - beganMs);
        if (this.health.isFailing) logger.info({}, "the bucket works again, and replication goes through it");
        this.health.onStored(clock.monotonicMs() - beganMs);
        this.storedMs = clock.monotonicMs();
        counts.putBytes.add(bytes.length);
        return object;
      } catch (error) {
        if (ownership.isReadOnly) break;
        // The bucket counts as silent if this upload has waited long and no other has succeeded meanwhile.
        const isSilent = this.storedMs <= beganMs && clock.monotonicMs() - beganMs > this.parts.waitMs / 2;
        if (!closing.signal.aborted) this.onFailure(error, isSilent);
        if (Number.isFinite(deadlineMs)) break;
      }
      await sleep(timers, retryMs, closing.signal);
    }
    return null;
  }

  /**
   * Counts a failed upload, and warns when the bucket begins to count as failing. `isSilent` says that the upload has
   * waited long while no other succeeded. An infinite `waitMs` means that replication waits for the bucket and does not
   * fall back to direct fetches.
   */
  private onFailure(error: unknown, isSilent: boolean): void {
    const { clock, counts, logger, waitMs } = this.parts;
    const wasFailing = this.health.isFailing;
    this.problem = (error as Error).message;
    rareBranch("sim-bucket", "an upload fails");
    this.health.onFailed(clock.monotonicMs(), isSilent);
    counts.putFailures.add(1);
    const effect = Number.isFinite(waitMs)
      ? "replication goes directly, which costs money between zones"
      : "producers wait";
    if (this.health.isFailing && !wasFailing)
      logger.warn({ error: this.problem }, `uploads to the bucket fail, so ${effect}`);
  }

  /**
   * Uploads the bytes within `leftMs`. If that is slow, a second upload starts under another name, and the first to
   * succeed counts. `slowMs` is the duration from which an upload counts as slow, or null while that is unknown.
   * Resolves with the object's name.
   */
  private race(bytes: Buffer, leftMs: number): Promise<string> {
    const { closing, storage, timers, waitMs, windowMs } = this.parts;
    const { slowMs } = this.health;
    const stop = new AbortController();
    const handles: TimerHandle[] = [];
    return new Promise<string>((resolve, reject) => {
      let running = 0;
      const begin = (): void => {
        if (running > 0) rareBranch("sim-bucket", "a slow upload is started a second time");
        running++;
        this.attempt(bytes, stop.signal).then(resolve, (error: unknown) => {
          running--;
          if (running === 0) reject(error);
        });
      };
      handles.push({ cancel: onAbort(closing.signal, () => reject(closing.signal.reason)) });
      if (slowMs !== null && !this.health.isFailing) handles.push(timers.after(Math.max(slowMs, windowMs), begin));
      const onDeadline = () => reject(new Error(`${storage.place} did not store an object within ${waitMs} ms`));
      if (Number.isFinite(leftMs)) handles.push(timers.after(Math.max(0, leftMs), onDeadline));
      begin();
    }).finally(() => {
      for (const handle of handles) handle.cancel();
      stop.abort();
    });
  }

  /**
   * Uploads the bytes once, and resolves with the object's name, by which followers will read it. The broker's epoch
   * and a counter make the name unique across restarts. The object is queued for deletion before the PUT is sent,
   * because a PUT that fails may have stored it all the same.
   */
  private async attempt(bytes: Buffer, signal: AbortSignal): Promise<string> {
    const { brokerEpoch, clock, counts, keepMs, nodeId, root, storage } = this.parts;
    const object = `${brokerEpoch()}-${this.count}`;
    this.count++;
    const key = `${root}${nodeId}/${object}`;
    this.begun.push({ key, untilMs: clock.monotonicMs() + keepMs });
    if (!this.isRemoving) void this.removeOld();
    counts.puts.add(1);
    await storage.put(key, bytesSource(bytes), signal);
    return object;
  }

  /**
   * Deletes each object when it is `keepMs` old, and ends when none is left. `begun` is the queue of all uploads that
   * were started, the oldest first. What cannot be deleted is left to the hourly sweep.
   */
  private async removeOld(): Promise<void> {
    const { clock, closing, keepMs, logger, storage, timers } = this.parts;
    this.isRemoving = true;
    while (this.begun.length > 0) {
      await sleep(timers, Math.min(keepMs / 4, 1000), closing.signal);
      if (closing.signal.aborted) break;
      const oldCount = this.begun.findLastIndex(({ untilMs }) => untilMs <= clock.monotonicMs()) + 1;
      const old = this.begun.splice(0, oldCount);
      // The keys are dealt out to four parallel requests, because a single one could be slower than the uploads.
      const keyLists = [0, 1, 2, 3].map((list) => old.filter((_, at) => at % 4 === list).map(({ key }) => key));
      await Promise.all(keyLists.filter((keys) => keys.length > 0).map((keys) => storage.remove(keys))).catch(
        (error: unknown) => logger.debug({ error: String(error) }, "old objects were not deleted"),
      );
    }
    this.isRemoving = false;
  }
}
