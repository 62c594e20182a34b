// Writes the files of a roll: the new segment's, and the indexes and the producer snapshot of the closed one.
import { ReplacedFile } from "../files/replaced-file.ts";
import type { LogState } from "../log-state.ts";
import type { Segment } from "../segment/segment.ts";

export interface Roll {
  readonly closed: Segment;
  readonly opened: Segment;
  /** The producers' state at the end of the closed segment. */
  readonly snapshot: Buffer;
  readonly snapshotOffset: number;
}

export class RollFiles {
  private readonly state: LogState;
  /** Null until a roll is first written on the thread pool. */
  private newFiles: ReplacedFile | null = null;

  constructor(state: LogState) {
    this.state = state;
  }

  /** Writes whatever `writeAsync` has not. Throws DiskError if the disk fails. */
  write({ closed, opened, snapshot, snapshotOffset }: Roll): void {
    closed.trim();
    // Reading the `log` property opens the segment's file, and creates it if it is missing. Even an empty file is useful:
    // if the files next to it are deleted, its name still tells where the log begins or continues.
    void closed.log;
    void opened.log;
    closed.indexes.write();
    closed.indexes.close();
    this.state.writeSnapshot(snapshot, snapshotOffset);
  }

  /**
   * Does the work of `write` on the thread pool, which must still follow. Stops when the log is reshaped, or `isPending`
   * becomes false. Rejects with DiskError if the disk fails.
   */
  async writeAsync({ closed, opened, snapshot, snapshotOffset }: Roll, isPending: () => boolean): Promise<void> {
    const { state } = this;
    const { environment, reshapeCount } = state;
    const isWanted = (): boolean => state.reshapeCount === reshapeCount && isPending();
    this.newFiles ??= new ReplacedFile(environment.disk, environment.random.uint32().toString(16), { isSynced: false });
    // Recovery takes a segment for complete if another follows it, so the unused end of a preallocated one goes first.
    closed.trim();
    void closed.log;
    await opened.createAsync(this.newFiles, isWanted);
    await closed.indexes.writeAsync(isWanted);
    if (snapshotOffset <= state.snapshotFloor) return;
    const isWritten = await this.newFiles.replaceAsync(state.snapshotPath(snapshotOffset), snapshot, isWanted);
    if (isWritten) state.noteSnapshot(snapshotOffset);
  }

  /** Call this before a write on the event loop. No file of `writeAsync` gets its name after that. */
  overtake(): void {
    this.newFiles?.overtake();
  }
}
