// Repairs damage that a running node finds in its metadata folder. The node has all committed metadata in memory, so
// it needs no peer: it writes a snapshot, and removes the segments and snapshots that this one replaces.

import { DiskError, type TimerHandle } from "../../base/index.ts";
import { fileSuffix, offsetFileName } from "../../log/index.ts";
import { DeliberateStop } from "../base/deliberate-stop.ts";
import type { SnapshotId } from "../base/metadata-quorum.ts";
import { snapshotFileName } from "../base/snapshot-id.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { Leader } from "../roles/leader.ts";
import { writeCommitMark } from "../storage/commit-mark.ts";
import { keepCopy, keepCopyAsync } from "./kept-files.ts";

const retryMs = 1_000;
const repairedCountMax = 20;

export interface MetadataDamage {
  readonly startOffset: number;
  readonly endOffset: number;
  /** "waiting": for another controller, because a start has found the damage. */
  readonly state: "repairing" | "waiting" | "repaired";
  readonly sinceMs: number;
  readonly detail: string;
}

export class MetadataHealer {
  private readonly core: QuorumCore;
  /** By the path of the file. */
  private readonly open = new Map<string, MetadataDamage>();
  private readonly uncopied: string[] = [];
  private repaired: MetadataDamage[] = [];
  private lostAtStart: MetadataDamage | null = null;
  private running: Promise<void> | null = null;
  private timer: TimerHandle | null = null;

  constructor(core: QuorumCore) {
    this.core = core;
    if (!core.isIncomplete) return;
    const { lineage, log } = core;
    const detail = `a start has found files in ${log.path} damaged or missing`;
    this.lostAtStart = this.entry(log.logEndOffset, Math.max(log.logEndOffset, lineage.committedEnd), detail);
  }

  get isWhole(): boolean {
    return this.open.size === 0 && !this.core.isIncomplete;
  }

  /** What this process has found. */
  get damage(): MetadataDamage[] {
    const { core, lostAtStart, open, repaired } = this;
    const found = [...repaired, ...open.values()];
    // A folder without any metadata, as after `blum cluster recover --join`, says nothing against the disk.
    return lostAtStart === null || (lostAtStart.endOffset === 0 && !core.isIncomplete)
      ? found
      : [{ ...lostAtStart, state: core.isIncomplete ? "waiting" : "repaired" }, ...found];
  }

  onDamagedLog(path: string, offset: number): void {
    const { core } = this;
    if (this.open.has(path)) return;
    core.run(() => {
      if (offset >= core.feed.nextOffset) this.stopFor(path, offset);
      // Only a closed segment can be removed.
      core.log.roll();
      core.syncer.write();
      this.begin(path, offset, core.log.logEndOffset);
    });
  }

  onDamagedSnapshot(path: string, { endOffset }: SnapshotId): void {
    if (!this.open.has(path)) this.core.run(() => this.begin(path, 0, endOffset));
  }

  /** Repairs a small file whose content is in memory. */
  rewrite(path: string, write: () => void): void {
    const { options } = this.core;
    options.logger.error({ path }, "a file of the metadata is damaged or missing: it is written again");
    if (options.disk.status(path) !== null) keepCopy(options, path);
    write();
    this.onRepaired(this.entry(0, 0, `${path} was found damaged or missing`));
  }

  async close(): Promise<void> {
    this.timer?.cancel();
    await this.running;
  }

  /** Records that this node has not applied are not in its memory, but it may have helped to commit them. */
  private stopFor(path: string, offset: number): never {
    const { log, memory, options } = this.core;
    writeCommitMark(options.disk, log.path, { ...memory.mark, storedEnd: log.logEndOffset });
    throw new DeliberateStop(
      `${path} is damaged at offset ${offset}. Start this node again: it then repairs the file from the other controllers`,
    );
  }

  private entry(startOffset: number, endOffset: number, detail: string): MetadataDamage {
    return { startOffset, endOffset, detail, state: "repairing", sinceMs: this.core.options.clock.wallMs() };
  }

  private begin(path: string, startOffset: number, endOffset: number): void {
    const { core } = this;
    core.options.logger.error(
      { path, offset: startOffset },
      "a file of the metadata is damaged or missing: this node replaces it by a snapshot of the metadata in its memory",
    );
    this.open.set(path, this.entry(startOffset, endOffset, `${path} was found damaged or missing`));
    this.uncopied.push(path);
    if (core.role instanceof Leader && core.role.isDispensable) core.toResigned(core.role.successors());
    this.attempt();
  }

  private attempt(): void {
    const { core } = this;
    this.timer?.cancel();
    this.running ??= this.repair()
      .catch((error: unknown) => {
        if (!(error instanceof DiskError)) return core.fail(error);
        core.options.logger.warn({ error: error.message }, "cannot repair the metadata yet");
      })
      .then(() => {
        this.running = null;
        if (this.open.size > 0 && core.isRunning) this.timer = core.options.timers.after(retryMs, () => this.attempt());
      });
  }

  private async repair(): Promise<void> {
    const { core, open } = this;
    const { feed, keeper, lineage, log, options } = core;
    const found = [...open];
    // The copy is tried only once, so that a file that cannot be read does not prevent its own repair.
    for (const path of this.uncopied.splice(0))
      if (options.disk.status(path) !== null) await keepCopyAsync(options, path);
    if (!core.isRunning || feed.nextOffset === 0) return;
    const id = { endOffset: feed.nextOffset, epoch: lineage.spanAt(feed.nextOffset - 1)!.epoch };
    const isNeeded = !keeper.has(id) || open.has(`${log.path}/${snapshotFileName(id)}`);
    if (isNeeded && !(await keeper.writeNow(id))) return;
    if (!(await core.scrubber.checkSnapshot(id)) || !core.isRunning || !keeper.startAt(id)) return;
    for (const [path, damage] of found) {
      const isInUse = log.segmentBaseOffsets.some((base) => path.endsWith(offsetFileName(base, fileSuffix.log)));
      if (isInUse) {
        // A truncation may have made the segment the active one again.
        if (log.segmentBaseOffsets.length === 1) log.roll();
        core.syncer.write();
        continue;
      }
      open.delete(path);
      options.logger.info({ path }, "the metadata is repaired");
      this.onRepaired(damage);
    }
  }

  private onRepaired(damage: MetadataDamage): void {
    this.repaired = [...this.repaired, { ...damage, state: "repaired" as const }].slice(-repairedCountMax);
  }
}
