// Repeats the messages that were in flight on a client's last connection, with their packet identifiers and in their order. Their content is read from Kafka,
// since a session without a connection keeps none in memory.
import type { Delivery } from "../session/outbox.ts";
import type { Session } from "../session/session.ts";
import type { Distributor } from "./distributor.ts";
import type { History } from "./ports.ts";
import type { Retained } from "./retained.ts";
import type { Sending } from "./sending.ts";

export interface RepeatingParts {
  readonly distributor: Distributor;
  readonly history: History;
  readonly retained: Retained;
  readonly sending: Sending;
}

const isWanted = ({ message, phase }: Delivery): boolean =>
  message === null && (phase === "sent" || phase === "storing");

/** Repeats the messages that were in flight on the client's last connection, as many as the client can take now. Then calls `done`. */
export function repeatDeliveries(session: Session, parts: RepeatingParts, done: () => void): void {
  const { distributor, history, retained, sending } = parts;
  const { client, outbox } = session;
  const missing = [...outbox.all()].filter(isWanted);
  const byPlace = new Map<string, Delivery>();
  const from = new Float64Array(distributor.head.length);
  const until = new Float64Array(distributor.head.length);
  for (const delivery of missing) {
    const { offset, place, retainedTopic } = delivery;
    if (retainedTopic !== null) {
      const message = retained.get(retainedTopic);
      if (message !== null) outbox.remember(delivery, message);
      continue;
    }
    byPlace.set(`${place} ${offset}`, delivery);
    from[place] = until[place] === 0 ? offset : Math.min(from[place]!, offset);
    until[place] = Math.max(until[place]!, offset + 1);
  }
  const finish = (): void => {
    session.isReading = false;
    let sentCount = 0;
    for (const delivery of [...outbox.all()]) {
      // Kafka no longer has this message, so it cannot be repeated.
      if (isWanted(delivery)) outbox.remove(delivery);
      else if (delivery.phase === "sent" && ++sentCount > outbox.receiveMaximum) session.unrepeated.push(delivery);
      else sending.repeat(session, delivery);
    }
    done();
  };
  if (byPlace.size === 0) return finish();
  session.isReading = true;
  history.read({
    from,
    until,
    take(batch) {
      const cursor = batch.cursor();
      while (cursor.next()) {
        const delivery = byPlace.get(`${batch.place} ${cursor.offset}`);
        const name = delivery === undefined ? null : distributor.nameOf(batch.place, cursor);
        if (name === null || delivery!.message !== null) continue;
        const message = distributor.messageOf(name, batch.place, cursor);
        if (session.client === client)
          outbox.remember(delivery!, { ...message, payload: Buffer.from(message.payload) });
      }
      return session.client === client;
    },
    lost() {},
    done(error) {
      if (session.client !== client) return;
      if (error === null) finish();
      else client?.disconnectForError("in-flight messages cannot be read from Kafka now");
    },
  });
}
