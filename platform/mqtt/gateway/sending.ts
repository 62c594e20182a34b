// Sends messages to a session's client: chooses the QoS, keeps within the client's limits, and repeats what was in progress on an earlier connection.
import type { Clock } from "@blumfeld/core/base";
import type { Places } from "../base/places.ts";
import type { Qos } from "../packets/packet.ts";
import type { Properties } from "../packets/properties.ts";
import type { Delivery } from "../session/outbox.ts";
import type { Session, Subscription } from "../session/session.ts";
import type { Client } from "./client.ts";
import type { Message } from "./message.ts";
import type { StateWriter } from "./state-writer.ts";

export interface SendingParts {
  readonly places: Places;
  readonly state: StateWriter;
  readonly clock: Clock;
  /** Called when a message was not sent because it is too large for the client. No acknowledgement will come for it, but the next message may be sent. */
  readonly onSkipped: (session: Session, client: Client) => void;
}

interface Choice {
  readonly qos: Qos;
  readonly retain: boolean;
  readonly subscriptionIds: readonly number[];
}

const never = Number.POSITIVE_INFINITY;
/** The largest expiry that a packet can have. A Kafka producer, or a gateway whose clock is ahead, may have written a later time. */
const expirySecondsMax = 0xffff_ffff;
const noIds: readonly number[] = [];

export class Sending {
  readonly counts = { expired: 0 };
  readonly #parts: SendingParts;

  constructor(parts: SendingParts) {
    this.#parts = parts;
  }

  /** Whether the client can take a message of any QoS now. */
  canTake({ client, outbox }: Session): boolean {
    return client?.isReady === true && outbox.hasRoom;
  }

  /** Sends the session's client a message that matches these subscriptions. Returns false if the client cannot take it now. */
  offer(session: Session, message: Message, subscriptions: readonly Subscription[]): boolean {
    const choice = this.#choose(session, message, subscriptions);
    return choice === null || this.#send(session, message, choice, null);
  }

  /** Sends a message of a shared subscription. Returns false if the client cannot take it now. */
  offerShared(subscription: Subscription, message: Message, settle: (isTaken: boolean) => void): boolean {
    const { session } = subscription;
    const choice = this.#choose(session, message, [subscription]);
    if (choice === null) {
      settle(true);
      return true;
    }
    if (!this.#send(session, message, choice, settle)) return false;
    if (choice.qos === 0) settle(true);
    return true;
  }

  /** Sends a retained message to a new subscription. Call this only if `canTake` is true. */
  sendRetained(session: Session, message: Message, { id, qos }: Subscription): void {
    const subscriptionIds = id === 0 ? noIds : [id];
    const choice = { qos: Math.min(qos, message.attributes.qos) as Qos, retain: true, subscriptionIds };
    this.#send(session, message, choice, null);
  }

  /** Repeats the last packet of a delivery that began on an earlier connection. */
  repeat(session: Session, delivery: Delivery): void {
    if (delivery.phase === "released") session.client?.sendRelease(delivery.packetId);
    else if (delivery.phase === "sent") this.#sendDelivery(session, delivery, true);
  }

  /** Combines what the matching subscriptions ask for: the QoS, the retain flag and the subscription identifiers. Null if none of them wants the message. */
  #choose(session: Session, message: Message, subscriptions: readonly Subscription[]): Choice | null {
    const { attributes, offset, place } = message;
    let qos = -1;
    let retain = false;
    let ids: number[] | null = null;
    for (const one of subscriptions) {
      if (one.noLocal && attributes.publisher === session.clientId) continue;
      if (one.hiddenTopics?.has(this.#parts.places.all[place]!.topic) === true) continue;
      if (one.start !== null && offset < (one.start[place] ?? 0)) continue;
      qos = Math.max(qos, Math.min(one.qos, attributes.qos));
      if (one.retainAsPublished) retain = attributes.retain;
      if (one.id > 0) {
        ids ??= [];
        ids.push(one.id);
      }
    }
    return qos < 0 ? null : { qos: qos as Qos, retain, subscriptionIds: ids ?? noIds };
  }

  #send(session: Session, message: Message, choice: Choice, settle: Delivery["settle"]): boolean {
    const client = session.client!;
    const { qos, retain, subscriptionIds } = choice;
    if (client.names?.readable.has(message.topic) === false) {
      settle?.(true);
      return true;
    }
    if (!client.isReady || (qos > 0 && !session.outbox.hasRoom)) return false;
    const { attributes, payload, topic } = message;
    if (attributes.expiresAtMs !== never && attributes.expiresAtMs <= this.#parts.clock.wallMs()) {
      this.counts.expired++;
      settle?.(true);
      return true;
    }
    if (qos === 0) {
      const properties = this.#propertiesOf(message, subscriptionIds);
      client.sendPublish({ topic, payload, qos, retain, packetId: 0, isDuplicate: false, properties });
      return true;
    }
    const isStored = qos === 2 && session.isPersistent;
    const delivery = session.outbox.begin({
      qos,
      phase: isStored ? "storing" : "sent",
      // Copied, because a view of the payload would keep the whole batch in memory until the client has acknowledged.
      message: { topic, payload: Buffer.from(payload), attributes, place: message.place, offset: message.offset },
      place: message.place,
      offset: message.offset,
      retainedTopic: message.place < 0 ? message.topic : null,
      subscriptionIds,
      retain,
      settle,
    });
    session.isChanged = true;
    if (!isStored) {
      this.#sendDelivery(session, delivery, false);
      return true;
    }
    this.#parts.state.save(session, () => {
      if (delivery.phase !== "storing") return;
      delivery.phase = "sent";
      // The session has the message now, even if its connection is lost. So the shared subscription must not give it to another member.
      settle?.(true);
      if (delivery.message !== null) this.#sendDelivery(session, delivery, false);
    });
    return true;
  }

  #sendDelivery(session: Session, delivery: Delivery, isDuplicate: boolean): void {
    const { message, packetId, qos, retain, subscriptionIds } = delivery;
    const { client } = session;
    if (client === null || message === null) return;
    const properties = this.#propertiesOf(message, subscriptionIds);
    const { payload, topic } = message;
    const isSent =
      (!isDuplicate || client.names?.readable.has(topic) !== false) &&
      client.sendPublish({ topic, payload, qos, retain, packetId, isDuplicate, properties });
    // The packet is larger than the client takes, or the client may no longer read it. It counts as sent and acknowledged.
    if (!isSent) {
      session.outbox.remove(delivery);
      session.isChanged = true;
      delivery.settle?.(true);
      this.#parts.onSkipped(session, client);
    }
  }

  #propertiesOf({ attributes }: Message, subscriptionIds: readonly number[]): Properties {
    const { expiresAtMs, properties } = attributes;
    if (expiresAtMs === never && subscriptionIds.length === 0) return properties;
    const own: Properties = { ...properties };
    if (expiresAtMs !== never)
      own.messageExpirySeconds = Math.min(
        expirySecondsMax,
        Math.max(1, Math.ceil((expiresAtMs - this.#parts.clock.wallMs()) / 1_000)),
      );
    if (subscriptionIds.length > 0) own.subscriptionIds = [...subscriptionIds];
    return own;
  }
}
