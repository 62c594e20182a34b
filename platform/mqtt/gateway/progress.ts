// How far this gateway has written and read the Kafka topics with messages. Stores the gateway's own record in the topic of sessions, so that its sessions can
// continue at the right offsets after a crash.
import type { RecordMetadata } from "@blumfeld/client";
import { copyOf, isBehind, laterOf } from "../base/places.ts";
import type { Session } from "../session/session.ts";
import { sessionKey } from "../session/session-row.ts";
import type { Gateway } from "./gateway.ts";
import type { Written } from "./ports.ts";

export class Progress {
  readonly #gateway: Gateway;
  /**
   * For each partition, the offset after the last message that this gateway has written. The index is the partition's number in `Places`, which numbers the
   * partitions of all topics.
   */
  #written: Float64Array;
  #storedHead: Float64Array;

  constructor(gateway: Gateway, start: Float64Array) {
    this.#gateway = gateway;
    this.#written = copyOf(start);
    this.#storedHead = copyOf(start);
  }

  noteWritten(placed: readonly RecordMetadata[]): void {
    const { places, settings } = this.#gateway;
    for (const { offset, partition, topic } of placed) {
      if (offset < 0 || topic === settings.sessionsTopic || topic === settings.retainedTopic) continue;
      const place = places.numberOf(topic, partition);
      if (place >= this.#written.length) this.#written = copyOf(this.#written, places.all.length);
      this.#written[place] = Math.max(this.#written[place]!, offset + 1);
    }
  }

  /**
   * The positions at which a new subscription begins. Every message that was acknowledged to its sender before the subscription is before these positions, so
   * the subscription gets none of them. Null: the subscription begins with the next record that the session gets.
   */
  startFor(session: Session): Float64Array | null {
    const { head } = this.#gateway.distributor;
    return session.isLive && !isBehind(head, this.#written) ? null : laterOf(head, this.#written);
  }

  /** Called when a partition continues at an earlier offset, for example because its topic was created again. Moves all later positions back to that offset. */
  rewind(place: number, offset: number): void {
    const { places, sessions, state } = this.#gateway;
    const lower = (positions: Float64Array | null): void => {
      if (positions !== null && (positions[place] ?? 0) > offset) positions[place] = offset;
    };
    lower(this.#written);
    // A topic that was created again continues at 0.
    if (offset > 0 && [...sessions.values()].some(({ positions }) => (positions?.[place] ?? 0) > offset))
      places.onDiverged(places.all[place]!, offset);
    for (const session of sessions.values()) {
      lower(session.positions);
      lower(session.ahead);
      for (const { start } of session.subscriptions.values()) lower(start);
      if (session.isPersistent && session.nextOwner === null) state.save(session);
    }
    this.writeRow();
  }

  /**
   * Stores the sessions that have changed. Also stores up to which offsets this gateway has given records to its live sessions, which get each record as soon
   * as it arrives. After a crash the sessions continue from there.
   */
  store(): void {
    const { clients, distributor } = this.#gateway;
    const connected = (): Session[] =>
      [...clients].flatMap(({ session }) => (session?.isPersistent === true ? [session] : []));
    const isDue = (session: Session): boolean => session.isChanged || !session.isLive;
    const sessions = connected();
    if (sessions.length === 0 || !(sessions.some(isDue) || isBehind(this.#storedHead, distributor.head))) return;
    this.writeRow(() => connected().filter(isDue));
  }

  /** Writes the gateway's record, together with the sessions that `changed` returns. With `onStopped`, the record says that the gateway has shut down. */
  writeRow(changed: () => readonly Session[] = () => [], onStopped?: () => void): void {
    const { distributor, places, ports, settings, state } = this.#gateway;
    const { clusterId, name, sessionsTopic: topic, transactionalId } = settings;
    const isStopped = onStopped !== undefined;
    let sessions: readonly Session[] = [];
    const records = () => {
      this.#storedHead = copyOf(distributor.head);
      const positions = places.stored(this.#storedHead);
      const value = JSON.stringify({ name, transactionalId, positions, isStopped, clusterId });
      sessions = changed();
      const rows = sessions.map((session) => {
        session.isChanged = false;
        return { topic, key: sessionKey(session.clientId), value: this.#gateway.rowOf(session) };
      });
      return [{ topic, key: `gateway:${ports.members.self}`, value }, ...rows];
    };
    // If Kafka refuses one of the sessions, each is stored by itself, so that the others are not affected.
    const written: Written = (failure) => {
      if (failure !== null) for (const session of sessions) if (session.client !== null) state.save(session);
    };
    state.write("gateway", onStopped, records, written);
    // Nobody fences a gateway that has shut down, so it must not change a session afterwards.
    if (isStopped) state.endWith("gateway");
  }

  deleteRow(run: string): void {
    const record = { topic: this.#gateway.settings.sessionsTopic, key: `gateway:${run}`, value: null };
    this.#gateway.state.write(`gateway ${run}`, undefined, () => [record]);
  }
}
