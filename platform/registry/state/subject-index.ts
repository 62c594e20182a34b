// The subjects of one context, sorted by name. Every instance of a registry lists them in the same order, so that a client can read a long list page by page
// from several instances. Subjects with a certain prefix are found without a search through all subjects.
import { createHash } from "node:crypto";
import { keyBytesMax, MemoryStore, type StateStore } from "@blumfeld/state";

const hashBytes = 20;
const none = Buffer.alloc(0);
/**
 * An index entry whose key holds the subject's whole name has an empty value. In all other entries, the value is this character and then the name. So the value
 * is not empty, even if the name is.
 */
const mark = "=";

export class SubjectIndex {
  /**
   * The subjects, with their names in UTF-8 as keys. If a name cannot be a key, for example because it is too long, the value contains the name in UTF-16. All
   * other values are empty.
   */
  readonly #store: StateStore = new MemoryStore();

  add(subject: string): void {
    const { isWhole, key } = keyOf(subject);
    this.#store.put(key, isWhole ? none : Buffer.from(mark + subject, "utf16le"));
  }

  delete(subject: string): void {
    this.#store.delete(keyOf(subject).key);
  }

  /** The subjects that begin with `prefix`, sorted. */
  withPrefix(prefix: string): string[] {
    const start = Buffer.from(prefix).subarray(0, keyBytesMax - hashBytes);
    const found: string[] = [];
    for (const { key, value } of start.length === 0 ? this.#store.range() : this.#store.prefix(start)) {
      const subject = value.length === 0 ? key.toString() : value.toString("utf16le").slice(mark.length);
      if (subject.startsWith(prefix)) found.push(subject);
    }
    return found;
  }
}

/**
 * Returns the key under which the index stores a subject: its name or, if that is too long for a key or has no UTF-8 form, its beginning and a hash of the
 * whole name.
 */
function keyOf(subject: string): { readonly key: Buffer; readonly isWhole: boolean } {
  const key = Buffer.from(subject);
  if (key.length > 0 && key.length <= keyBytesMax && key.toString() === subject) return { key, isWhole: true };
  const hash = createHash("sha1").update(subject, "utf16le").digest();
  return { key: Buffer.concat([key.subarray(0, keyBytesMax - hashBytes), hash]), isWhole: false };
}
