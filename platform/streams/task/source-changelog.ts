// A table without a changelog topic of its own is restored from its source topic. The records are read as in normal processing, with the program's serdes and
// timestamp extractor. Records that the task skipped in normal processing are skipped here too.

import { isRecordsFault } from "@blumfeld/core/base";
import type { ChangelogRecord } from "../stores/context.ts";
import { StoreSerde } from "../stores/formats.ts";
import { missingSchemaOf } from "./fetching-serdes.ts";
import { InputQueue, type InputRecord, type QueueSource } from "./input-queue.ts";
import type { UsedSerdes } from "./task-nodes.ts";

export class SourceChangelog {
  readonly #input: InputQueue;
  readonly #keys: StoreSerde<unknown>;
  readonly #values: StoreSerde<unknown>;

  /** `serdes` are those of the store. */
  constructor(topic: string, source: QueueSource, store: string, serdes: UsedSerdes) {
    this.#input = new InputQueue(topic, source, {
      // Records that cannot be decoded, or whose time is negative, were already reported and left out when the task first read them. So skip them here without
      // another report.
      onUnreadable(_record, error) {
        if (missingSchemaOf(error) !== null || !isRecordsFault(error)) throw error;
      },
      onUnusableTime() {},
    });
    this.#keys = new StoreSerde(serdes.key, store, topic, "key");
    this.#values = new StoreSerde(serdes.value, store, topic, "value");
  }

  /** Converts records of the table's topic into changelog records. The table has no changelog, so its store is restored from these. */
  changesOf(records: readonly InputRecord[]): ChangelogRecord[] {
    const changes: ChangelogRecord[] = [];
    const input = this.#input;
    input.add(records);
    for (; input.first !== null; input.shift()) {
      const { key, time, value } = input;
      const keyBytes = key === null ? null : this.#keys.writeOrNull(key);
      if (keyBytes === null) continue;
      const valueBytes = value === null ? null : this.#values.writeOrNull(value);
      changes.push({ key: keyBytes, value: valueBytes, timestamp: time, headers: [] });
    }
    return changes;
  }
}
