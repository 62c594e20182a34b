// Writes the topic `_standby`, and creates it at the first write.
//
// It has the status of standbys and backups, and their *notices*: warnings about losses, which stay until they are
// dismissed. A notice is identified by its owner (a standby, a backup or the restores) and its subject.

import { Producer } from "@blumfeld/client";
import { ReplicaRepair } from "@blumfeld/core/balance";
import { type Cluster, type Problem, stateTopic } from "../base/index.ts";
import { noticeName, type StateValues } from "./records.ts";
import { StoredState } from "./stored-state.ts";

/** Small segments let compaction keep the topic small, although a status is written every few seconds. */
const configs = { "cleanup.policy": "compact", "segment.bytes": "1048576", "max.message.bytes": "1048576" };
/** An owner's limit of notices. More would only repeat that something is very wrong, so one stands for the rest. */
const noticesMax = 200;
const replicationFactor = 3;

export class StateWriter extends StoredState {
  readonly #cluster: Cluster;
  #repair: ReplicaRepair | null = null;
  #producer: Producer | null = null;

  constructor(cluster: Cluster) {
    super();
    this.#cluster = cluster;
  }

  /** Reads what was written since the last call. */
  read(): Promise<this> {
    return this.update(this.#cluster.admin);
  }

  /** Resolves when the values are stored. Null deletes one. */
  async write<Kind extends keyof StateValues>(
    kind: Kind,
    entries: readonly (readonly [name: string, value: StateValues[Kind] | null])[],
  ): Promise<void> {
    if (entries.length === 0) return;
    const producer = this.#producer ?? (await this.#open());
    const records = entries.map(([name, value]) => ({ key: `${kind}/${name}`, value: value && JSON.stringify(value) }));
    await Promise.all(records.map((record) => producer.send({ topic: stateTopic, ...record })));
    for (const { key, value } of records) this.apply(key, value);
  }

  /**
   * Stores a notice. If it replaces one with the same subject, it keeps that one's time. Once an owner has
   * `noticesMax`, a single notice stands for all further ones.
   */
  async raise(owner: string, given: Problem): Promise<void> {
    const isTooMany =
      !this.tables.notice.has(noticeName(owner, given.subject)) && this.noticesOf(owner).length >= noticesMax;
    // A partition has diverged if the source has lost copied records. Its notice is what keeps it stopped after a
    // restart, so that one is always stored.
    const isAlwaysStored = given.subject.startsWith("diverged:");
    // The notice that stands for the rest has the graver kind, "missing", because any of them may report lost data.
    const problem: Problem =
      isTooMany && !isAlwaysStored
        ? { subject: "more", kind: "missing", text: "There are further notices, which are only in the process's log." }
        : given;
    const name = noticeName(owner, problem.subject);
    const stored = this.tables.notice.get(name);
    if (stored?.text === problem.text) return;
    await this.write("notice", [
      [name, { ...problem, owner, sinceMs: stored?.sinceMs ?? this.#cluster.clock.wallMs() }],
    ]);
  }

  /** Removes the owner's notices with these subjects, and returns the subjects. */
  async withdraw(owner: string, isMeant: (subject: string) => boolean): Promise<string[]> {
    const subjects = this.noticesOf(owner)
      .map(({ subject }) => subject)
      .filter(isMeant);
    await this.write(
      "notice",
      subjects.map((subject) => [noticeName(owner, subject), null]),
    );
    return subjects;
  }

  async close(): Promise<void> {
    await this.#repair?.close();
    await this.#producer?.close({ timeoutMs: 0 });
  }

  /** Creates the topic if it does not exist, and the producer. */
  async #open(): Promise<Producer> {
    const { admin, options, timeoutMs, timers } = this.#cluster;
    if (this.presence !== "present") {
      const { nodes } = await admin.describeCluster({ includeFencedBrokers: true });
      const topic = {
        name: stateTopic,
        partitions: 1,
        replicationFactor: Math.min(replicationFactor, nodes.length),
        configs,
      };
      const error = (await admin.createTopics([topic]))[0]?.error;
      if (error && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
    }
    this.#repair ??= new ReplicaRepair({ admin, timers, logger: options.logger, topic: stateTopic, replicationFactor });
    // A producer's delivery timeout must be longer than the timeout of one request.
    const deliveryTimeoutMs = Math.max(timeoutMs, options.requestTimeoutMs ?? 30_000) + 1_000;
    this.#producer ??= new Producer({ ...options, deliveryTimeoutMs, allowAutoTopicCreation: false });
    return this.#producer;
  }
}
