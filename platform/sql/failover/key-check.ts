// Warns a waiting gateway that lacks the key of a stored definition, while there is still time to copy that key.
import { housekeepingMs } from "@blumfeld/core/base";
import type { CopyParts } from "./job-copy.ts";
import { below, type JobTopics } from "./job-topics.ts";
import type { GuardedText } from "./records.ts";

const checkMs = 60_000;

export class KeyCheck {
  readonly #parts: CopyParts;
  readonly #topics: JobTopics;
  #dueMs = 0;
  #reported: readonly string[] = [];

  constructor(parts: CopyParts, topics: JobTopics) {
    this.#parts = parts;
    this.#topics = topics;
  }

  /** `own`: the gateway's group. A spare has none, and may get any. */
  async check(own: string | null): Promise<void> {
    const { clock, logger, timers } = this.#parts;
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = clock.monotonicMs() + housekeepingMs(timers, checkMs);
    await this.#topics
      .refresh("read_committed")
      .catch((err: unknown) => logger.info({ err }, "the keys of new definitions are checked later"));
    const groups = own === null ? [...this.#topics.gateways.keys()] : [own];
    const names = groups.flatMap((group) => this.#lockedIn(group));
    if (names.some((name) => !this.#reported.includes(name)))
      logger.warn(
        { names },
        "this gateway could not take over definitions with passwords: give it the other gateway's blumfeld.secrets.key.file",
      );
    this.#reported = names;
  }

  #lockedIn(group: string): string[] {
    return ["definition", "file"]
      .flatMap((kind) => [...below<GuardedText>(this.#topics.values, `${kind}/${group}/`)])
      .filter(([name, text]) => text.sealed !== undefined && this.#parts.texts.open(name, text) === null)
      .map(([name]) => name);
  }
}
