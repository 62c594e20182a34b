// The error for a program that decides itself where to continue after an election has truncated the log.
import { KafkaError } from "../base/errors.ts";

/** A partition whose log no longer contains the records that this consumer has read. */
export interface LogTruncation {
  readonly topic: string;
  readonly partition: number;
  /** The offset of the message that the consumer would have handed out next. */
  readonly position: number;
  /** The first offset where the log may differ from what was read; null if the leader does not know. */
  readonly divergentOffset: number | null;
  /** Set if a copy has aborted transactions that were read between this offset and `divergentOffset`. */
  readonly abortedFrom?: number | undefined;
  /** Set if it is unknown where the histories of the two topics part. */
  readonly isUncertain?: boolean | undefined;
  /** The leader epoch of the record before `divergentOffset`. */
  readonly leaderEpoch: number;
}

/**
 * An election has truncated logs below this consumer's positions, and `autoOffsetReset` is "none". Like LogTruncationException in Kafka's Java client. Every
 * read throws this error until the program calls `seek`.
 */
export class LogTruncatedError extends KafkaError {
  readonly truncations: readonly LogTruncation[];
  /** `copy`: the topic was replaced by a standby's or a restored copy that lacks the records. Only one read throws then. */
  readonly lostIn: "election" | "copy";

  constructor(truncations: readonly LogTruncation[], lostIn: "election" | "copy" = "election") {
    const event = lostIn === "election" ? "a leader election" : "a forced switch or a restore";
    const places = truncations.map(({ abortedFrom, divergentOffset, partition, position, topic }) => {
      const from =
        divergentOffset === null
          ? "at an offset that the partition's leader does not know"
          : `from offset ${abortedFrom ?? divergentOffset}`;
      return `the log of ${topic}-${partition} differs ${from} on; the position of this consumer was ${position}`;
    });
    super({
      code: "CLIENT_LOG_TRUNCATED",
      message: `records that this consumer has read were lost in ${event}: ${places.join("; ")} (CLIENT_LOG_TRUNCATED)`,
      retriable: false,
    });
    this.truncations = truncations;
    this.lostIn = lostIn;
  }
}
