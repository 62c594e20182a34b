// Tells the user why a Kafka cluster keeps a statement waiting. The clients retry for a minute or more in silence.
import { Admin } from "@blumfeld/client";
import type { ConnectorHost } from "../connector.ts";
import { adminOptionsOf } from "./cluster-login.ts";

/** How long work may take before the cluster is probed, and how long the probe waits for an answer. */
const patienceMs = 2_000;
const probeMs = 2_000;

export class ClusterWatch {
  readonly #properties: ReadonlyMap<string, string>;
  readonly #host: Pick<ConnectorHost, "login" | "timers" | "warn">;
  /** Whether work is being watched. Work that overlaps with it gets no warning of its own. */
  #isWatching = false;

  constructor(properties: ReadonlyMap<string, string>, host: Pick<ConnectorHost, "login" | "timers" | "warn">) {
    this.#properties = properties;
    this.#host = host;
  }

  /** Settles like `work`. Warns if it takes long and the cluster does not answer, or lacks one of these topics. */
  async during<Result>(work: Promise<Result>, topics: readonly string[] = []): Promise<Result> {
    if (this.#isWatching || this.#host.warn === undefined) return work;
    this.#isWatching = true;
    const done = new AbortController();
    const timer = this.#host.timers.after(patienceMs, async () => {
      const problem = await this.#problem(topics, done.signal);
      if (problem !== null && !done.signal.aborted) this.#host.warn!(problem);
    });
    try {
      return await work;
    } finally {
      this.#isWatching = false;
      timer.cancel();
      done.abort();
    }
  }

  /** Does not reject. Null: the cluster answers, so the work is only slow. */
  async #problem(topics: readonly string[], signal: AbortSignal): Promise<string | null> {
    const address = this.#properties.get("bootstrap.servers");
    try {
      await using admin = new Admin(adminOptionsOf(this.#properties, this.#host.login));
      const known = new Set((await admin.listTopics({ timeoutMs: probeMs, signal })).map(({ name }) => name));
      const missing = topics.filter((topic) => !known.has(topic));
      if (missing.length === 0) return null;
      return `Kafka at ${address} has no topic ${missing.join(", ")}, or this user may not see it. Still waiting; create the topic, or check the table's 'topic'`;
    } catch (error) {
      return `Kafka at ${address} does not respond: ${(error as Error).message}. Still trying; check 'bootstrap.servers' and the security settings`;
    }
  }
}
