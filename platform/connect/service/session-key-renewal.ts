// Renews the secret that workers sign their requests to each other with (`inter.worker.key.ttl.ms`). Only the leader does so: it writes the new secret to the
// config topic, where all workers read it.
import type { Clock, Logger, Random, TimerHandle, Timers } from "@blumfeld/core/base";
import type { SessionKey } from "../topics/config-records.ts";

export interface SessionKeyRules {
  /** How long a key is used before it is replaced. */
  readonly sessionKeyMsMax: number;
  readonly sessionKeyBytes: number;
  readonly sessionKeyAlgorithm: string;
}

export interface SessionKeyParts {
  readonly rules: SessionKeyRules;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Returns the session key that is in use now; null if there is none. */
  readonly present: () => SessionKey | null;
  /** Whether there are connectors. Without any, the key authorizes nothing, and an idle worker should write nothing. */
  readonly isInUse: () => boolean;
  /** Writes a new key to the config topic. */
  readonly write: (sessionKey: SessionKey) => Promise<void>;
}

/** The shortest time between two checks of the key's age, also after an error. */
const lookMsMin = 1_000;

export class SessionKeyRenewal {
  readonly #parts: SessionKeyParts;
  #timer: TimerHandle | null = null;
  #hasEnded = true;

  constructor(parts: SessionKeyParts) {
    this.#parts = parts;
  }

  /** Resolves when there is a session key that is not too old. From then on, the key is replaced in time, until `end` is called. */
  async begin(): Promise<void> {
    this.end();
    this.#hasEnded = false;
    await this.#renew();
    // The worker may have been closed meanwhile. A timer would then keep the process alive.
    if (!this.#hasEnded) this.#look();
  }

  end(): void {
    this.#hasEnded = true;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #look(): void {
    this.#timer?.cancel();
    const { logger, timers } = this.#parts;
    const timer = timers.after(Math.max(lookMsMin, this.#leftMs()), async () => {
      try {
        await this.#renew();
      } catch (error) {
        logger.warn({ err: error }, "the key for requests between workers was not renewed; it is tried again");
      }
      if (this.#timer === timer) this.#look();
    });
    this.#timer = timer;
  }

  #leftMs(): number {
    const { clock, present, rules } = this.#parts;
    const key = present();
    return key === null ? 0 : key.createdMs + rules.sessionKeyMsMax - clock.wallMs();
  }

  async #renew(): Promise<void> {
    if (this.#leftMs() > 0) return;
    const { clock, isInUse, present, random, rules, write } = this.#parts;
    if (present() !== null && !isInUse()) return;
    await write({
      key: random.bytes(rules.sessionKeyBytes),
      algorithm: rules.sessionKeyAlgorithm,
      createdMs: clock.wallMs(),
    });
  }
}
