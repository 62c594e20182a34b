// What a notice is, and the board on which a connector or a query raises and withdraws its notices.
import type { GapRanges } from "@blumfeld/core/model";

/** The gravest kind comes first. */
export const noticeKinds = ["missing", "repeated", "doubtful"] as const;

/** The offsets of a partition that a notice is about. */
export interface NoticeOffsets extends GapRanges {
  readonly topic: string;
  readonly partition: number;
}

/** Says that data is missing, repeated or doubtful although the connector or query runs. */
export interface NoticeInit {
  /** A stable key within the connector or query. Raising it again replaces the text and keeps the time. */
  readonly subject: string;
  /** `missing`: data is known to be lost or wrong. `repeated`: some was delivered twice. `doubtful`: it may be wrong. */
  readonly kind: (typeof noticeKinds)[number];
  readonly text: string;
  /** The offsets that the text names. */
  readonly offsets?: NoticeOffsets;
  /** The table that the notice is about. */
  readonly table?: string;
  /** The command that repairs it. */
  readonly repair?: string;
  /**
   * Set if reading a table again repairs it: the topic of that table's changes, and the table's name in its database.
   * A worker that runs the source of this topic shows the command with that source's name in place of `repair`.
   */
  readonly resync?: { readonly topic: string; readonly table?: string };
}

export interface Notice extends NoticeInit {
  /** When the subject was first raised, in milliseconds since 1970. */
  readonly sinceMs: number;
}

/** The notices of one connector or query. All its tasks share them. */
export interface NoticeBoard {
  /** Resolves when the notice is stored. So a task can await it before it commits offsets past the loss. */
  raise(notice: NoticeInit): Promise<void>;
  /** Removes the notice because its cause is repaired. Does nothing if there is none. */
  withdraw(subject: string): Promise<void>;
  /** The notices that are neither withdrawn nor dismissed, the oldest first. */
  list(): readonly Notice[];
}

/** A notice as the routes show it. */
export interface ShownNotice extends Notice {
  /** Set if a task reports it only while its cause lasts. It is not stored, and cannot be dismissed. */
  readonly isPassing?: true;
  /** Set if a passing notice concerns only these tables. */
  readonly tables?: readonly string[];
}
