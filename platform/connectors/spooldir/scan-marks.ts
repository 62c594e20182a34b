// Finds out up to when a folder has been read. A file that waits holds that time at the last scan that did not see it.
import { earliestMs } from "../base/earliest.ts";

export class ScanMarks {
  completeUpToMs: number | null = null;
  #lastScanMs: number | null = null;
  #absentMs = new Map<string, number | null>();

  /** Call this when the ready files of a scan are read. `unread` names each other file together with its version. */
  onScanned(beganMs: number, unread: readonly string[]): void {
    const before = this.#absentMs;
    this.#absentMs = new Map(unread.map((file) => [file, before.has(file) ? before.get(file)! : this.#lastScanMs]));
    this.#lastScanMs = beganMs;
    this.completeUpToMs = earliestMs([beganMs, ...this.#absentMs.values()]);
  }
}
