// Completes a transaction after the coordinator has recorded whether it commits or aborts. Writes a marker to each of the transaction's partitions, and retries
// where that may help. After the last marker, the coordinator records that the transaction is complete. Markers for partitions on other brokers go through
// RemoteMarkers. Stops if this broker is no longer the transaction's coordinator: the next coordinator then writes all markers again.
import type { Transaction } from "@blumfeld/core/coordinator";
import { ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { BrokerParts } from "../parts.ts";
import { RemoteMarkers } from "./remote-markers.ts";
import { type AddressParts, addressOfPartition } from "./shard-address.ts";
import type { Marker, TransactionMarkers } from "./transaction-markers.ts";

/** The pause before a marker is tried again. */
const markerRetryMs = 100;

/** The part of the transaction coordinator that has recorded whether the transaction commits or aborts, and that has to know when all markers are written. */
export interface DecidingShard {
  /** Whether this broker still coordinates the transaction. False once its partition of `__transaction_state` has moved to another broker or was closed. */
  isWanted(): boolean;
  /** Whether the producer is from before a recovery, so that a partition may know more than the coordinator. */
  readonly isRetired?: boolean;
  complete(done: (errorCode: number) => void): void;
}

type Parts = AddressParts & Pick<BrokerParts, "timers" | "logger">;

export class MarkerSender {
  private readonly parts: Parts;
  private readonly markers: TransactionMarkers;
  private readonly remote: RemoteMarkers;

  constructor(parts: Parts, markers: TransactionMarkers) {
    this.parts = parts;
    this.markers = markers;
    this.remote = new RemoteMarkers(parts.timers);
  }

  send(transaction: Transaction, coordinatorEpoch: number, shard: DecidingShard): void {
    const { clientVersion, partitions, producerEpoch, producerId, state } = transaction;
    const marker: Marker = {
      producerId: Number(producerId),
      producerEpoch,
      coordinatorEpoch,
      isCommit: state === "PrepareCommit",
      transactionVersion: clientVersion,
    };
    // How many markers are not written yet. The count begins at 1, and this extra 1 is subtracted after the loop. Otherwise the count could reach 0 before the
    // loop has started all writes, and the transaction would count as complete too early.
    let left = 1;
    const onWritten = (): void => {
      left--;
      if (left === 0) this.complete(shard);
    };
    for (const [topic, indexes] of partitions) {
      for (const index of indexes) {
        left++;
        this.write(marker, topic, index, shard, onWritten);
      }
    }
    onWritten();
  }

  private write(marker: Marker, topic: string, index: number, shard: DecidingShard, onWritten: () => void): void {
    if (!shard.isWanted()) return;
    // The partition was deleted: it needs no marker.
    if (this.parts.metadata.image.topics.partition(topic, index) === undefined) return onWritten();
    const done = (errorCode: number): void => {
      // A later epoch shows that the transaction has already ended in this partition.
      if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH && shard.isRetired) return onWritten();
      switch (errorCode) {
        case ErrorCode.NONE:
          return onWritten();
        case ErrorCode.INVALID_PRODUCER_EPOCH:
        case ErrorCode.TRANSACTION_COORDINATOR_FENCED:
          this.parts.logger.warn(
            { topic, partition: index, producerId: marker.producerId, producerEpoch: marker.producerEpoch },
            `this coordinator cannot end a transaction: ${errorOf(errorCode).name}; another coordinator has taken over`,
          );
          return;
        default:
          this.parts.timers.after(markerRetryMs, () => this.write(marker, topic, index, shard, onWritten));
      }
    };
    // The leader is looked up at each attempt, because the partition may have a new one.
    const at = addressOfPartition(this.parts, topic, index);
    if (at === "here") this.markers.write(marker, topic, index, done);
    else this.remote.write(at.peers, at.address, { marker, topic, index, done });
  }

  private complete(shard: DecidingShard): void {
    if (!shard.isWanted()) return;
    shard.complete((errorCode) => {
      if (errorCode === ErrorCode.NONE) return;
      this.parts.timers.after(markerRetryMs, () => this.complete(shard));
    });
  }
}
