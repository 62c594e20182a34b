// Records in the target's `_standby` which items it shares with a source, and so loses when the source does.
//
// A name there is `SOURCE_ID KIND KEY`. The value is only a digest, because many users may read that topic.
import { createHash } from "node:crypto";
import type { StateWriter, StoredState } from "../state/index.ts";
import { aclKind, aclValue } from "./acl-kind.ts";
import { type Items, unknownValue } from "./kind.ts";

export const digestOf = (value: string): string =>
  value === unknownValue ? unknownValue : createHash("sha256").update(value).digest("base64").slice(0, 22);

/** All records about a kind. Release 0.4 has recorded the ACLs that it copied in a table of their own. */
function* recordsOf({ tables }: StoredState, kind: string): Generator<[sourceId: string, key: string, value: string]> {
  for (const name of kind === aclKind.id ? tables.acl.keys() : []) {
    const at = name.indexOf(" ");
    yield [name.slice(0, at), name.slice(at + 1), digestOf(aclValue)];
  }
  for (const [name, { value }] of tables.shared) {
    const at = name.indexOf(" ");
    if (name.startsWith(` ${kind} `, at)) yield [name.slice(0, at), name.slice(at + kind.length + 2), value];
  }
}

export const sharedWith = (state: StoredState, sourceId: string, kind: string): Items =>
  new Map([...recordsOf(state, kind)].filter(([id]) => id === sourceId).map(([, key, value]) => [key, value]));

/** The keys that the standby of another source still needs. */
export function neededByOthers(state: StoredState, sourceId: string, kind: string): Set<string> {
  const isOther = (id: string): boolean => id !== sourceId && (state.tables.standby.get(id)?.topicCount ?? 0) > 0;
  return new Set([...recordsOf(state, kind)].filter(([id]) => isOther(id)).map(([, key]) => key));
}

/** A null value ends the sharing. */
export async function recordShared(
  state: StateWriter,
  sourceId: string,
  kind: string,
  entries: readonly (readonly [key: string, value: string | null])[],
): Promise<void> {
  const older = entries.map(([key]) => `${sourceId} ${key}`).filter((name) => state.tables.acl.has(name));
  await state.write(
    "shared",
    entries.map(([key, value]) => [`${sourceId} ${kind} ${key}`, value === null ? null : { value }]),
  );
  await state.write(
    "acl",
    older.map((name) => [name, null]),
  );
}
