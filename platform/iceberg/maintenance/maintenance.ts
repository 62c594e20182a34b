// Merges a table's files, expires its snapshots and removes orphan files, beside its writer. A failure only delays this
// work, so it is logged and tried again later.

import { housekeepingMs } from "@blumfeld/core/base";
import { dayMs, hourMs, minuteMs } from "@blumfeld/core/java";
import { isGcEnabled, totalsOf } from "../format/index.ts";
import type { Table } from "../table/table.ts";
import type { TableView } from "../table/table-view.ts";
import { expireSnapshots, removeOrphans, snapshotAgeMsMax, snapshotsMax } from "./expiry.ts";
import { mergeFiles } from "./merge.ts";

const roundsMax = 10;
/** Snapshots above the limit expire in groups, so that one commit in many is an expiry. */
const surplusFactor = 1.1;
/**
 * The search for files to merge looks at all files of the table. So a table with many, such as years of partitions, is
 * searched only once in as many runs as it has hundreds of files, or when it has a tenth more.
 */
const filesSearchedInRun = 100;

export class Maintenance {
  readonly #table: Table;
  /** The locations of the files that a merge could not read. They are not tried again. */
  readonly #unreadable = new Set<string>();
  readonly #stop = new AbortController();
  #running: Promise<void> | null = null;
  readonly #mayExpire: (view: TableView) => boolean;
  #expiryDueMs = 0;
  /** How many snapshots the last expiry has left. Tags and branches may keep more than the limit. */
  #keptCount = 0;
  #orphansDueMs: number;
  /** How many files the table had when no more were worth a merge, and how many runs have come since. */
  #searched = { fileCount: 0, runCount: 0 };

  /**
   * `mayExpire` says whether this writer may remove old snapshots. The first search for orphans is due after an hour.
   */
  constructor(table: Table, mayExpire: (view: TableView) => boolean = () => true) {
    this.#mayExpire = mayExpire;
    this.#table = table;
    this.#orphansDueMs = table.view.ports.clock.monotonicMs() + housekeepingMs(table.view.ports.timers, hourMs);
  }

  /** Does what is due, unless a run is in progress. Never rejects, and the caller need not wait. */
  run(): Promise<void> {
    this.#running ??= this.#work().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  /** Merges files. If the table allows deleting files, it then expires snapshots, and removes orphans once a day. */
  async #work(): Promise<void> {
    const table = this.#table;
    const { signal } = this.#stop;
    await this.#merge();
    const { metadata, ports, properties } = table.view;
    const nowMs = ports.clock.monotonicMs();
    if (!isGcEnabled(properties)) return;
    if (this.#mayExpire(table.view))
      await this.#repeat("snapshots were not expired", async () => {
        // Expiry runs at intervals, and earlier if the snapshots exceed their limit by a margin. Tags and branches may
        // keep more than the limit, so the number that the last expiry left counts as a limit too.
        const countMax = Math.max(snapshotsMax(properties), this.#keptCount) * surplusFactor;
        if (nowMs < this.#expiryDueMs && metadata.snapshots.length <= countMax) return false;
        const hasMore = await expireSnapshots(table, signal).finally(() => {
          this.#expiryDueMs =
            nowMs + Math.min(housekeepingMs(ports.timers, 10 * minuteMs), snapshotAgeMsMax(properties));
        });
        if (hasMore) this.#expiryDueMs = nowMs;
        else this.#keptCount = table.view.metadata.snapshots.length;
        return hasMore;
      });
    if (nowMs < this.#orphansDueMs) return;
    this.#orphansDueMs = nowMs + housekeepingMs(ports.timers, dayMs);
    await this.#repeat("orphan files were not removed", () => removeOrphans(table, signal).then(() => false));
  }

  /**
   * Looks for files to merge, and merges them. That search looks at every file, so after a fruitless one, a
   * large table waits for one maintenance run per `filesSearchedInRun` files. It is searched sooner if the number of
   * its files has grown by `surplusFactor`.
   */
  async #merge(): Promise<void> {
    const table = this.#table;
    const fileCountNow = (): number => totalsOf(table.view.metadata, table.view.use.branch).files;
    // `#searched` has the number of files at the last search (0 if that merged any), and the runs since.
    const { fileCount } = this.#searched;
    this.#searched.runCount++;
    const isSearchDue = this.#searched.runCount * filesSearchedInRun >= fileCount;
    if (!isSearchDue && fileCountNow() <= fileCount * surplusFactor) return;
    await this.#repeat("files were not merged", async () => {
      const hasMerged = await mergeFiles(table, this.#unreadable, this.#stop.signal);
      this.#searched = { fileCount: hasMerged ? 0 : fileCountNow(), runCount: 0 };
      return hasMerged;
    });
  }

  /**
   * Calls `step` while it finds work, but only so often that the other steps get their turn. An error is logged with
   * the message `failure`.
   */
  async #repeat(failure: string, step: () => Promise<boolean>): Promise<void> {
    const { ports, use } = this.#table.view;
    try {
      for (let round = 0; round < roundsMax && !this.#stop.signal.aborted; round++) {
        const hasMore = await step();
        if (!hasMore) return;
      }
    } catch (error) {
      if (!this.#stop.signal.aborted) ports.logger.warn({ table: use.name, error: String(error) }, failure);
    }
  }
}
