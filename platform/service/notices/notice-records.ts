// The records in which notices and input marks are stored: a text as key, and JSON as value. Apache Kafka's Connect
// skips such keys in its status topic.
import type { InputMark } from "./input-ledger.ts";
import type { Notice } from "./notice.ts";
import { boundedNotice } from "./notice-bounds.ts";

export interface NoticeRecord {
  readonly key: string;
  /** Null deletes the key. */
  readonly value: string | null;
}

/** `owner` is the connector or query. `name` is the notice's subject, or the partition of the mark. */
export type NoticeEntry = { readonly owner: string; readonly name: string } & (
  | { readonly kind: "notice"; readonly value: Notice | null }
  | { readonly kind: "input"; readonly value: InputMark | null }
);

/** Release 0.4 refuses the kind `repeated`, and reads these records during a rolling upgrade. */
const storedForm = (value: Notice | InputMark): object =>
  "kind" in value && value.kind === "repeated" ? { ...value, kind: "doubtful", isRepeated: true } : value;

export const encodeEntry = ({ kind, name, owner, value }: NoticeEntry): NoticeRecord => ({
  key: `blumfeld-${kind}-${JSON.stringify([owner, name])}`,
  value: value === null ? null : JSON.stringify(storedForm(value)),
});

/** Decodes a stored notice or mark. Returns null for a record of another kind, and throws if the record is damaged. */
export function decodeEntry({ key, value }: NoticeRecord): NoticeEntry | null {
  const [, kind, names] = /^blumfeld-(notice|input)-(.*)$/s.exec(key) ?? [];
  if (names === undefined) return null;
  const [owner, name] = JSON.parse(names) as unknown[];
  if (typeof owner !== "string" || typeof name !== "string") throw new TypeError(`the key ${key} needs two names`);
  if (kind === "notice") return { kind, owner, name, value: value === null ? null : parseNotice(name, value) };
  return { kind: "input", owner, name, value: value === null ? null : parseMark(name, value) };
}

function parseNotice(subject: string, value: string): Notice {
  const stored = JSON.parse(value) as Notice & { readonly isRepeated?: true };
  if (!Number.isSafeInteger(stored.sinceMs)) throw new TypeError(`the notice ${subject} has no time`);
  const kind = stored.isRepeated ? "repeated" : stored.kind;
  return { ...boundedNotice({ ...stored, kind, subject }), sinceMs: stored.sinceMs };
}

function parseMark(name: string, value: string): InputMark {
  const { committedMs, empty, lost, offset, partitionCount, start, topicId } = JSON.parse(value) as InputMark;
  if (
    typeof topicId !== "string" ||
    ![partitionCount, start, offset, committedMs ?? 0, ...(empty ?? []), ...(lost ?? [])].every(Number.isSafeInteger)
  )
    throw new TypeError(`the mark of ${name} needs a topic id and integers`);
  return { topicId, partitionCount, start, offset, empty: empty ?? null, committedMs, lost };
}
