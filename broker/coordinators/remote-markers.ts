// Sends transaction markers for partitions that other brokers lead: one WriteTxnMarkers request at a time for each broker, as Kafka's coordinators do. The
// caller gets each partition's error code and retries where that may help.
import type { Timers } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import type { PeerAddress, Peers } from "../peers/peers.ts";
import { markerLane, shardRequestMsMax } from "./shard-address.ts";
import type { Marker } from "./transaction-markers.ts";

/** The most markers in one WriteTxnMarkers request. */
const markersPerRequestMax = 2_000;

interface Asked {
  readonly marker: Marker;
  readonly topic: string;
  readonly index: number;
  readonly done: (errorCode: number) => void;
}

interface Outbox {
  readonly address: PeerAddress;
  asked: Asked[];
  isSending: boolean;
}

export class RemoteMarkers {
  private readonly timers: Timers;
  private readonly outboxes = new Map<string, Outbox>();

  constructor(timers: Timers) {
    this.timers = timers;
  }

  write(peers: Peers, address: PeerAddress, asked: Asked): void {
    const key = `${address.id} ${address.host}:${address.port}`;
    let outbox = this.outboxes.get(key);
    if (outbox === undefined) {
      outbox = { address, asked: [], isSending: false };
      this.outboxes.set(key, outbox);
    }
    outbox.asked.push(asked);
    if (outbox.isSending) return;
    outbox.isSending = true;
    const open = outbox;
    // The markers are sent at the end of this round of the event loop, so that transactions that end in the same round share a request.
    this.timers.atTurnEnd(() => void this.send(peers, key, open));
  }

  private async send(peers: Peers, key: string, outbox: Outbox): Promise<void> {
    while (outbox.asked.length > 0) {
      const asked = outbox.asked.splice(0, markersPerRequestMax);
      const codes = await this.request(peers, outbox.address, asked);
      for (const one of asked) one.done(codes.get(one) ?? ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    outbox.isSending = false;
    this.outboxes.delete(key);
  }

  /** Sends markers to another broker. Resolves with the error code of each; markers without an answer are missing from the result. */
  private async request(peers: Peers, to: PeerAddress, asked: readonly Asked[]): Promise<Map<Asked, number>> {
    const codes = new Map<Asked, number>();
    const byMarker = new Map<Marker, Asked[]>();
    for (const one of asked) byMarker.set(one.marker, [...(byMarker.get(one.marker) ?? []), one]);
    const groups = [...byMarker];
    const markers = groups.map(([marker, some]) => ({
      producerId: BigInt(marker.producerId),
      producerEpoch: marker.producerEpoch,
      transactionResult: marker.isCommit,
      coordinatorEpoch: marker.coordinatorEpoch,
      transactionVersion: marker.transactionVersion,
      topics: topicsOf(some),
    }));
    try {
      const options = { timeoutMs: shardRequestMsMax, lane: markerLane };
      const answer = await peers.request(to, ApiKey.WriteTxnMarkers, { markers }, options);
      for (const [marker, some] of groups) {
        // Responses identify a marker only by its producer. That is enough, since a producer has one marker at a time.
        const answered = answer.markers.find(({ producerId }) => Number(producerId) === marker.producerId);
        for (const one of some) {
          const topic = answered?.topics.find(({ name }) => name === one.topic);
          const code = topic?.partitions.find(({ partitionIndex }) => partitionIndex === one.index)?.errorCode;
          if (code !== undefined) codes.set(one, code);
        }
      }
    } catch {
      // The other broker is gone or too busy. The caller tries again, with whichever broker leads the partition at that time.
    }
    return codes;
  }
}

function topicsOf(asked: readonly Asked[]): { name: string; partitionIndexes: number[] }[] {
  const byName = new Map<string, number[]>();
  for (const { index, topic } of asked) byName.set(topic, [...(byName.get(topic) ?? []), index]);
  return Array.from(byName, ([name, partitionIndexes]) => ({ name, partitionIndexes }));
}
