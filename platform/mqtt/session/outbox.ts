// The messages of QoS 1 and 2 that are on their way to a client, with their packet identifiers. Their number is limited by the client's receive maximum and by
// the bytes that they take. If the session outlives its connection, its state is stored before a packet of QoS 2 that depends on it is sent. So no restart of a
// gateway delivers a message twice.
//
//   storing → sent        the session's state is stored: PUBLISH goes out
//   sent → releasing      PUBREC came
//   releasing → released  the session's state is stored: PUBREL goes out
//   released → removed    PUBCOMP came                     (QoS 1: sent → removed when PUBACK came)
import type { Message } from "../gateway/message.ts";
import { bytesOf } from "./message-bytes.ts";

export type Phase = "storing" | "sent" | "releasing" | "released";

export interface Delivery {
  readonly packetId: number;
  readonly qos: 1 | 2;
  phase: Phase;
  /** The message's content. Null after the connection was lost, and after PUBREC. If it is needed again, it is read from Kafka. */
  message: Message | null;
  /**
   * Where the message is in Kafka. `place`: the number of its partition in `Places`, which numbers the partitions of all topics. `offset`: the offset of its
   * record. A retained message has `retainedTopic` instead, its topic name.
   */
  readonly place: number;
  readonly offset: number;
  readonly retainedTopic: string | null;
  readonly subscriptionIds: readonly number[];
  readonly retain: boolean;
  /** For a message of a shared subscription: called when the client has it, or will never get it. `isTaken` is false if another client should get it. */
  readonly settle: ((isTaken: boolean) => void) | null;
}

const packetIdMax = 65_535;

export class Outbox {
  readonly #deliveries = new Map<number, Delivery>();
  readonly #countMax: number;
  readonly #bytesMax: number;
  /** How many unacknowledged messages the client accepts at the same time. */
  receiveMaximum = packetIdMax;
  #bytes = 0;
  #lastId = 0;

  constructor(limits: { readonly countMax: number; readonly bytesMax: number }) {
    this.#countMax = limits.countMax;
    this.#bytesMax = limits.bytesMax;
  }

  get size(): number {
    return this.#deliveries.size;
  }

  get hasRoom(): boolean {
    return this.#deliveries.size < Math.min(this.#countMax, this.receiveMaximum) && this.#bytes < this.#bytesMax;
  }

  /** All deliveries, in the order in which they began. */
  all(): IterableIterator<Delivery> {
    return this.#deliveries.values();
  }

  get(packetId: number): Delivery | undefined {
    return this.#deliveries.get(packetId);
  }

  /** Begins to deliver a message, with a packet identifier that is not in use. */
  begin(delivery: Omit<Delivery, "packetId">): Delivery {
    do this.#lastId = (this.#lastId % packetIdMax) + 1;
    while (this.#deliveries.has(this.#lastId));
    return this.restore({ ...delivery, packetId: this.#lastId });
  }

  /** Adds a delivery that already has its packet identifier. */
  restore(delivery: Delivery): Delivery {
    this.#deliveries.set(delivery.packetId, delivery);
    this.#bytes += sizeOf(delivery);
    this.#lastId = Math.max(this.#lastId, delivery.packetId);
    return delivery;
  }

  remove(delivery: Delivery): void {
    if (this.#deliveries.delete(delivery.packetId)) this.forget(delivery);
  }

  /** Frees the memory of the message's content. If the message has to be sent again, its content is read from Kafka. */
  forget(delivery: Delivery): void {
    this.#bytes -= sizeOf(delivery);
    delivery.message = null;
  }

  /** Sets the content of a message that was no longer in memory and has been read from Kafka again. */
  remember(delivery: Delivery, message: Message): void {
    delivery.message = message;
    this.#bytes += sizeOf(delivery);
  }
}

const subscriptionIdBytes = 10;

function sizeOf({ message, subscriptionIds }: Delivery): number {
  return message === null ? 0 : bytesOf(message) + subscriptionIds.length * subscriptionIdBytes;
}
