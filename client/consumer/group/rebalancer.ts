// Gives partitions to the program and takes them away, and calls its listener for that.
//
//   take:    add the partitions → onAssigned → fetch the committed offsets → hand out messages
//   revoke:  wait until the program reads → stop handing out → wait for handlers → onRevoked → commit → remove
//
// If onAssigned fails, its partitions are not read, and it is called again. If onRevoked fails, nothing is committed,
// because the program may not have saved its results. The program's next read throws either error.

import { OneAtATime, rareBranch } from "@blumfeld/core/base";
import { redeliveryTopic } from "@blumfeld/core/model";
import { CallbackScope, callObserver } from "../../base/callbacks.ts";
import { rebalanceChannel } from "../../base/diagnostics.ts";
import { clientError } from "../../base/errors.ts";
import type { TopicPartitionInput } from "../../base/records.ts";
import { thrownText } from "../../base/thrown.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { PartitionSet } from "../partition-set.ts";
import type { Partitions, RebalanceEvent } from "./membership.ts";
import type { OffsetCommitter } from "./offset-committer.ts";
import type { StartOffsets } from "./start-offsets.ts";

/** Called when partitions are assigned or revoked. */
export interface RebalanceListener {
  /** Called before messages of the new partitions are handed out. A program that stores its own offsets calls `seek` here. */
  onAssigned?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called before the partitions move to another member, also in `close`: save here whatever your program keeps for them. */
  onRevoked?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called when another member may already own the partitions, so that nothing can be committed for them. Default: calls `onRevoked`. */
  onLost?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called when a rebalance is over for this member, with what changed and why. */
  onRebalance?(event: RebalanceEvent): void;
}

export interface RebalancerContext {
  readonly cluster: ClusterClient;
  readonly partitions: PartitionSet;
  readonly committer: OffsetCommitter;
  readonly starts: StartOffsets;
  /** How long a listener may take. */
  readonly listenerMsMax: number;
  isAutoCommitted(): boolean;
  isMemberLost(): boolean;
  /** Marks the partitions of topics to which the program no longer subscribes. */
  markUnsubscribed(): void;
  /** Whether the program waits for messages, or leaves them to `run`. It then has none in hand that we do not know of. */
  isReading(): boolean;
  /** Waits for the handlers of `run` in these partitions, unless they are lost. */
  settle(partitions: readonly AssignedPartition[], isLost: boolean): Promise<void>;
}

type ListenerName = "onAssigned" | "onRevoked" | "onLost";
type Failure = { readonly error: unknown } | null;

export class Rebalancer {
  listener: RebalanceListener = {};
  readonly #context: RebalancerContext;
  readonly #scope = new CallbackScope();
  /** Changes take turns, because `close` and a repeated onAssigned bring their own. */
  readonly #changes = new OneAtATime();
  #onRead: (() => void) | null = null;
  #isListenerRunning = false;
  #isRetryDue = false;
  #isClosing = false;

  constructor(context: RebalancerContext) {
    this.#context = context;
  }

  /** Whether `retryAssigned` has to be called. */
  get isRetryDue(): boolean {
    return this.#isRetryDue;
  }

  /** Whether the running code was called by the listener. */
  get isInListener(): boolean {
    return this.#isListenerRunning && this.#scope.isInside;
  }

  /** Call this when the program begins to wait for messages. */
  onRead(): void {
    this.#onRead?.();
    this.#onRead = null;
  }

  take(wanted: Partitions): Promise<void> {
    return this.#changes.run(async () => {
      if (this.#isClosing) return;
      const added = wanted.map((where) => this.#context.partitions.add(where));
      for (const { tracker } of added) tracker.ownership = "assigning";
      this.#context.markUnsubscribed();
      this.#context.committer.onAssigned(added);
      await this.#announce(added);
    });
  }

  /** Calls onAssigned again for the partitions for which it has failed. */
  retryAssigned(): Promise<void> {
    this.#isRetryDue = false;
    const isUnannounced = ({ tracker }: AssignedPartition): boolean => tracker.ownership === "assigning";
    return this.#changes.run(() =>
      this.#announce(this.#isClosing ? [] : this.#context.partitions.all.filter(isUnannounced)),
    );
  }

  async revoke(wanted: Partitions, isLost: boolean): Promise<void> {
    if (wanted.length === 0) return;
    // A `poll` that has timed out leaves the rebalance running, and the program may be at work on its messages.
    while (!this.#context.isReading() && !this.#isClosing) {
      rareBranch("sim-client", "a revocation waits for the program's next read");
      await new Promise<void>((resolve) => {
        this.#onRead = resolve;
      });
    }
    // `close` gives up all partitions itself.
    if (this.#isClosing) return void (await this.#changes.settled());
    const leaving = wanted.flatMap((where) => this.#context.partitions.find(where) ?? []);
    for (const { tracker } of leaving) tracker.ownership = "revoking";
    const failure = await this.#changes.run(() => this.#giveUp(leaving, isLost));
    if (failure !== null) this.#context.partitions.notify(failure.error);
  }

  onRebalanced(event: RebalanceEvent): void {
    if (this.#isClosing) return;
    rebalanceChannel.publish(event);
    callObserver("onRebalance", this.#context.cluster.context.programLogger, () => this.listener.onRebalance?.(event));
  }

  /** Gives up all partitions, as in a rebalance. */
  async close(): Promise<void> {
    this.#isClosing = true;
    const closed = this.#changes.run(() => {
      const { partitions } = this.#context;
      // The listener may commit the positions. The messages that the program has in hand are not known to be done.
      for (const partition of partitions.all) partitions.rewind(partition);
      return this.#giveUp(partitions.all, false);
    });
    this.onRead();
    await closed;
  }

  async #announce(added: readonly AssignedPartition[]): Promise<void> {
    if (added.length === 0) return;
    const { cluster, partitions, starts } = this.#context;
    const failure = await this.#call("onAssigned", added);
    if (failure === null) {
      for (const { tracker } of added) if (tracker.ownership === "assigning") tracker.ownership = "owned";
      starts.startInBackground(added);
      partitions.wake();
      return;
    }
    rareBranch("sim-client", "onAssigned fails");
    partitions.notify(failure.error);
    cluster.context.deadlines.after(cluster.context.options.retryBackoffMs, () => {
      this.#isRetryDue = true;
      partitions.wake();
    });
  }

  async #giveUp(leaving: readonly AssignedPartition[], wasLost: boolean): Promise<Failure> {
    if (leaving.length === 0) return null;
    const { committer, partitions } = this.#context;
    for (const { tracker } of leaving) tracker.ownership = "revoking";
    await this.#context.settle(leaving, wasLost || this.#context.isMemberLost());
    const isLost = wasLost || this.#context.isMemberLost();
    const failure = await this.#call(isLost && this.listener.onLost !== undefined ? "onLost" : "onRevoked", leaving);
    if (!isLost && failure === null && this.#context.isAutoCommitted()) await committer.commitDone(leaving);
    for (const partition of leaving) partitions.remove(partition);
    committer.onRevoked(leaving);
    return failure;
  }

  async #call(name: ListenerName, assigned: readonly AssignedPartition[]): Promise<Failure> {
    if (this.listener[name] === undefined) return null;
    const { cluster, committer, listenerMsMax } = this.#context;
    // The program has not subscribed to the topic of replayed letters, so it has no position or state for it.
    const own = assigned.filter(({ topic }) => topic !== redeliveryTopic(committer.metadata.groupId));
    if (own.length === 0 && assigned.length > 0) return null;
    const call = this.#scope.mark(async (): Promise<void> => {
      await this.listener[name]?.(own.map(({ partition, topic }) => ({ topic, partition })));
    });
    const late = (): Error =>
      clientError("CLIENT_TIMEOUT", `${name} has not returned within pollIntervalMsMax=${listenerMsMax}`);
    this.#isListenerRunning = true;
    try {
      await cluster.context.deadlines.within(call(), listenerMsMax, late);
      return null;
    } catch (error) {
      cluster.context.programLogger.warn({ error: thrownText(error) }, `${name} threw`);
      return { error: error ?? new Error(`${name} threw ${error}`) };
    } finally {
      this.#isListenerRunning = false;
    }
  }
}
