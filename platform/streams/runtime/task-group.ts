// How an instance takes part in its application's group. `StreamsMember` of the client does it by streams groups (KIP-1071).
import type {
  CommittedOffset,
  GroupMetadata,
  MembershipLease,
  StreamsListener,
  StreamsTasks,
  StreamsTopology,
  TopicPartitionInput,
} from "@blumfeld/client";

export interface TaskGroup {
  /** The tasks that this instance was assigned last. */
  readonly tasks: StreamsTasks;
  readonly lease: MembershipLease;
  /** Whether the group has divided all its tasks. If this instance has none then, it gets none for now. */
  isSettled(): Promise<boolean>;
  /** Called while the standby tasks are up to date. Missing if the brokers decide when a task moves. */
  onCaughtUp?(): void;
  /** Tells the group which topics match the program's patterns now. Missing if the group's protocol has no patterns. */
  updateTopology?(topology: StreamsTopology): void;
  /** Joins the group. Resolves when the group has accepted this instance. */
  start(listener: StreamsListener): Promise<void>;
  /** Commits offsets of the tasks. Rejects if another instance may have the tasks by now. */
  commit(offsets: readonly CommittedOffset[]): Promise<void>;
  /**
   * Returns the committed offsets in the order of `partitions`. If an open transaction contains offsets of these partitions, this method waits until the
   * transaction has ended.
   */
  committed(
    partitions: readonly TopicPartitionInput[],
    options: { readonly signal?: AbortSignal },
  ): Promise<(CommittedOffset | null)[]>;
  /** Runs a commit with the group's metadata, which stays valid meanwhile unless the membership is lost. */
  withSteadyEpoch<Result>(commit: (group: GroupMetadata) => Promise<Result>): Promise<Result>;
  /** Asks all members of the group to stop. */
  shutdownApplication(): Promise<void>;
  /**
   * Called before the last commit, so that this commit is sent at once. Without this call, a member with the classic protocol would first wait until other
   * members have joined the group. Members with another protocol never wait for that.
   */
  finish?(): void;
  close(): Promise<void>;
}
