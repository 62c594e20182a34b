// A session as JSON, in the topic of sessions. The key of its record is `session:CLIENT_ID`. For each message of QoS 2 that a client has sent and not released,
// there is a record with the key `received:PACKET_ID:CLIENT_ID`, written in one transaction with the message.
import { limits } from "../base/limits.ts";
import { isBehind, type Places, type StoredPositions } from "../base/places.ts";
import type { Will } from "../packets/packet.ts";
import type { Delivery } from "./outbox.ts";
import { Session, type SessionLimits, type SessionUser, type Subscription } from "./session.ts";

export interface StoredSession {
  /** The id of the gateway that has the session. A gateway gets a new id at each start. */
  readonly owner: string;
  readonly user?: SessionUser | undefined;
  readonly isConnected: boolean;
  readonly expirySeconds: number;
  readonly willAtMs: number | null;
  readonly endsAtMs: number | null;
  readonly will: StoredWill | null;
  readonly subscriptions: readonly StoredSubscription[];
  readonly positions: StoredPositions;
  /**
   * Whether the session got each record as soon as it arrived. The gateway also stores how far it has given records to all such sessions. After a crash of the
   * gateway, they continue from there.
   */
  readonly isLive: boolean;
  readonly deliveries: readonly StoredDelivery[];
}

type StoredWill = Omit<Will, "payload" | "properties"> & { readonly payload: string; readonly properties: object };

interface StoredSubscription {
  readonly filter: string;
  readonly qos: 0 | 1 | 2;
  readonly noLocal?: true;
  readonly retainAsPublished?: true;
  readonly retainHandling?: 1 | 2;
  readonly id?: number;
  readonly hiddenTopics?: readonly string[];
  /** Present if the client has not got all retained messages that the subscription brings. */
  readonly isRetainedDue?: true;
  /** The positions at which the subscription began. Present only while the session still has to read older records. */
  readonly start?: StoredPositions;
}

interface StoredDelivery {
  readonly packetId: number;
  readonly qos: 1 | 2;
  readonly isReleased: boolean;
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly retainedTopic?: string;
  readonly subscriptionIds?: readonly number[];
}

export const sessionKey = (clientId: string): string => `session:${clientId}`;
export const receiptKey = (clientId: string, packetId: number): string => `received:${packetId}:${clientId}`;

const finite = (timeMs: number): number | null => (Number.isFinite(timeMs) ? timeMs : null);

export function storedSession(
  session: Session,
  parts: { readonly owner: string; readonly positions: Float64Array; readonly places: Places },
): string {
  const { client, endsAtMs, expirySeconds, isPersistent, will, willAtMs } = session;
  const { owner, places, positions } = parts;
  const stored: StoredSession = {
    owner,
    user: session.user ?? undefined,
    isConnected: client !== null,
    expirySeconds,
    willAtMs: finite(willAtMs),
    endsAtMs: finite(endsAtMs),
    will: will === null || (session.isWillBarred && client === null) ? null : storedWill(will),
    subscriptions: isPersistent ? storedSubscriptions(session, positions, places) : [],
    positions: isPersistent ? places.stored(positions) : {},
    isLive: session.isLive,
    deliveries: isPersistent ? [...session.outbox.all()].map((one) => storedDelivery(one, places)) : [],
  };
  return JSON.stringify(stored);
}

/** How many bytes a will takes in the stored session. */
export const willBytes = (will: Will): number => Buffer.byteLength(JSON.stringify(storedWill(will)));

function storedWill({ payload, properties, qos, retain, topic }: Will): StoredWill {
  const { correlationData, ...rest } = properties;
  const encoded =
    correlationData === undefined ? rest : { ...rest, correlationData: correlationData.toString("base64") };
  return { topic, qos, retain, payload: payload.toString("base64"), properties: encoded };
}

function willOf({ payload, properties, qos, retain, topic }: StoredWill): Will {
  const { correlationData, ...rest } = properties as { correlationData?: string };
  const decoded =
    correlationData === undefined ? rest : { ...rest, correlationData: Buffer.from(correlationData, "base64") };
  return { topic, qos, retain, payload: Buffer.from(payload, "base64"), properties: decoded };
}

/** Once `limits.startBytesMax` is used up, subscriptions are stored without their starts. After a move they may get older messages, but they miss none. */
function storedSubscriptions(session: Session, positions: Float64Array, places: Places): StoredSubscription[] {
  let bytesLeft: number = limits.startBytesMax;
  return [...session.subscriptions.values()].map((one) => {
    const stored = storedSubscription(one);
    if (bytesLeft < 0 || one.start === null || !isBehind(positions, one.start)) return stored;
    const start = places.stored(one.start);
    bytesLeft -= JSON.stringify(start).length;
    return bytesLeft < 0 ? stored : { ...stored, start };
  });
}

function storedSubscription(one: Subscription): StoredSubscription {
  const { hiddenTopics, id, noLocal, qos, retainAsPublished, retainHandling, session, text } = one;
  return {
    filter: text,
    qos,
    ...(noLocal ? { noLocal } : {}),
    ...(retainAsPublished ? { retainAsPublished } : {}),
    ...(retainHandling === 0 ? {} : { retainHandling }),
    ...(id === 0 ? {} : { id }),
    ...(hiddenTopics === null ? {} : { hiddenTopics: [...hiddenTopics] }),
    ...(session.retained.some(({ subscription }) => subscription === one) ? { isRetainedDue: true } : {}),
  };
}

function storedDelivery(
  { offset, packetId, phase, place, qos, retainedTopic, subscriptionIds }: Delivery,
  places: Places,
): StoredDelivery {
  // Once the client has a message of QoS 2, only its packet identifier is still needed.
  if (phase === "releasing" || phase === "released") return { packetId, qos, isReleased: true };
  return {
    packetId,
    qos,
    isReleased: false,
    ...(retainedTopic === null ? { ...places.all[place]!, offset } : { retainedTopic }),
    ...(subscriptionIds.length === 0 ? {} : { subscriptionIds }),
  };
}

/**
 * Makes a session without a connection from its stored form. The subscriptions are returned separately, because the caller still has to add them to the session
 * and to the index. `withRetained` has the subscriptions for which the client has not got all retained messages yet.
 */
export function restoreSession(
  clientId: string,
  stored: StoredSession,
  parts: { readonly places: Places; readonly limits: SessionLimits; readonly receipts: Iterable<number> },
): {
  readonly session: Session;
  readonly subscriptions: readonly Subscription[];
  readonly withRetained: readonly Subscription[];
} {
  const { places, receipts } = parts;
  const session = new Session(clientId, parts.limits);
  session.user = stored.user ?? null;
  session.expirySeconds = stored.expirySeconds;
  session.will = stored.will === null ? null : willOf(stored.will);
  session.willAtMs = stored.willAtMs ?? Number.POSITIVE_INFINITY;
  session.endsAtMs = stored.endsAtMs ?? Number.POSITIVE_INFINITY;
  session.positions = places.positionsOf(stored.positions);
  for (const packetId of receipts) session.inbox.receipts.add(packetId);
  for (const one of stored.deliveries) {
    const { isReleased, packetId, qos, retainedTopic = null, subscriptionIds = [] } = one;
    session.outbox.restore({
      packetId,
      qos,
      phase: isReleased ? "released" : "sent",
      message: null,
      place: one.topic === undefined ? -1 : places.numberOf(one.topic, one.partition!),
      offset: one.offset ?? -1,
      retainedTopic,
      subscriptionIds,
      retain: retainedTopic !== null,
      settle: null,
    });
  }
  const subscriptions = stored.subscriptions.map((one) => subscriptionOf(session, one, places));
  const withRetained = subscriptions.filter((_, index) => stored.subscriptions[index]!.isRetainedDue === true);
  return { session, subscriptions, withRetained };
}

function subscriptionOf(session: Session, stored: StoredSubscription, places: Places): Subscription {
  const {
    filter: text,
    hiddenTopics,
    id = 0,
    noLocal = false,
    qos,
    retainAsPublished = false,
    retainHandling = 0,
  } = stored;
  const [, share = null, filter = text] = /^\$share\/([^/]+)\/(.+)$/s.exec(text) ?? [];
  const hidden = hiddenTopics === undefined ? null : new Set(hiddenTopics);
  return {
    session,
    text,
    filter,
    share,
    id,
    qos,
    noLocal,
    retainAsPublished,
    retainHandling,
    hiddenTopics: hidden,
    start: stored.start === undefined ? null : places.positionsOf(stored.start),
  };
}
