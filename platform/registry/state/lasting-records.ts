// Adds to a decision's records what they need to have the same effect after the topic was compacted.
import type { RegistryState } from "./registry-state.ts";
import type { RegistryRecord, SchemaVersion } from "./schema-record.ts";
import { splitSubject } from "./subject.ts";

/**
 * A cleared subject gets a tombstone for each version, because a later soft delete replaces the record that marked
 * them as deleted. And before the version with a context's highest id is removed, that id gets a record of its own.
 */
export function lastingRecords(state: RegistryState, record: RegistryRecord): readonly RegistryRecord[] {
  const removed = removedBy(state, record);
  const highest = removed.flatMap(({ id, subject }): RegistryRecord[] => {
    const { context } = splitSubject(subject);
    return id === state.idMax(context) && id > state.recordedIdMax(context) ? [{ type: "id-max", context, id }] : [];
  });
  const tombstones = (record.type === "subject-cleared" ? removed : []).map(
    ({ subject, version }): RegistryRecord => ({ type: "schema-gone", subject, version }),
  );
  return [...highest, record, ...tombstones];
}

function removedBy(state: RegistryState, record: RegistryRecord): readonly SchemaVersion[] {
  if (record.type === "subject-cleared") return state.versionsOf(record.subject).filter(({ deleted }) => deleted);
  if (record.type !== "schema-gone" && record.type !== "schema") return [];
  const { subject, version } = record.type === "schema" ? record.schema : record;
  const old = state.version(subject, version);
  return old === null || (record.type === "schema" && record.schema.id === old.id) ? [] : [old];
}
