// The registry's state in memory, which is the result of all records in the topic `_schemas`. It knows which versions each subject has, which id each schema
// has, and what is configured. Schemas are kept as text and are not parsed here. The functions in `decisions/` decide which records to write.
import { digestOfContent } from "./fingerprint.ts";
import type {
  Association,
  AssociationId,
  Mode,
  RegistryRecord,
  SchemaVersion,
  SubjectConfig,
} from "./schema-record.ts";
import { defaultContext, splitSubject, subjectSeenFrom } from "./subject.ts";
import { SubjectIndex } from "./subject-index.ts";

/** One context of the registry: a part with its own subjects and its own schema ids. */
class Context {
  readonly subjects = new Map<string, SchemaVersion[]>();
  readonly names = new SubjectIndex();
  readonly byId = new Map<number, SchemaVersion[]>();
  readonly idByDigest = new Map<string, number>();
  /** The highest id in any record, so that the id of a deleted schema is not given to another one. */
  idMax = 0;
  /** The highest id that has a record of its own, which compaction keeps. */
  recordedIdMax = 0;
  isNamed = false;
}

class SchemasByKey {
  readonly #sets = new Map<string, Set<SchemaVersion>>();

  of(key: string): readonly SchemaVersion[] {
    return [...(this.#sets.get(key) ?? [])];
  }

  add(key: string, schema: SchemaVersion): void {
    const schemas = this.#sets.get(key) ?? new Set();
    this.#sets.set(key, schemas.add(schema));
  }

  delete(key: string, schema: SchemaVersion): void {
    const schemas = this.#sets.get(key);
    schemas?.delete(schema);
    if (schemas?.size === 0) this.#sets.delete(key);
  }
}

export class RegistryState {
  readonly #contexts = new Map<string, Context>([[defaultContext, new Context()]]);
  readonly #configs = new Map<string | null, SubjectConfig>();
  readonly #modes = new Map<string | null, Mode>();
  /**
   * The associations of each resource, by the resource's name. A resource is, for example, a topic. An association says which subject describes its keys or its
   * values.
   */
  readonly #associations = new Map<string, readonly Association[]>();
  /** The schemas that refer to each version of a subject, including soft-deleted schemas. */
  readonly #referrers = new SchemasByKey();
  /** The schemas whose rules encrypt with each key encryption key (KEK), by the key's name. Includes soft-deleted schemas. */
  readonly #encrypted = new SchemasByKey();
  /** The offset behind the last lost record. A context that was lost as a whole may have used so many ids. */
  #lostEnd = 0;

  /** Rises with each record. Code that caches something computed from this state compares the number, to know whether its copy is out of date. */
  revision = 0;

  apply(record: RegistryRecord): void {
    this.revision += 1;
    switch (record.type) {
      case "schema":
        return this.#putVersion(record.schema);
      case "schema-gone":
        return this.#removeVersion(record.subject, record.version);
      case "config":
        return put(this.#configs, record.subject, record.config);
      case "mode":
        return put(this.#modes, record.subject, record.mode);
      case "subject-deleted":
        for (const one of [...this.versionsOf(record.subject)]) {
          if (one.version <= record.version && !one.deleted) this.#putVersion({ ...one, deleted: true });
        }
        return;
      case "subject-cleared":
        for (const one of [...this.versionsOf(record.subject)]) {
          if (one.deleted) this.#removeVersion(one.subject, one.version);
        }
        return;
      case "association":
        return this.#putAssociation(record.id, record.association);
      case "context":
        this.#contextNamed(record.context).isNamed = !record.isGone;
        return;
      case "id-max": {
        const context = this.#contextNamed(record.context);
        context.recordedIdMax = record.id;
        context.idMax = Math.max(context.idMax, record.id);
        return;
      }
      case "no-op":
        return;
    }
  }

  /**
   * Call this where records before `nextOffset` are lost, because messages may still carry their ids. The count of the
   * lost records is no bound: one of them may have stood for many deleted schemas. But each id has taken an offset.
   */
  skipLostIds(nextOffset: number): void {
    for (const context of this.#contexts.values()) context.idMax += nextOffset - this.#lostEnd;
    this.#lostEnd = nextOffset;
  }

  /** The versions of a subject from the lowest to the highest, soft-deleted ones too. */
  versionsOf(subject: string): readonly SchemaVersion[] {
    return this.#contexts.get(splitSubject(subject).context)?.subjects.get(subject) ?? [];
  }

  version(subject: string, version: number): SchemaVersion | null {
    return this.versionsOf(subject).find((one) => one.version === version) ?? null;
  }

  /** The versions that have this id: one for each subject in which the schema is registered. */
  versionsWithId(context: string, id: number): readonly SchemaVersion[] {
    return this.#contexts.get(context)?.byId.get(id) ?? [];
  }

  idOf(context: string, guid: string): number | null {
    return this.#contexts.get(context)?.idByDigest.get(guid.replaceAll("-", "")) ?? null;
  }

  nextId(context: string): number {
    return this.idMax(context) + 1;
  }

  idMax(context: string): number {
    return this.#contexts.get(context)?.idMax ?? this.#lostEnd;
  }

  recordedIdMax(context: string): number {
    return this.#contexts.get(context)?.recordedIdMax ?? 0;
  }

  /** The records that keep those highest ids which only deleted records have, as other registries leave them. */
  missingIdRecords(): RegistryRecord[] {
    return [...this.#contexts].flatMap(([context, { byId, idMax: id, recordedIdMax }]) =>
      id > recordedIdMax && !byId.has(id) ? [{ type: "id-max", context, id }] : [],
    );
  }

  /** The contexts that have subjects or were created, the default one first. */
  contextNames(): string[] {
    const names = [...this.#contexts].flatMap(([name, { isNamed, subjects }]) =>
      name !== defaultContext && (isNamed || subjects.size > 0) ? [name] : [],
    );
    return [defaultContext, ...names.sort()];
  }

  hasContextRecord(context: string): boolean {
    return this.#contexts.get(context)?.isNamed === true;
  }

  /** The subjects of a context that begin with `prefix`, sorted. Includes subjects whose versions are all soft-deleted. */
  subjectsOf(context: string, prefix = ""): readonly string[] {
    return this.#contexts.get(context)?.names.withPrefix(prefix) ?? [];
  }

  /** The schemas that refer to this version, soft-deleted ones too. */
  referrersOf(subject: string, version: number): readonly SchemaVersion[] {
    return this.#referrers.of(referrerKey(subject, version));
  }

  /** The schemas whose rules encrypt with this key encryption key (KEK), soft-deleted ones too. */
  encryptedWith(kekName: string): readonly SchemaVersion[] {
    return this.#encrypted.of(kekName);
  }

  /** The configuration that was set for exactly this subject, or for the whole registry if `subject` is null. Null if none was set. */
  configOf(subject: string | null): SubjectConfig | null {
    return this.#configs.get(subject) ?? null;
  }

  /** All subjects and contexts that have a configuration of their own. */
  configuredSubjects(): [string, SubjectConfig][] {
    return [...this.#configs].flatMap(([subject, config]) => (subject === null ? [] : [[subject, config]]));
  }

  modeOf(subject: string | null): Mode | null {
    return this.#modes.get(subject) ?? null;
  }

  associationsOf(resourceName: string): readonly Association[] {
    return this.#associations.get(resourceName) ?? [];
  }

  allAssociations(): readonly Association[] {
    return [...this.#associations.values()].flat();
  }

  #putAssociation(id: AssociationId, association: Association | null): void {
    const others = this.associationsOf(id.resourceName).filter((one) => !isSameAssociation(one, id));
    const all = association === null ? others : [...others, association];
    if (all.length === 0) this.#associations.delete(id.resourceName);
    else this.#associations.set(id.resourceName, all);
  }

  #contextNamed(name: string): Context {
    let context = this.#contexts.get(name);
    if (context === undefined) {
      context = new Context();
      context.idMax = this.#lostEnd;
      this.#contexts.set(name, context);
    }
    return context;
  }

  #putVersion(schema: SchemaVersion): void {
    const context = this.#contextNamed(splitSubject(schema.subject).context);
    const versions = context.subjects.get(schema.subject) ?? [];
    const replaced = versions.findIndex((one) => one.version === schema.version);
    if (replaced >= 0) this.#forget(context, versions.splice(replaced, 1)[0]!);
    const next = versions.findIndex((one) => one.version > schema.version);
    versions.splice(next < 0 ? versions.length : next, 0, schema);
    if (!context.subjects.has(schema.subject)) context.names.add(schema.subject);
    context.subjects.set(schema.subject, versions);
    const withId = context.byId.get(schema.id);
    if (withId === undefined) context.byId.set(schema.id, [schema]);
    else withId.push(schema);
    context.idByDigest.set(digestOfContent(schema), schema.id);
    context.idMax = Math.max(context.idMax, schema.id);
    for (const key of referredBy(schema)) this.#referrers.add(key, schema);
    for (const name of kekNamesIn(schema)) this.#encrypted.add(name, schema);
  }

  #removeVersion(subject: string, version: number): void {
    const context = this.#contextNamed(splitSubject(subject).context);
    const versions = context.subjects.get(subject) ?? [];
    const place = versions.findIndex((one) => one.version === version);
    if (place < 0) return;
    this.#forget(context, versions.splice(place, 1)[0]!);
    if (versions.length > 0) return;
    context.subjects.delete(subject);
    context.names.delete(subject);
  }

  /** Removes a version from everywhere except the list of its subject's versions, which the caller changes. */
  #forget(context: Context, schema: SchemaVersion): void {
    const rest = (context.byId.get(schema.id) ?? []).filter((one) => one !== schema);
    if (rest.length > 0) context.byId.set(schema.id, rest);
    else {
      context.byId.delete(schema.id);
      context.idByDigest.delete(digestOfContent(schema));
    }
    for (const key of referredBy(schema)) this.#referrers.delete(key, schema);
    for (const name of kekNamesIn(schema)) this.#encrypted.delete(name, schema);
  }
}

export const isSameAssociation = (one: AssociationId, other: AssociationId): boolean =>
  one.resourceName === other.resourceName &&
  one.resourceNamespace === other.resourceNamespace &&
  one.resourceType === other.resourceType &&
  one.associationType === other.associationType;

function put<Value>(map: Map<string | null, Value>, subject: string | null, value: Value | null): void {
  if (value === null) map.delete(subject);
  else map.set(subject, value);
}

// Subjects contain no line breaks, so two versions never have the same key.
const referrerKey = (subject: string, version: number): string => `${subject}\n${version}`;

/** The names of the key encryption keys (KEKs) with which the schema's rules encrypt. */
function kekNamesIn({ metadata, ruleSet }: SchemaVersion): readonly string[] {
  if (ruleSet === null) return [];
  const rules = [ruleSet.migrationRules, ruleSet.domainRules, ruleSet.encodingRules].flatMap((some) => some ?? []);
  return rules.flatMap(
    ({ params }) => params?.["encrypt.kek.name"] ?? metadata?.properties?.["encrypt.kek.name"] ?? [],
  );
}

const referredBy = (schema: SchemaVersion): string[] =>
  schema.references.map(({ subject, version }) => referrerKey(subjectSeenFrom(schema.subject, subject), version));
