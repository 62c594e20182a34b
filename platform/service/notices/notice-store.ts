// The notices and input marks of all connectors or queries of a service, in memory and in whatever stores them: a
// compacted topic, or a document that is written as a whole.
import { assert, type Clock, type Logger, OneAtATimePerKey } from "@blumfeld/core/base";
import type { InputMark, InputMarks } from "./input-ledger.ts";
import type { Notice, NoticeBoard, NoticeInit } from "./notice.ts";
import { boundedNotice, boundedSubject, fittingNotice } from "./notice-bounds.ts";
import { decodeEntry, encodeEntry, type NoticeEntry, type NoticeRecord } from "./notice-records.ts";

/** How many partitions are remembered for one connector or query. Those that were marked longest ago make room. */
export const markCountMax = 20_000;

export interface NoticeStoreOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Logger;
  /** Whether the connector or query exists. Nothing is stored for one that was deleted. Default: all exist. */
  readonly exists?: (owner: string) => boolean;
}

export interface NoticeDocument {
  /** What `save` has last stored. Null: nothing. */
  readonly text: string | null;
  save(text: string): void;
  /** Resolves when what was saved would survive a power failure, if `save` does not see to that. */
  flush?(): Promise<void>;
}

type Write = (records: readonly NoticeRecord[], entries: readonly NoticeEntry[]) => Promise<void>;
/** Values by their owners, and then by their names. An owner is a connector or a query. */
type Table<Value> = Map<string, Map<string, Value>>;

export class NoticeStore {
  readonly #options: NoticeStoreOptions;
  readonly #write: Write;
  readonly #notices: Table<Notice> = new Map();
  readonly #marks: Table<InputMark> = new Map();
  /** A change of an owner's notices waits for the one before, because it depends on its result. */
  readonly #changes = new OneAtATimePerKey<string>();
  readonly #markWrites = new Set<Promise<void>>();

  /** `write` resolves when the records are stored, and `replay` has got them, or `apply` their entries. */
  constructor(write: Write, options: NoticeStoreOptions) {
    this.#write = write;
    this.#options = options;
  }

  /**
   * Returns a store that keeps its records in one document instead of a topic. Without a document, they end with the
   * process. Throws if the document is damaged.
   */
  static inDocument(document: NoticeDocument | null, options: NoticeStoreOptions): NoticeStore {
    let rows = new Map(Object.entries(JSON.parse(document?.text ?? "{}") as Record<string, string>));
    const store: NoticeStore = new NoticeStore(async (records) => {
      const next = new Map(rows);
      for (const { key, value } of records)
        if (value === null) next.delete(key);
        else next.set(key, value);
      document?.save(JSON.stringify(Object.fromEntries(next)));
      rows = next;
      await document?.flush?.();
      for (const record of records) store.replay(record);
    }, options);
    for (const [key, value] of rows) store.replay({ key, value });
    return store;
  }

  /** Applies a stored record, and ignores one of another kind. Throws if it is damaged. */
  replay(record: NoticeRecord): void {
    const entry = decodeEntry(record);
    if (entry !== null) this.apply(entry);
  }

  /** Applies a stored entry. This is for a topic whose records have a format of their own. */
  apply(entry: NoticeEntry): void {
    if (entry.kind === "notice") put(this.#notices, entry.owner, entry.name, entry.value);
    else put(this.#marks, entry.owner, entry.name, entry.value);
  }

  /** The connectors or queries for which anything is stored. */
  get owners(): string[] {
    return [...new Set([...this.#notices.keys(), ...this.#marks.keys()])];
  }

  /** Returns the notices of a connector or query, the oldest first. */
  of(owner: string): Notice[] {
    return [...(this.#notices.get(owner)?.values() ?? [])].sort(
      (one, other) => one.sinceMs - other.sinceMs || (one.subject < other.subject ? -1 : 1),
    );
  }

  boardOf(owner: string): NoticeBoard {
    return {
      raise: (notice) => this.#changes.run(owner, () => this.#raise(owner, boundedNotice(notice))),
      withdraw: async (subject) => void (await this.dismiss(owner, subject)),
      list: () => this.of(owner),
    };
  }

  marksOf(owner: string): InputMarks {
    return {
      get: (name) => this.#marks.get(owner)?.get(name) ?? null,
      set: (marks) => this.#setMarks(owner, marks),
    };
  }

  markNamesOf(owner: string): string[] {
    return [...(this.#marks.get(owner)?.keys() ?? [])];
  }

  /** Removes the notice with this subject or, with null, all of them. Resolves with those that were removed. */
  dismiss(owner: string, subject: string | null): Promise<Notice[]> {
    return this.#changes.run(owner, async () => {
      const found = this.of(owner).filter(
        (one) => subject === null || [subject, boundedSubject(subject)].includes(one.subject),
      );
      await this.#store(found.map(({ subject: name }) => ({ kind: "notice", owner, name, value: null })));
      return found;
    });
  }

  /** Makes the next start of the owner a first one. */
  async forgetMarks(owner: string): Promise<void> {
    const names = [...(this.#marks.get(owner)?.keys() ?? [])];
    await this.#store(names.map((name) => ({ kind: "input", owner, name, value: null })));
  }

  /**
   * Stores the offsets that a user has chosen, by the names of their marks. What lies before them is no gap. Null makes
   * the next start in that partition a first one.
   */
  async moveMarks(owner: string, offsets: ReadonlyMap<string, number | null>): Promise<void> {
    const committedMs = Math.round(this.#options.clock.wallMs());
    const entries = [...offsets].map(([name, offset]): NoticeEntry => {
      if (offset === null) return { kind: "input", owner, name, value: null };
      // Without an earlier mark, no partition is known to have been added.
      const partitionCount = this.marksOf(owner).get(name)?.partitionCount ?? Number.MAX_SAFE_INTEGER;
      const value = { topicId: "", partitionCount, start: offset, offset, empty: null, committedMs };
      return { kind: "input", owner, name, value };
    });
    await this.#store(entries);
  }

  /** Removes everything of a connector or query that was deleted. */
  async forget(owner: string): Promise<void> {
    await Promise.all([this.dismiss(owner, null), this.forgetMarks(owner)]);
  }

  /** Resolves when all changes so far are stored, or have failed. */
  async flush(): Promise<void> {
    await Promise.all([...this.#markWrites, this.#changes.allSettled()]);
  }

  /** Logs and stores a notice, unless the same one exists. A subject that exists keeps its time. */
  async #raise(owner: string, given: NoticeInit): Promise<void> {
    const { clock, exists, logger } = this.#options;
    if (exists?.(owner) === false) return;
    const present = this.#notices.get(owner) ?? new Map<string, Notice>();
    const notice = fittingNotice(given, present);
    const before = present.get(notice.subject);
    const value = { ...notice, sinceMs: before?.sinceMs ?? Math.round(clock.wallMs()) };
    if (JSON.stringify(value) === JSON.stringify(before)) return;
    logger.warn({ of: owner, subject: given.subject, kind: given.kind }, given.text);
    await this.#store([{ kind: "notice", owner, name: notice.subject, value }]);
  }

  /**
   * Applies the marks at once, and stores them in the background. Beyond `markCountMax`, the oldest ones are deleted.
   */
  #setMarks(owner: string, marks: ReadonlyMap<string, InputMark>): void {
    const { exists, logger } = this.#options;
    if (marks.size === 0 || exists?.(owner) === false) return;
    for (const [name, mark] of marks) put(this.#marks, owner, name, mark);
    const all = this.#marks.get(owner);
    assert(all !== undefined, "an owner has no marks after some were put");
    const oldest = all.size > markCountMax ? [...all.keys()].slice(0, all.size - markCountMax) : [];
    const changes = [...marks, ...oldest.map((name) => [name, null] as const)];
    const written = this.#store(changes.map(([name, value]) => ({ kind: "input", owner, name, value })))
      .catch((err: unknown) =>
        logger.warn({ of: owner, err }, "how far the input was read is not stored, so a later gap may go unnoticed"),
      )
      .finally(() => this.#markWrites.delete(written));
    this.#markWrites.add(written);
  }

  async #store(entries: readonly NoticeEntry[]): Promise<void> {
    if (entries.length > 0) await this.#write(entries.map(encodeEntry), entries);
  }
}

/**
 * Sets an entry, or deletes it with null. A set entry moves to the end, so each owner's entries are in the order of
 * their last change.
 */
function put<Value>(table: Table<Value>, owner: string, name: string, value: Value | null): void {
  const own = table.get(owner) ?? new Map<string, Value>();
  own.delete(name);
  if (value !== null) own.set(name, value);
  if (own.size === 0) table.delete(owner);
  else table.set(owner, own);
}
