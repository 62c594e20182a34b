// What one user may do with subjects and their versions. A right comes from the topic that a subject describes or from
// an entry for the subject, and the right to read follows references. An entry that denies wins over all of these.
import type { Schema } from "@blumfeld/schemas";
import type { UserRights } from "@blumfeld/service";
import type { Registry } from "../decisions/registry.ts";
import { RegistryError } from "../refusals.ts";
import type { Access } from "../routes/index.ts";
import type { SchemaVersion } from "../state/schema-record.ts";
import { subjectSeenFrom } from "../state/subject.ts";
import { definesRecord, isKeyOrValue, simpleName, topicAndRecord, topicOf } from "./subject-names.ts";
import { operationsFor, type TopicRights } from "./topic-rights.ts";

export interface SubjectRightsParts {
  readonly registry: Registry;
  readonly entries: UserRights;
  readonly topics: TopicRights;
  /** Whether the user has sent the text of this version, and so knows it anyway. */
  readonly hasPresented: (version: SchemaVersion) => boolean;
}

/** Whether a version defines the record that its subject names. A list of all subjects then parses each only once. */
const definesItsRecord = new WeakMap<SchemaVersion, boolean>();

export class SubjectRights {
  readonly #parts: SubjectRightsParts;
  readonly #hasReadDenials: boolean;

  constructor(parts: SubjectRightsParts) {
    this.#parts = parts;
    this.#hasReadDenials = parts.entries.entriesFor("subject", "read").some(({ permission }) => permission === "deny");
  }

  /** Those of the subjects that the user may access as a whole. `added`: the schema that the request registers. */
  async allowed(access: Access, subjects: Iterable<string>, added?: Schema): Promise<ReadonlySet<string>> {
    const { entries, registry } = this.#parts;
    const open = [...new Set(subjects)].filter(
      (subject) => !this.isDenied(access, subject) && !this.#showsDenied(access, registry.state.versionsOf(subject)),
    );
    const hasEntry = (name: string): boolean =>
      operationsFor[access].some((operation) => entries.verdict({ type: "subject", name, operation }) === "allow");
    const byTopic = await this.#allowedByTopic(
      access,
      open.filter((subject) => !hasEntry(subject)),
      added,
    );
    return new Set(open.filter((subject) => byTopic.has(subject) || hasEntry(subject)));
  }

  /** Those of the versions that the user may read: by their subject, or because a readable schema refers to them. */
  async readable(versions: readonly SchemaVersion[]): Promise<ReadonlySet<SchemaVersion>> {
    const open = versions.filter((one) => !this.#showsDenied("read", [one]));
    const users = this.usersOf(open).filter((one) => !this.#showsDenied("read", [one]));
    const subjects = await this.allowed(
      "read",
      users.map(({ subject }) => subject),
    );
    const roots = users.filter((one) => subjects.has(one.subject) || this.#parts.hasPresented(one));
    const reached = new Set(this.#usedBy(roots));
    return new Set(open.filter((one) => reached.has(one)));
  }

  /** Whether an entry denies this access. The answers to a writer show the subject's schemas, so writing needs reading. */
  isDenied(access: Access, name: string): boolean {
    const needed = access === "write" ? (["write", "read"] as const) : [operationsFor[access][0]];
    return needed.some((operation) => this.#parts.entries.verdict({ type: "subject", name, operation }) === "deny");
  }

  /** The versions, and all that refer to them directly or indirectly. */
  usersOf(versions: readonly SchemaVersion[]): SchemaVersion[] {
    return reachedFrom(versions, ({ subject, version }) => this.#parts.registry.state.referrersOf(subject, version));
  }

  #usedBy(versions: readonly SchemaVersion[]): SchemaVersion[] {
    const { state } = this.#parts.registry;
    return reachedFrom(versions, (parent) =>
      parent.references.flatMap(
        (one) => state.version(subjectSeenFrom(parent.subject, one.subject), one.version) ?? [],
      ),
    );
  }

  /** A resolved text or a compatibility message contains the schemas that a version refers to. */
  #showsDenied(access: Access, versions: readonly SchemaVersion[]): boolean {
    if (!this.#hasReadDenials || (access !== "read" && access !== "write")) return false;
    return this.#usedBy(versions).some(({ subject }) => this.isDenied("read", subject));
  }

  async #allowedByTopic(access: Access, subjects: readonly string[], added?: Schema): Promise<ReadonlySet<string>> {
    const { registry, topics } = this.#parts;
    const found = await this.#allowedByRecord(access, subjects, added);
    const others = subjects.filter((subject) => !found.has(subject));
    const associated = new Map<string, string[]>();
    for (const { resourceName, subject } of others.every(isKeyOrValue) ? [] : registry.state.allAssociations())
      if (!isKeyOrValue(subject)) associated.set(subject, [...(associated.get(subject) ?? []), resourceName]);
    const allowed = await topics.allowed(
      access,
      others.flatMap((subject) => [topicOf(subject), ...(associated.get(subject) ?? [])]),
    );
    const isAllowed = (topic: string): boolean => allowed.has(topic);
    for (const subject of others) {
      const sharing = associated.get(subject) ?? [];
      const byAssociation = sharing.some(isAllowed) && (access === "read" || sharing.every(isAllowed));
      if (byAssociation || isAllowed(topicOf(subject))) found.add(subject);
    }
    return found;
  }

  async #allowedByRecord(access: Access, subjects: readonly string[], added?: Schema): Promise<Set<string>> {
    const { topics } = this.#parts;
    const named = subjects.flatMap((subject) => {
      const parts = topicAndRecord(subject);
      return parts !== null && this.#isOfRecord(subject, parts.record, added) ? [{ subject, topic: parts.topic }] : [];
    });
    const allowed = await topics.allowed(
      access,
      named.map(({ topic }) => topic),
    );
    const found = named.filter(({ topic }) => allowed.has(topic)).map(({ subject }) => subject);
    // The subject `orders-archive` belongs to the topic of that name, if there is one.
    const taken = await topics.existing(found.map(topicOf));
    return new Set(found.filter((subject) => !taken.has(topicOf(subject))));
  }

  #isOfRecord(subject: string, record: string, added: Schema | undefined): boolean {
    if (added !== undefined && !definesRecord(added, record)) return false;
    const { schemas, state } = this.#parts.registry;
    const first = state.versionsOf(subject)[0];
    if (first === undefined) return true;
    if (!first.text.includes(simpleName(record))) return false;
    if (!definesItsRecord.has(first)) {
      try {
        definesItsRecord.set(first, definesRecord(schemas.stored(first), record));
      } catch (error) {
        // A damaged schema defines nothing.
        if (error instanceof RegistryError) return false;
        throw error;
      }
    }
    return definesItsRecord.get(first)!;
  }
}

function reachedFrom<Item>(starts: readonly Item[], next: (item: Item) => readonly Item[]): Item[] {
  const reached = new Set(starts);
  for (const item of reached) for (const other of next(item)) reached.add(other);
  return [...reached];
}
