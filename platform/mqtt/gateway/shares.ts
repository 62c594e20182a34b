// Shared subscriptions. All subscriptions with the same text `$share/NAME/FILTER` are a consumer group of Kafka with this name. Kafka divides the partitions
// among the gateways that have connected members, and each gateway gives a message to its member with the fewest unacknowledged messages, or in turn.
//
// Kafka can commit a group's offset only up to the first unacknowledged message. So if a member is late with an acknowledgement, the group goes on without it.
import { type Clock, type Logger, shareOf } from "@blumfeld/core/base";
import { limits } from "../base/limits.ts";
import type { Places } from "../base/places.ts";
import { type Session, type Subscription, userNameOf } from "../session/session.ts";
import { matches } from "../topics/topic-name.ts";
import type { TopicRules } from "../topics/topic-rules.ts";
import { attributesOf, type Message } from "./message.ts";
import type { Groups, SharedRecord } from "./ports.ts";
import type { Sending } from "./sending.ts";

export interface SharesParts {
  readonly clock: Clock;
  readonly groups: Groups;
  readonly logger: Logger;
  readonly places: Places;
  readonly rules: TopicRules;
  readonly sending: Sending;
  /** Whether a session of another gateway has this shared subscription. */
  readonly isUsedElsewhere: (text: string) => boolean;
}

interface Waiting {
  readonly message: Message;
  readonly settle: () => void;
}

/** A message that a member has got and not acknowledged. */
interface Held {
  readonly waiting: Waiting;
  readonly member: Subscription;
  readonly sinceMs: number;
  /** Whether the group has gone on without this member's acknowledgement. */
  isPassed: boolean;
}

/** Whether a member is connected, and has the rights to be one. */
const isPresent = ({ isBarred, session }: Subscription): boolean => session.client !== null && isBarred !== true;

/** Rights by name change at once, and `isBarred` follows some seconds later. */
const mayTake = (member: Subscription, name: string): boolean =>
  isPresent(member) && member.session.client!.names?.readable.has(name) !== false;

class Group {
  readonly members: Subscription[] = [];
  readonly #text: string;
  readonly #filter: string;
  readonly #topics: readonly string[];
  readonly #parts: SharesParts;
  /** Messages that no member can take now. There are never many, because only a limited number is read ahead. */
  #waiting: Waiting[] = [];
  /** The unacknowledged messages, the oldest first. */
  readonly #held = new Set<Held>();
  /** The sessions that are late with an acknowledgement. They get messages only if no other member is connected. */
  readonly #late = new Set<Session>();
  #nextMember = 0;
  /** When to read again after the consumer has failed. Infinity if it has not. */
  #retryAtMs = Number.POSITIVE_INFINITY;
  #stopReading: (() => void) | null = null;

  constructor({ filter, text }: Subscription, parts: SharesParts) {
    this.#text = text;
    this.#filter = filter;
    this.#topics = parts.rules.topicsFor(filter);
    this.#parts = parts;
  }

  prepare(done: (isReady: boolean) => void): void {
    this.#parts.groups.prepare(this.#text, this.#topics, done);
  }

  /**
   * Reads messages for this shared subscription, with its consumer group in Kafka, as long as at least one member of the subscription is connected to this
   * gateway.
   */
  refresh(): void {
    const isWanted = this.members.some(isPresent);
    if (isWanted === (this.#stopReading !== null)) return;
    if (!isWanted) return this.#stop();
    const { clock, groups } = this.#parts;
    const onRecord = (record: SharedRecord, settle: () => void): void => this.#onRecord(record, settle);
    this.#stopReading = groups.read(this.#text, this.#topics, onRecord, () => {
      this.#stop();
      this.#retryAtMs = clock.monotonicMs() + limits.sharedRetryMs;
    });
  }

  #stop(): void {
    this.#stopReading?.();
    this.#stopReading = null;
    // No client has acknowledged these messages, so Kafka delivers them again.
    this.#waiting = [];
    this.#held.clear();
  }

  tick(nowMs: number): void {
    if (nowMs >= this.#retryAtMs) {
      this.#retryAtMs = Number.POSITIVE_INFINITY;
      this.refresh();
    }
    const overdue = [...this.#held].filter(({ sinceMs }) => nowMs - sinceMs >= limits.sharedAckMsMax);
    this.#late.clear();
    for (const { member } of overdue) this.#late.add(member.session);
    for (const held of overdue) held.isPassed ||= this.#pass(held);
    this.pump();
  }

  /** Lets the group go on without a late acknowledgement. Returns false if it cannot do that now. */
  #pass({ member, waiting }: Held): boolean {
    // A message of QoS 2 must not go to a second client.
    if (Math.min(member.qos, waiting.message.attributes.qos) === 2) {
      // A session that outlives its connection settles the message when Kafka has stored the session.
      if (member.session.isPersistent) return false;
      waiting.settle();
      return true;
    }
    const punctual = this.#readersOf(waiting.message).filter(({ session }) => !this.#late.has(session));
    return this.#offer(waiting, punctual);
  }

  pump(): void {
    let count = 0;
    while (count < this.#waiting.length && this.#dispatch(this.#waiting[count]!)) count++;
    this.#waiting.splice(0, count);
  }

  #onRecord({ headers, key, offset, partition, topic, value }: SharedRecord, settle: () => void): void {
    const attributes = attributesOf(headers);
    const name = this.#parts.rules.nameOf(topic, key, attributes.statedName);
    if (name === null || !matches(this.#filter, name)) return settle();
    const place = this.#parts.places.numberOf(topic, partition);
    const message = { topic: name, payload: value ?? noBytes, attributes, place, offset };
    this.#give({ message, settle });
  }

  #give(waiting: Waiting): void {
    if (this.#waiting.length > 0 || !this.#dispatch(waiting)) this.#waiting.push(waiting);
  }

  /** Gives the message to a member of the shared subscription that can take it. Returns false if the message has to wait for one. */
  #dispatch(waiting: Waiting): boolean {
    const readers = this.#readersOf(waiting.message);
    if (readers.length === 0 && this.members.some((member) => mayTake(member, waiting.message.topic))) {
      waiting.settle();
      return true;
    }
    const punctual = this.#late.size === 0 ? readers : readers.filter(({ session }) => !this.#late.has(session));
    return this.#offer(waiting, punctual.length > 0 ? punctual : readers);
  }

  /** The connected members that may read the message. */
  #readersOf({ place, topic: name }: Message): readonly Subscription[] {
    const { topic } = this.#parts.places.all[place]!;
    return this.members.filter((member) => mayTake(member, name) && !member.hiddenTopics?.has(topic));
  }

  /** Sends the message to the member with the fewest unacknowledged messages. Returns false if none of the members can take it now. */
  #offer(waiting: Waiting, members: readonly Subscription[]): boolean {
    const { clock, sending } = this.#parts;
    let member: Subscription | null = null;
    for (let tries = 0; tries < members.length; tries++) {
      const one = members[(this.#nextMember + tries) % members.length]!;
      if (sending.canTake(one.session) && (member === null || one.session.outbox.size < member.session.outbox.size))
        member = one;
    }
    if (member === null) return false;
    this.#nextMember = members.indexOf(member) + 1;
    const held: Held = { waiting, member, sinceMs: clock.monotonicMs(), isPassed: false };
    this.#held.add(held);
    const isSent = sending.offerShared(member, waiting.message, (isTaken) => {
      if (!this.#held.delete(held)) return;
      if (isTaken) waiting.settle();
      else if (!held.isPassed) this.#give(waiting);
    });
    if (!isSent) this.#held.delete(held);
    return isSent;
  }
}

const noBytes = Buffer.alloc(0);

export class Shares {
  readonly #parts: SharesParts;
  readonly #groups = new Map<string, Group>();

  constructor(parts: SharesParts) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#groups.size;
  }

  /** Whether the session may have one more shared subscription with this text. */
  hasRoom(session: Session, text: string, userPercent: number): boolean {
    if ([...this.#of(session)].length >= limits.clientSharesMax) return false;
    if (this.#groups.has(text)) return true;
    if (this.#groups.size >= limits.sharesMax) return false;
    const userName = userNameOf(session);
    if (userName === null) return true;
    // A group counts for the user of its oldest member.
    const own = [...this.#groups.values()].filter(({ members }) => userNameOf(members[0]!.session) === userName);
    return own.length < shareOf(limits.sharesMax, userPercent);
  }

  /** Looks for late acknowledgements, and reads again for groups whose consumers have failed. Called every second. */
  tick(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const group of this.#groups.values()) group.tick(nowMs);
  }

  add(subscription: Subscription): void {
    if (subscription.share === null) return;
    let group = this.#groups.get(subscription.text);
    if (group === undefined) {
      group = new Group(subscription, this.#parts);
      this.#groups.set(subscription.text, group);
    }
    if (subscription.qos === 2 && !group.members.some(({ qos }) => qos === 2))
      this.#parts.logger.warn(
        { clientId: subscription.session.clientId, subscription: subscription.text },
        "a shared subscription asks for QoS 2, but its members can get messages twice after a gateway has failed. Make their work repeatable, or use a subscription that is not shared",
      );
    group.members.push(subscription);
  }

  /** Removes a subscription from its group. `isEnded`: the subscription has ended, and has not moved to another gateway. */
  remove(subscription: Subscription, isEnded: boolean): void {
    const group = subscription.share === null ? undefined : this.#groups.get(subscription.text);
    if (group === undefined) return;
    group.members.splice(group.members.indexOf(subscription), 1);
    if (group.members.length > 0) return group.refresh();
    this.#groups.delete(subscription.text);
    group.refresh();
    if (isEnded && !this.#parts.isUsedElsewhere(subscription.text)) this.#parts.groups.forget(subscription.text);
  }

  /** Makes sure that the groups of these subscriptions have committed offsets in Kafka, and begins to read for them. Calls back when that is done. */
  prepare(subscriptions: readonly Subscription[], done: (isReady: boolean) => void): void {
    let left = subscriptions.length;
    let isReady = true;
    for (const { text } of subscriptions) {
      const group = this.#groups.get(text)!;
      group.prepare((isPrepared) => {
        isReady &&= isPrepared;
        if (isPrepared) group.refresh();
        if (--left === 0) done(isReady);
      });
    }
  }

  /** Updates the shared subscriptions of the session. Called when the session's client has connected or disconnected. */
  refresh(session: Session): void {
    for (const group of this.#of(session)) group.refresh();
  }

  /** Called when the session's client can take more messages. */
  pump(session: Session): void {
    for (const group of this.#of(session)) group.pump();
  }

  *#of({ subscriptions }: Session): Generator<Group> {
    if (this.#groups.size === 0) return;
    for (const { share, text } of subscriptions.values()) {
      const group = share === null ? undefined : this.#groups.get(text);
      if (group !== undefined) yield group;
    }
  }
}
