// Limits how far the consumer of a shared subscription reads beyond its oldest unacknowledged message. The consumer keeps all later records in memory until it
// can commit that message's offset, including those that are already acknowledged.

/** Hands a record on. `done` must be called when the record is acknowledged; further calls have no effect. */
type Deliver = (done: () => void) => void;

interface Source {
  pause(): void;
  resume(): void;
}

export class ReadAhead {
  readonly #bytesMax: number;
  readonly #source: Source;
  /** The unacknowledged records, the oldest first. Each has the value that `deliveredBytes` had before it. */
  readonly #open = new Set<{ readonly before: number }>();
  readonly #parked: { readonly bytes: number; readonly deliver: Deliver }[] = [];
  #deliveredBytes = 0;
  #isDelivering = false;
  #isPaused = false;

  constructor(bytesMax: number, source: Source) {
    this.#bytesMax = bytesMax;
    this.#source = source;
  }

  /** Hands the record on, now or when there is room. Records keep their order. */
  add(bytes: number, deliver: Deliver): void {
    this.#parked.push({ bytes, deliver });
    this.#deliverParked();
    if (this.#parked.length === 0) return;
    this.#isPaused = true;
    this.#source.pause();
  }

  get #hasRoom(): boolean {
    for (const oldest of this.#open) return this.#deliveredBytes - oldest.before < this.#bytesMax;
    return true;
  }

  #deliverParked(): void {
    // A record may be acknowledged while it is handed on. The loop below is then already running.
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    try {
      while (this.#parked.length > 0 && this.#hasRoom) {
        const { bytes, deliver } = this.#parked.shift()!;
        const record = { before: this.#deliveredBytes };
        this.#open.add(record);
        this.#deliveredBytes += bytes;
        deliver(() => {
          if (this.#open.delete(record)) this.#deliverParked();
        });
      }
    } finally {
      this.#isDelivering = false;
    }
    if (!this.#isPaused || this.#parked.length > 0) return;
    this.#isPaused = false;
    this.#source.resume();
  }
}
