// Warns about topics that an application needs and that do not exist, and decides when it has waited too long for them.
import type { Admin } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { StreamsError } from "../errors.ts";
import { alert } from "./alerts.ts";

/** If records are not acknowledged after this time, their topics are looked up. */
const suspiciousMs = 1000;

export interface MissingTopicsOptions {
  readonly admin: Admin;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly taskTimeoutMs: number;
}

export class MissingTopics {
  /** Called when records turn out to wait for a topic that does not exist. */
  onStuck: () => void = () => {};
  readonly #options: MissingTopicsOptions;
  readonly #missing = new Set<string>();
  /** The sends that wait for a topic that does not exist. */
  readonly #stuck = new Set<Promise<unknown>>();
  #sourcesMissingSinceMs: number | null = null;

  constructor(options: MissingTopicsOptions) {
    this.#options = options;
  }

  get isStuck(): boolean {
    return this.#stuck.size > 0;
  }

  /** Warns once about each of these topics that does not exist. Returns those. Never rejects. */
  async look(topics: readonly string[]): Promise<string[]> {
    const { admin, logger } = this.#options;
    if (topics.length === 0) return [];
    // If no broker answers, the clients that use the topics report that.
    const described = await admin.describeTopics([...new Set(topics)]).catch(() => []);
    return described.flatMap(({ error, name: topic }) => {
      if (error?.code !== "UNKNOWN_TOPIC_OR_PARTITION") {
        this.#missing.delete(topic);
        return [];
      }
      if (!this.#missing.has(topic))
        logger.warn(
          { ...alert, topic },
          `the topic ${topic} does not exist, and the application waits for it: create it`,
        );
      this.#missing.add(topic);
      return [topic];
    });
  }

  /** Looks up the topics of these records if `sent` takes long. Returns `sent`. */
  watch<Result>(records: readonly { readonly topic: string }[], sent: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const timer = setTimeout(async () => {
      const missing = await this.look(records.map(({ topic }) => topic));
      if (isSettled || missing.length === 0) return;
      this.#stuck.add(sent);
      this.onStuck();
    }, suspiciousMs);
    const end = () => {
      isSettled = true;
      clearTimeout(timer);
      this.#stuck.delete(sent);
    };
    sent.then(end, end);
    return sent;
  }

  /** Called each time the group reports that source topics are missing. Returns an error after `taskTimeoutMs`. */
  onMissingSources(topics: readonly string[], detail: string): StreamsError | null {
    const { clock, taskTimeoutMs } = this.#options;
    if (this.#sourcesMissingSinceMs === null) void this.look(topics);
    this.#sourcesMissingSinceMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - this.#sourcesMissingSinceMs < taskTimeoutMs) return null;
    const names = topics.filter((topic) => this.#missing.has(topic)).join(", ");
    return new StreamsError(
      `source topics are still missing after taskTimeoutMs, ${taskTimeoutMs} ms (${names || detail}): create them, and start the application again`,
    );
  }

  /** Called when the group has divided its tasks. */
  onSourcesFound(): void {
    this.#sourcesMissingSinceMs = null;
  }
}
