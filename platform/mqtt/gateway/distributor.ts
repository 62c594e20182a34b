// Takes the records of all Kafka topics with messages, in the order in which they arrive, and gives them to the sessions that have subscribed to them.
//
// A session is live as long as its client takes each message immediately. If the client reads slowly or has too many unacknowledged messages, the session only
// remembers its positions, and nothing is copied for it. Later it continues from the recent batches in memory, or from Kafka if it is further behind. So a slow
// client costs hardly any memory, and delays nobody.
import type { Logger } from "@blumfeld/core/base";
import type { RecordCursor } from "@blumfeld/core/model";
import { limits } from "../base/limits.ts";
import { copyOf, isBehind, laterOf, type Places } from "../base/places.ts";
import { bytesOf } from "../session/message-bytes.ts";
import type { Session, Subscription } from "../session/session.ts";
import type { TopicRules } from "../topics/topic-rules.ts";
import { AttributesReader, type Message } from "./message.ts";
import type { History, RecordBatch } from "./ports.ts";
import { RecentBatches } from "./recent-batches.ts";
import type { Sending } from "./sending.ts";
import type { SubscriptionIndex } from "./subscription-index.ts";

export interface DistributorParts {
  readonly places: Places;
  readonly rules: TopicRules;
  readonly index: SubscriptionIndex;
  readonly sending: Sending;
  readonly history: History;
  readonly logger: Logger;
  /** Calls the function back in a later turn of the event loop. */
  readonly later: (callback: () => void) => void;
  /**
   * For each partition, the offset at which the gateway begins to read. The index is the partition's number in `Places`, which numbers the partitions of all
   * topics.
   */
  readonly start: Float64Array;
  /** Called when a partition continues at an earlier offset than it had reached, before its records are given to the sessions. */
  readonly onRewound: (place: number, offset: number) => void;
}

const namesMax = 10_000;
const nameBytesMax = 512;

export class Distributor {
  /**
   * For each partition, the offset after the last record that was given to the sessions. The index is the partition's number in `Places`, which numbers the
   * partitions of all topics.
   */
  head: Float64Array;
  readonly counts = { records: 0, unnamed: 0, skipped: 0, lost: 0 };
  readonly #parts: DistributorParts;
  readonly #recent: RecentBatches;
  readonly #attributes = new AttributesReader();
  /** MQTT topic names, by Kafka topic and record key. */
  readonly #names = new Map<string, Map<string, string | null>>();
  /**
   * Sessions with messages in their `backlog`: these were read from Kafka for clients that are far behind, and still wait in memory. The session that has had
   * such messages for longest comes first.
   */
  readonly #withBacklog = new Set<Session>();
  #backlogBytes = 0;

  constructor(parts: DistributorParts) {
    this.#parts = parts;
    this.head = copyOf(parts.start);
    this.#recent = new RecentBatches(limits.recentBytesMax, parts.start);
  }

  get recentBytes(): number {
    return this.#recent.keptBytes;
  }

  /** Gives the records of a partition's next batch to the sessions. */
  onBatch(batch: RecordBatch): void {
    const { place } = batch;
    if (place >= this.head.length) {
      this.head = copyOf(this.head, this.#parts.places.all.length);
      this.#recent.grow(this.head.length);
    }
    if (batch.nextOffset <= this.head[place]!) this.#rewindTo(batch);
    // No client has a subscription, so the records need neither be decoded nor kept.
    if (this.#parts.index.size === 0) {
      this.#recent.skip(batch);
      this.head[place] = Math.max(this.head[place]!, batch.nextOffset);
      return;
    }
    this.#recent.add(batch);
    const cursor = batch.cursor();
    while (cursor.next()) {
      const { offset } = cursor;
      if (offset < this.head[place]!) continue;
      this.head[place] = offset + 1;
      this.counts.records++;
      const name = this.nameOf(place, cursor);
      if (name === null) {
        this.counts.unnamed++;
        continue;
      }
      const targets = this.#parts.index.targetsOf(name);
      if (targets.length === 0) continue;
      const message = this.messageOf(name, place, cursor);
      for (const { session, subscriptions } of targets) {
        if (!session.isLive || (session.ahead !== null && offset < (session.ahead[place] ?? 0))) continue;
        if (!this.#parts.sending.offer(session, message, subscriptions)) this.#fallBehind(session, message);
      }
    }
    if (cursor.problem !== null)
      this.#parts.logger.warn(
        { ...this.#parts.places.all[place], problem: cursor.problem.toString() },
        "skipped damaged records",
      );
    this.head[place] = Math.max(this.head[place]!, batch.nextOffset);
  }

  /** Sends the client what its session has not read yet. Call this when the client can take more. */
  pump(session: Session): void {
    if (session.client === null || session.isReading) return;
    if (!this.#sendRetained(session) || !this.#sendBacklog(session)) return;
    if (session.positions === null) return;
    // Partitions may have been added since the session's positions were noted.
    if (session.positions.length < this.head.length) session.positions = copyOf(session.positions, this.head.length);
    this.#catchUp(session, session.positions);
  }

  /** For each partition, the offset below which the session has taken every record. */
  positionsOf(session: Session): Float64Array {
    if (session.positions === null) return session.ahead === null ? this.head : laterOf(this.head, session.ahead);
    const positions = copyOf(session.positions, this.head.length);
    for (const { message } of session.backlog)
      positions[message.place] = Math.min(positions[message.place]!, message.offset);
    return positions;
  }

  /** Called when the session has no connection any more. Notes how far the session has read, and frees the memory of its messages. */
  detach(session: Session): void {
    session.positions = copyOf(this.positionsOf(session));
    this.#dropBacklog(session);
    session.unrepeated = [];
    for (const delivery of session.outbox.all()) session.outbox.forget(delivery);
  }

  messageOf(topic: string, place: number, cursor: RecordCursor): Message {
    const payload = cursor.value ?? noBytes;
    return { topic, payload, attributes: this.#attributes.read(cursor), place, offset: cursor.offset };
  }

  /** Returns the MQTT topic name of a record. Null if none of the gateway's rules gives the record a name. */
  nameOf(place: number, cursor: RecordCursor): string | null {
    const { topic } = this.#parts.places.all[place]!;
    const { buffer, keyLength, keyPosition } = cursor;
    const stated = this.#parts.rules.ambiguousTopics.has(topic) ? this.#attributes.read(cursor).statedName : undefined;
    if (keyLength < 0 || keyLength > nameBytesMax || stated !== undefined)
      return this.#parts.rules.nameOf(topic, cursor.key?.toString("utf8") ?? null, stated);
    let names = this.#names.get(topic);
    if (names === undefined) {
      names = new Map();
      this.#names.set(topic, names);
    }
    const raw = buffer.toString("latin1", keyPosition, keyPosition + keyLength);
    let name = names.get(raw);
    if (name === undefined) {
      name = this.#parts.rules.nameOf(topic, buffer.toString("utf8", keyPosition, keyPosition + keyLength));
      if (names.size >= namesMax) names.clear();
      names.set(raw, name);
    }
    return name;
  }

  /** Called with a batch whose offsets this gateway has read before: an election has truncated the partition. Its records are new ones. */
  #rewindTo(batch: RecordBatch): void {
    const cursor = batch.cursor();
    this.rewind(batch.place, cursor.next() ? cursor.offset : batch.nextOffset);
  }

  /** Called when a partition has other records than before from this offset on. */
  rewind(place: number, offset: number): void {
    if (offset < (this.head[place] ?? 0)) {
      this.#parts.logger.warn(
        { ...this.#parts.places.all[place], offset },
        "a partition continues at an earlier offset",
      );
      this.head[place] = offset;
      this.#recent.rewind(place, offset);
    }
    this.#parts.onRewound(place, offset);
  }

  #fallBehind(session: Session, { offset, place }: Message): void {
    const positions = copyOf(this.positionsOf(session));
    positions[place] = offset;
    session.positions = positions;
    session.batchNumber = this.#recent.last;
    session.isChanged = true;
  }

  /** Sends the retained messages that new subscriptions still have to get. Returns false if the client can take no more for now. */
  #sendRetained(session: Session): boolean {
    while (session.retained.length > 0) {
      if (!this.#parts.sending.canTake(session)) return false;
      const [{ messages, subscription }] = session.retained as [Session["retained"][number]];
      const next = messages.next();
      if (next.done === true) {
        session.retained.shift();
        // The stored session says for which subscriptions retained messages are still to be sent. That has changed, so the session has to be stored again.
        session.isChanged = true;
      } else this.#parts.sending.sendRetained(session, next.value, subscription);
    }
    return true;
  }

  #sendBacklog(session: Session): boolean {
    let count = 0;
    for (const { message, subscriptions } of session.backlog) {
      if (!this.#parts.sending.offer(session, message, subscriptions)) break;
      this.#addBacklogBytes(session, -bytesOf(message));
      count++;
    }
    session.backlog.splice(0, count);
    if (session.backlog.length > 0) return false;
    this.#dropBacklog(session);
    return true;
  }

  #catchUp(session: Session, positions: Float64Array): void {
    if (!this.#recent.covers(positions)) {
      if ([...session.subscriptions.values()].some(({ qos }) => qos > 0)) return this.#readHistory(session, positions);
      // Messages of QoS 0 are not kept for clients that are too slow.
      this.counts.skipped++;
      session.positions = null;
      return;
    }
    let left = limits.scannedRecordsMax;
    let number = Math.max(session.batchNumber, this.#recent.first);
    for (; number <= this.#recent.last; number++) {
      session.batchNumber = number;
      const batch = this.#recent.get(number);
      const { place } = batch;
      if (batch.nextOffset <= positions[place]!) continue;
      if (left < 0) return this.#parts.later(() => this.pump(session));
      const cursor = batch.cursor();
      while (cursor.next()) {
        const { offset } = cursor;
        if (offset < positions[place]!) continue;
        left--;
        const waiting = this.#wanted(session, place, cursor);
        if (waiting !== null && !this.#parts.sending.offer(session, waiting.message, waiting.subscriptions)) return;
        positions[place] = offset + 1;
      }
      positions[place] = batch.nextOffset;
    }
    session.positions = null;
    session.ahead = isBehind(this.head, positions) ? positions : null;
    session.isChanged = true;
  }

  #wanted(
    session: Session,
    place: number,
    cursor: RecordCursor,
  ): { message: Message; subscriptions: readonly Subscription[] } | null {
    const name = this.nameOf(place, cursor);
    if (name === null) return null;
    const subscriptions = this.#parts.index.subscriptionsOf(session, name);
    return subscriptions.length === 0 ? null : { message: this.messageOf(name, place, cursor), subscriptions };
  }

  #readHistory(session: Session, positions: Float64Array): void {
    session.isReading = true;
    const { client } = session;
    this.#makeRoom(session);
    const until = copyOf(this.head);
    let isStopped = false;
    this.#parts.history.read({
      from: copyOf(positions, this.head.length),
      until,
      take: (batch) => {
        if (session.client !== client) return false;
        this.#takeHistory(session, positions, batch);
        isStopped = session.backlogBytes >= limits.backlogBytesMax || session.backlog.length >= limits.backlogCountMax;
        return !isStopped;
      },
      lost: (place, offset) => {
        if (session.client !== client) return;
        const earlier = positions[place]!;
        positions[place] = offset;
        // The deleted records count as lost for this client. But if the client's position in the partition was 0, the partition was created after the client's
        // last connection, and they do not count.
        if (earlier === 0) return;
        this.counts.lost += offset - earlier;
        const fields = { clientId: session.clientId, ...this.#parts.places.all[place], count: offset - earlier };
        this.#parts.logger.warn(fields, "records were deleted before this client could read them");
      },
      done: (error) => {
        if (session.client !== client) return;
        session.isReading = false;
        if (error === null) {
          // The last offsets before `until` may hold transaction markers instead of records. So move the positions to `until`.
          if (!isStopped) session.positions = laterOf(positions, until);
          return this.pump(session);
        }
        this.#parts.logger.warn({ clientId: session.clientId, err: error }, "older messages could not be read");
        client?.disconnectForError("older messages cannot be read from Kafka now");
      },
    });
  }

  #takeHistory(session: Session, positions: Float64Array, batch: RecordBatch): void {
    const { place } = batch;
    const cursor = batch.cursor();
    while (cursor.next()) {
      const { offset } = cursor;
      if (offset < positions[place]!) continue;
      const waiting = this.#wanted(session, place, cursor);
      positions[place] = offset + 1;
      if (waiting === null || waiting.message.attributes.qos === 0) continue;
      if (!waiting.subscriptions.some(({ qos }) => qos > 0)) continue;
      // The payload is copied, because a view of it would keep the whole batch in memory.
      const message = { ...waiting.message, payload: Buffer.from(waiting.message.payload) };
      session.backlog.push({ message, subscriptions: waiting.subscriptions });
      this.#addBacklogBytes(session, bytesOf(message));
    }
    positions[place] = Math.max(positions[place]!, batch.nextOffset);
    if (session.backlog.length > 0) this.#withBacklog.add(session);
  }

  #addBacklogBytes(session: Session, bytes: number): void {
    session.backlogBytes += bytes;
    this.#backlogBytes += bytes;
  }

  #dropBacklog(session: Session): void {
    this.#addBacklogBytes(session, -session.backlogBytes);
    session.backlog = [];
    this.#withBacklog.delete(session);
  }

  #makeRoom(reader: Session): void {
    for (const session of this.#withBacklog) {
      if (this.#backlogBytes < limits.backlogBytesAllMax) return;
      if (session === reader || session.isReading) continue;
      session.positions = this.positionsOf(session);
      this.#dropBacklog(session);
    }
  }
}

const noBytes = Buffer.alloc(0);
