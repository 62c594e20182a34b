// What a running connector has to tell its user without failing. Each notice is logged once and shown in the task's
// status until it is withdrawn or the task ends.
import type { Logger } from "@blumfeld/core/base";

const shownMax = 10;

export class Notices {
  readonly #logger: Pick<Logger, "warn"> | undefined;
  readonly #bySubject = new Map<string, string>();
  #text: string | null = null;

  constructor(logger?: Pick<Logger, "warn">) {
    this.#logger = logger;
  }

  /** Replaces the notice about a subject. Null withdraws it. */
  set(subject: string, text: string | null): void {
    if ((this.#bySubject.get(subject) ?? null) === text) return;
    if (text === null) this.#bySubject.delete(subject);
    else {
      this.#bySubject.set(subject, text);
      this.#logger?.warn({}, text);
    }
    const shown = [...this.#bySubject.values()].slice(0, shownMax);
    const rest = this.#bySubject.size - shown.length;
    if (rest > 0) shown.push(`The worker's log has ${rest} more of these warnings.`);
    this.#text = shown.length === 0 ? null : shown.join("\n");
  }

  /** The notices, one in each line. Null if there are none. */
  get text(): string | null {
    return this.#text;
  }
}
