// Writes the topic `_standby`, and creates it at the first write.
//
// It has the status of standbys and backups, and their *notices*: warnings about losses, which stay until they are
// dismissed. A notice is identified by its owner (a standby, a backup or the restores) and its subject.

import { ReplicaRepair } from "@blumfeld/core/balance";
import type { Logger } from "@blumfeld/core/base";
import { ensureCompactedTopic, TableWriter } from "@blumfeld/service/topic-table";
import { type Cluster, type Problem, stateTopic } from "../base/index.ts";
import type { StateRecord, StateValues } from "./records.ts";
import { StoredState } from "./stored-state.ts";

/** Small segments let compaction keep the topic small, although a status is written every few seconds. */
const configs = { "segment.bytes": "1048576", "max.message.bytes": "1048576" };
const replicationFactor = 3;

export class StateWriter extends StoredState {
  readonly #cluster: Cluster;
  #repair: ReplicaRepair | null = null;
  #writer: TableWriter | null = null;

  constructor(cluster: Cluster, logger?: Logger) {
    super({ clock: cluster.clock, logger });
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
    await this.store(
      entries.map(([name, value]) => ({ key: `${kind}/${name}`, value: value && JSON.stringify(value) })),
    );
  }

  raise(owner: string, notice: Problem): Promise<void> {
    return this.notices.boardOf(owner).raise(notice);
  }

  /** Removes the owner's notices with these subjects, and returns the subjects. */
  async withdraw(owner: string, isMeant: (subject: string) => boolean): Promise<string[]> {
    const subjects = this.noticesOf(owner)
      .map(({ subject }) => subject)
      .filter(isMeant);
    for (const subject of subjects) await this.notices.dismiss(owner, subject);
    return subjects;
  }

  async close(): Promise<void> {
    await this.#repair?.close();
    await this.#writer?.close();
  }

  protected override async store(records: readonly StateRecord[]): Promise<void> {
    if (records.length === 0) return;
    await (this.#writer ?? (await this.#open())).write(records);
    await super.store(records);
  }

  /** Creates the topic if it does not exist. It is not followed, because a backup's user may be allowed only to write it. */
  async #open(): Promise<TableWriter> {
    const { admin, options, timeoutMs, timers } = this.#cluster;
    const { logger } = options;
    const wanted = { topic: stateTopic, replicationFactor, replicationFactorMin: 1, configs };
    if (this.presence !== "present") await ensureCompactedTopic(admin, wanted, logger, timers);
    this.#repair ??= new ReplicaRepair({ admin, timers, logger, topic: stateTopic, replicationFactor });
    // A producer's delivery timeout must be longer than the timeout of one request.
    const deliveryTimeoutMs = Math.max(timeoutMs, options.requestTimeoutMs ?? 30_000) + 1_000;
    this.#writer ??= new TableWriter({ ...options, deliveryTimeoutMs }, stateTopic);
    return this.#writer;
  }
}
