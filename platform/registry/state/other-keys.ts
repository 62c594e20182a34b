// Remembers keys that another registry wrote with other bytes than this one would, such as its fields in another
// order. Compaction compares bytes, so a delete lasts only if each spelling of the key gets a tombstone.
import type { KeyAndValue } from "./record-codec.ts";

export class OtherKeys {
  /** The other spellings that have a value in the topic, by this registry's spelling. All as Latin-1 strings. */
  readonly #spellings = new Map<string, Set<string>>();
  /** The keys of `#spellings` whose latest record is a tombstone. */
  readonly #deleted = new Set<string>();

  /** Notes a record that was read. `own`: its key as this registry writes it. */
  note({ key, value }: KeyAndValue, own: Buffer): void {
    const name = own.toString("latin1");
    if (!key.equals(own)) {
      const spellings = this.#spellings.get(name) ?? new Set();
      if (value === null) spellings.delete(key.toString("latin1"));
      else spellings.add(key.toString("latin1"));
      if (spellings.size === 0) this.#spellings.delete(name);
      else this.#spellings.set(name, spellings);
    }
    if (value === null && this.#spellings.has(name)) this.#deleted.add(name);
    else this.#deleted.delete(name);
  }

  /** The record, followed by a tombstone for each other spelling if it is a tombstone itself. */
  withTombstones(record: KeyAndValue): readonly KeyAndValue[] {
    return record.value === null ? [record, ...this.#tombstones(record.key.toString("latin1"))] : [record];
  }

  /** The tombstones that earlier deletes have left out. */
  missingTombstones(): readonly KeyAndValue[] {
    return [...this.#deleted].flatMap((name) => this.#tombstones(name));
  }

  #tombstones(name: string): readonly KeyAndValue[] {
    return [...(this.#spellings.get(name) ?? [])].map((key) => ({ key: Buffer.from(key, "latin1"), value: null }));
  }
}
