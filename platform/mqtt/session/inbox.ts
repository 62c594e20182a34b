// The messages of QoS 1 and 2 that a client has sent. Puts the acknowledgements into the order of the messages, although Kafka acknowledges different
// partitions in any order. Also knows which packet identifiers of QoS 2 are in use; these belong to the session, not to the connection.
import type { Client } from "../gateway/client.ts";
import { type AckType, packetType } from "../packets/packet.ts";

/** An acknowledgement that waits for Kafka. This is a class for the same reason as `MessageRecord` (gateway/publishing.ts). */
export class PendingAck {
  /** The number of the connection on which the message came. It rises with each connection of the session. */
  readonly connection: number;
  readonly type: AckType;
  readonly packetId: number;
  /** The reason code for the acknowledgement. Null until Kafka has answered. */
  code: number | null = null;

  constructor(connection: number, type: AckType, packetId: number) {
    this.connection = connection;
    this.type = type;
    this.packetId = packetId;
  }
}

/**
 * Acknowledgements that were taken stay in the list of an `AckQueue` for a while, and are then removed together: at the latest when there are more than this
 * many.
 */
const settledMax = 1_024;

/** The acknowledgements of one type that are due on a connection, in the order of the messages. */
class AckQueue {
  #entries: PendingAck[] = [];
  /** The index of the first entry that still waits. */
  #first = 0;

  push(pending: PendingAck): void {
    this.#entries.push(pending);
  }

  waiting(): readonly PendingAck[] {
    return this.#entries.slice(this.#first);
  }

  /** Removes and returns the acknowledgements that can be sent now: those for which Kafka has answered, up to the first one for which it has not. */
  takeSettled(): readonly PendingAck[] {
    const entries = this.#entries;
    const first = this.#first;
    while (this.#first < entries.length && entries[this.#first]!.code !== null) this.#first++;
    const taken = entries.slice(first, this.#first);
    if (this.#first === entries.length || this.#first > settledMax) {
      entries.splice(0, this.#first);
      this.#first = 0;
    }
    return taken;
  }
}

export class Inbox {
  /** Packet identifiers of messages of QoS 2 that Kafka has and that the client has not released. A PUBLISH with one of these identifiers is a repetition. */
  readonly receipts = new Set<number>();
  /** Packet identifiers of messages of QoS 2 that are being written to Kafka, each with the acknowledgements that wait for the write. */
  readonly storing = new Map<number, PendingAck[]>();
  /** Packet identifiers that are being released, each with the connection that gets the PUBCOMP. */
  readonly releasing = new Map<number, Client>();
  /** Acknowledgements that are due on the present connection: one queue for each type, in the order of the messages. */
  #queues = new Map<AckType, AckQueue>();
  #pendingCount = 0;
  #connection = 0;

  /** Whether the client has sent at least `count` messages that are not fully acknowledged. */
  hasUnacknowledged(count: number): boolean {
    const most = this.#pendingCount + this.receipts.size;
    if (most < count) return false;
    // PUBRECs are sent in the order of the messages. A message that Kafka has already, but whose PUBREC waits for an earlier one, is in both `pendingCount` and
    // `receipts`. Count such a message only once.
    const pending = this.#queues.get(packetType.pubrec)?.waiting() ?? [];
    return most - pending.filter(({ packetId }) => this.receipts.has(packetId)).length >= count;
  }

  /** How many messages of this connection wait for their acknowledgement. */
  get waitingCount(): number {
    return this.#pendingCount;
  }

  expect(type: AckType, packetId: number): PendingAck {
    const pending = new PendingAck(this.#connection, type, packetId);
    let queue = this.#queues.get(type);
    if (queue === undefined) {
      queue = new AckQueue();
      this.#queues.set(type, queue);
    }
    queue.push(pending);
    this.#pendingCount++;
    return pending;
  }

  /** Notes Kafka's answer, and returns the acknowledgements that can be sent now. */
  settle(pending: PendingAck, code: number): readonly PendingAck[] {
    pending.code = code;
    // The message came on an earlier connection, so it cannot be acknowledged on this one. A client that still needs the acknowledgement sends the message
    // again.
    if (pending.connection !== this.#connection) return [];
    const taken = this.#queues.get(pending.type)!.takeSettled();
    this.#pendingCount -= taken.length;
    return taken;
  }

  /** Called when the connection has ended. Nothing more is acknowledged on it. */
  disconnect(): void {
    this.#connection++;
    this.#queues = new Map();
    this.#pendingCount = 0;
  }
}

/** The acknowledgement that a PUBLISH gets. */
export const ackOf = (qos: 1 | 2): AckType => (qos === 1 ? packetType.puback : packetType.pubrec);
