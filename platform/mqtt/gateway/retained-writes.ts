// Writes retained messages outside of transactions. The retained copy is written only after Kafka has taken the message
// itself: a message that its topic refuses must not replace the retained one, nor reach later subscribers.
import type { ProducerRecord } from "@blumfeld/client";
import type { MessageLog, Written } from "./ports.ts";

/** The write of a retained copy. `begin` is null until the result of its message is known. */
interface Turn {
  begin: (() => void) | null;
}

export class RetainedWrites {
  readonly #log: MessageLog;
  /** The copies that wait, by their MQTT topic name. They keep their order, so that the newest one is retained. */
  readonly #turns = new Map<string, Turn[]>();

  constructor(log: MessageLog) {
    this.#log = log;
  }

  write(topic: string, message: ProducerRecord, copy: ProducerRecord, done: Written): void {
    const turn = this.#enqueue(topic);
    this.#log.write([message], (failure, placed) => {
      const writeCopy = (): void =>
        this.#log.write([copy], (copyFailure, copyPlaced) => done(copyFailure, [...placed, ...copyPlaced]));
      turn.begin = failure === null ? writeCopy : () => done(failure, []);
      this.#advance(topic);
    });
  }

  /** Nobody is told what becomes of a message of QoS 0, so its copy only waits for earlier ones. */
  writeUnacknowledged(topic: string, message: ProducerRecord, copy: ProducerRecord): void {
    this.#log.writeUnacknowledged(message);
    this.#enqueue(topic).begin = () => this.#log.writeUnacknowledged(copy);
    this.#advance(topic);
  }

  #enqueue(topic: string): Turn {
    const turn: Turn = { begin: null };
    const turns = this.#turns.get(topic);
    if (turns === undefined) this.#turns.set(topic, [turn]);
    else turns.push(turn);
    return turn;
  }

  #advance(topic: string): void {
    const turns = this.#turns.get(topic)!;
    const waitingIndex = turns.findIndex(({ begin }) => begin === null);
    const due = turns.splice(0, waitingIndex === -1 ? turns.length : waitingIndex);
    if (turns.length === 0) this.#turns.delete(topic);
    for (const { begin } of due) begin!();
  }
}
