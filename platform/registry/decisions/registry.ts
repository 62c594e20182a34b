// What the functions in `decisions/` get and return. Each function handles one kind of request. It does not change the state: it returns a response and the
// records to write, and the state changes when these records are in the topic.
import type { KeyRecord } from "../keys/key-record.ts";
import type { KeyState } from "../keys/key-state.ts";
import { lastingRecords } from "../state/lasting-records.ts";
import type { RegistryState } from "../state/registry-state.ts";
import type { SchemaLibrary } from "../state/schema-library.ts";
import type { CompatibilityLevel, Mode, RegistryRecord, SubjectConfig } from "../state/schema-record.ts";
import { defaultContext, splitSubject } from "../state/subject.ts";

export interface RegistryRules {
  /** The compatibility level for subjects without a configured one. */
  readonly compatibilityLevel: CompatibilityLevel;
  /** Whether requests may change modes, such as READONLY. */
  readonly hasMutableModes: boolean;
  /**
   * Whether new schemas must pass additional checks (`schema.validate.new.schemas`), for example of the names in Avro schemas. A configuration can override
   * this. Stored schemas need not pass them.
   */
  readonly validatesNewSchemas: boolean;
  /** Whether a schema is refused if it has fields that its metadata reserves (`schema.validate.fields`). A configuration can override this. */
  readonly validatesFields: boolean;
  readonly schemaCharactersMax: number;
  /** The most encryption keys that the registry may have. */
  readonly keyCountMax: number;
}

export interface Registry {
  readonly state: RegistryState;
  readonly keys: KeyState;
  readonly schemas: SchemaLibrary;
  readonly rules: RegistryRules;
}

/** A record of `_schemas`, or of the topic with the encryption keys. All records of one `Decision` are for the same topic. */
export type AnyRecord = RegistryRecord | KeyRecord;

export interface Decision<Answer> {
  /** The records to write, in this order. Empty if nothing changes. */
  readonly records: readonly AnyRecord[];
  readonly answer: Answer;
}

/** The records that are written for a decision: its own, and those that make its effect survive compaction. */
export const writtenRecords = ({ state }: Registry, records: readonly AnyRecord[]): readonly AnyRecord[] =>
  records.flatMap((one): readonly AnyRecord[] =>
    one.type === "kek" || one.type === "dek" ? [one] : lastingRecords(state, one),
  );

/** The places where a subject's configuration or mode may be set, the nearest first: the subject, its context, and the whole registry (null). */
function scopesOf(subject: string | null): (string | null)[] {
  if (subject === null) return [null];
  const { context, name } = splitSubject(subject);
  if (context === defaultContext) return [subject, null];
  return name === "" ? [subject, null] : [subject, `:${context}:`, null];
}

export type ConfigInScope = SubjectConfig & { readonly compatibilityLevel: CompatibilityLevel };

/** The configuration that applies to a subject. Each field comes from the nearest place that sets it: the subject, its context or the whole registry. */
export function configInScope({ rules, state }: Registry, subject: string | null): ConfigInScope {
  const configs = scopesOf(subject).map((scope) => state.configOf(scope) ?? {});
  return Object.assign({ compatibilityLevel: rules.compatibilityLevel }, ...configs.reverse()) as ConfigInScope;
}

export function modeInScope({ state }: Registry, subject: string | null): Mode {
  const whole = state.modeOf(null);
  // If the whole registry has one of these two modes, the mode applies to every subject, even to those with a mode of their own.
  if (whole === "READONLY_OVERRIDE" || whole === "FORWARD") return whole;
  for (const scope of scopesOf(subject)) {
    const mode = state.modeOf(scope);
    if (mode !== null) return mode;
  }
  return "READWRITE";
}
