// Reads the topic `_standby`, with the permissions of whoever asks.
//
// That compacted topic has the status and the warnings of standbys and backups. A key is `KIND/NAME`, a value is JSON,
// and `tables` has a map for each kind.
import type { Admin, LogBatch } from "@blumfeld/client";
import { stateTopic } from "../base/selection.ts";
import type { StateValues, StoredNotice } from "./records.ts";

type Tables = { readonly [Kind in keyof StateValues]: Map<string, StateValues[Kind]> };

const statePartition = { topic: stateTopic, partition: 0 };
const retriesMax = 5;

export class StoredState {
  readonly tables: Tables = {
    standby: new Map(),
    backup: new Map(),
    notice: new Map(),
    promotion: new Map(),
    acl: new Map(),
  };
  /** "absent": nothing has ever been reported to this cluster. "hidden": the user may not read the topic. */
  presence: "absent" | "hidden" | "present" = "absent";
  /** How many records were no JSON objects, and were skipped. */
  damagedCount = 0;
  #offset = 0;

  noticesOf(owner: string): StoredNotice[] {
    return [...this.tables.notice.values()].filter((notice) => notice.owner === owner);
  }

  /**
   * Applies the records that were written since the last call to the tables. A topic that does not exist or may not be
   * read is not an error: `presence` then says `absent` or `hidden`.
   */
  async update(admin: Admin): Promise<this> {
    if (this.presence !== "present") {
      const error = (await admin.describeTopics([stateTopic]))[0]?.error;
      if (error?.code === "TOPIC_AUTHORIZATION_FAILED") this.presence = "hidden";
      else if (error && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
      if (error) return this;
    }
    let retries = 0;
    for (;;) {
      const [fetched] = await admin.readLogs([{ ...statePartition, offset: this.#offset }]);
      this.presence = fetched?.error?.code === "TOPIC_AUTHORIZATION_FAILED" ? "hidden" : "present";
      if (fetched === undefined || this.presence === "hidden") return this;
      if (fetched.error !== null) {
        retries++;
        if (retries > retriesMax) throw fetched.error;
        // This also waits until the partition has a leader again.
        const [start] = await admin.listOffsets([{ ...statePartition, spec: "earliest" }]);
        if (fetched.error.code === "OFFSET_OUT_OF_RANGE") this.#offset = start?.offset ?? 0;
        continue;
      }
      for (const batch of fetched.batches) this.#applyBatch(batch);
      const isAtEnd = fetched.nextOffset <= this.#offset || fetched.nextOffset >= fetched.highWatermark;
      this.#offset = Math.max(this.#offset, fetched.nextOffset);
      if (isAtEnd) return this;
    }
  }

  /** Applies the records of a batch that were not read before. A control batch, which has a `mark`, is skipped. */
  #applyBatch(batch: LogBatch): void {
    if (batch.mark !== null) return;
    const cursor = batch.cursor();
    while (cursor.next())
      if (cursor.offset >= this.#offset) this.apply(String(cursor.key), cursor.value?.toString() ?? null);
  }

  /** Applies one record to the tables. A null value deletes its key. */
  apply(key: string, text: string | null): void {
    const kind = key.slice(0, key.indexOf("/"));
    // A later release may write other kinds.
    if (!Object.hasOwn(this.tables, kind)) return;
    const table: Map<string, unknown> = this.tables[kind as keyof Tables];
    const name = key.slice(kind.length + 1);
    const value = text === null ? null : parseObject(text);
    if (text === null) table.delete(name);
    else if (value === null) this.damagedCount++;
    else table.set(name, value);
  }
}

/** Parses JSON. Returns null if it is invalid or not an object. */
function parseObject(text: string): object | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" ? value : null;
  } catch {
    return null;
  }
}

export const readState = (admin: Admin): Promise<StoredState> => new StoredState().update(admin);
