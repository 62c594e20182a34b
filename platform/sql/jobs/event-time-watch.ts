// Watches a job's event times. A watermark never goes back, so one row from the far future would make all later rows
// late. Such a row is processed, but does not move the watermark.
import type { NoticeInit } from "@blumfeld/service/notices";
import { type EventTimes, lateInRowMin } from "../operators/index.ts";

export const aheadSetting = "blumfeld.watermark.ahead.max";

const hourMs = 3_600_000;
/** Brokers allow the same for the timestamps of records, in `message.timestamp.after.max.ms`. */
export const aheadMsDefault = hourMs;
/** No time zone is further ahead of UTC. */
const zoneOffsetMsMax = 14 * hourMs;
/** Each notice is a write to the disk, so it is not repeated for each row. */
const repeatMsMin = 60_000;

export interface EventTimeWatchOptions {
  /** How far a watermark may be ahead of the clock. 0: there is no limit. */
  readonly aheadMsMax: number;
  readonly now: () => number;
  readonly raise: (notice: NoticeInit) => void;
}

/** A time in the wrong unit may lie beyond all dates. */
const timeText = (ms: number): string => new Date(ms).toJSON() ?? `${ms} ms after 1970`;

export class EventTimeWatch implements EventTimes {
  readonly #options: EventTimeWatchOptions;
  readonly #raisedMs = new Map<string, number>();
  /** The limit when the clock was last read. Most rows are below it, and cost no look at the clock. */
  #timeMax = Number.NEGATIVE_INFINITY;

  constructor(options: EventTimeWatchOptions) {
    this.#options = options;
  }

  admits(watermark: number, hasNoZone: boolean): boolean {
    const { aheadMsMax, now } = this.#options;
    if (aheadMsMax === 0) return true;
    const time = hasNoZone ? watermark - zoneOffsetMsMax : watermark;
    if (time > this.#timeMax) this.#timeMax = now() + aheadMsMax;
    if (time <= this.#timeMax) return true;
    if (this.#isDue("future")) {
      const text =
        `A row from the future would have moved the watermark to ${timeText(watermark)}, more than ${aheadMsMax} ms ` +
        "ahead of the clock. The job has kept its watermark, so the row is missing from windows until its time comes. " +
        `Correct the producer's clock, or raise '${aheadSetting}'.`;
      this.#options.raise({ subject: "future", kind: "doubtful", text });
    }
    return false;
  }

  onAllLate(watermark: number): void {
    if (!this.#isDue("late")) return;
    const text =
      `At least ${lateInRowMin} consecutive rows were late, so the job's results lack them. Its watermark was ` +
      `${timeText(watermark)}. If a wrong time has put it there, start the job again without its state. ` +
      "Otherwise give the watermark a longer delay.";
    this.#options.raise({ subject: "late", kind: "missing", text });
  }

  #isDue(subject: string): boolean {
    const nowMs = this.#options.now();
    const raisedMs = this.#raisedMs.get(subject);
    if (raisedMs !== undefined && Math.abs(nowMs - raisedMs) < repeatMsMin) return false;
    this.#raisedMs.set(subject, nowMs);
    return true;
  }
}
