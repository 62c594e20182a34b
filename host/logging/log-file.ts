// Log output that goes to a file. A line is written at once, so that a crash does not lose it. But while a disk is slow,
// lines go through the thread pool, in their order, because a write could block the event loop for a second.

/** A write that takes longer than this shows that the file's disk is slow. */
export const slowLineMs = 50;
/** For how long the disk then counts as slow. */
export const slowFileMs = 120_000;
/** If more characters than this wait for the thread pool, they are written at once: no line is given up. */
export const queuedCharactersMax = 128 * 1024;
const congestionCheckMs = 250;

export interface LogFileParts {
  readonly monotonicMs: () => number;
  /** Whether a log directory is slow. The file may well be on its disk. */
  readonly isDiskSlow: () => boolean;
  readonly isCongested: () => boolean;
  readonly write: (text: string) => void;
  /** Calls `done` when the write has ended, also if it has failed. */
  readonly writeAsync: (text: string, done: () => void) => void;
}

export class LogFile {
  private readonly parts: LogFileParts;
  private queued = "";
  private isWriting = false;
  private isClosed = false;
  private slowUntilMs = 0;
  private isCongested = false;
  private checkAtMs = 0;

  constructor(parts: LogFileParts) {
    this.parts = parts;
  }

  write(line: string): void {
    this.queued += line;
    if (this.isClosed || this.queued.length > queuedCharactersMax) this.flush();
    else if (this.isWriting) return;
    else if (this.isSlow()) this.flushAsync();
    else this.flush();
  }

  /** Call this when the process exits. The waiting lines and all later ones are written at once. */
  close(): void {
    this.isClosed = true;
    this.flush();
  }

  private flush(): void {
    if (this.queued === "") return;
    const startMs = this.parts.monotonicMs();
    this.parts.write(this.take());
    this.noteWrite(startMs);
  }

  private flushAsync(): void {
    const startMs = this.parts.monotonicMs();
    this.isWriting = true;
    this.parts.writeAsync(this.take(), () => {
      this.isWriting = false;
      this.noteWrite(startMs);
      if (this.queued !== "") this.flushAsync();
    });
  }

  private take(): string {
    const { queued } = this;
    this.queued = "";
    return queued;
  }

  private noteWrite(startMs: number): void {
    const nowMs = this.parts.monotonicMs();
    if (nowMs - startMs > slowLineMs) this.slowUntilMs = nowMs + slowFileMs;
  }

  private isSlow(): boolean {
    const nowMs = this.parts.monotonicMs();
    if (nowMs >= this.checkAtMs) {
      this.checkAtMs = nowMs + congestionCheckMs;
      this.isCongested = this.parts.isCongested();
    }
    return this.isCongested || nowMs < this.slowUntilMs || this.parts.isDiskSlow();
  }
}
