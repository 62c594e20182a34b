// The requests that wait for something in a partition: appends until their records are written or committed, fetches until there are more records, and
// deletions of records until the other replicas have deleted them too. Each is a small object in one of the partition's lists.

/** One partition of a produce request, which waits until its records are written or committed. */
export interface WaitingAppend {
  /**
   * The offset after the last record of this append. The append is done when the log is written up to this offset and, with `needsCommit`, committed up to it.
   */
  readonly requiredOffset: number;
  readonly needsCommit: boolean;
  /** Called once: with 0 when the append is written and, if required, committed; otherwise with the error code. */
  onAppendDone(errorCode: number): void;
}

/** A fetch that found too little to read, and waits for more. */
export interface WaitingFetch {
  /** True for a follower, which waits for the log to grow. A consumer waits for committed records. */
  readonly isFollower?: boolean;
  /** True for a follower that reads from a bucket. It waits for the upload of new records, and not for their write. */
  readonly takesPointers?: boolean;
  /** Called when the partition has more to read, or when this broker can no longer serve it. */
  onReadable(): void;
  /** Called for a follower when a watermark or the log start offset has moved. The fetch goes on waiting, and the next response has the new values. */
  onMoved?(): void;
}

/** A deletion of records (DeleteRecords) that is done on this broker, but not yet on every live replica. */
export interface WaitingDeletion {
  readonly requiredOffset: number;
  /** Called once: with 0 when the logs of all live replicas start at `requiredOffset` or later, otherwise with an error code. */
  onDeleted(errorCode: number): void;
}
