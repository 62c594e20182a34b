// A registry in the process's memory, for tests: the address `mock://NAME`. It answers at once, so a serde that uses it
// never waits. It numbers schemas and keeps their versions, but checks no compatibility and stores no rules.
import { createHash } from "node:crypto";
import { hyphenated } from "@blumfeld/core/base";
import type { ResolvedReference, SchemaReference } from "@blumfeld/schemas";
import { RegistryCallError } from "./registry-call-error.ts";
import type { NewSchema, RegisteredSchema, SchemaVersion } from "./registry-client.ts";

const scheme = "mock://";
const registries = new Map<string, MockRegistry>();

/** The registry that all clients of this thread with this address share. Null if the address is not that of a mock. */
export function mockRegistryAt(url: string | readonly string[]): MockRegistry | null {
  const address = String(url).trim();
  if (!address.startsWith(scheme)) return null;
  if (!registries.has(address)) registries.set(address, new MockRegistry());
  return registries.get(address)!;
}

/** Forgets the registry at this address. Clients that exist keep it. */
export const dropMockRegistry = (url: string): boolean => registries.delete(url.trim());

const notFound = (what: string, code: number) => new RegistryCallError(`${what} not found`, { status: 404, code });

/** Schemas in JSON are the same if they differ only in white space. */
function identityOf({ references, text, type }: NewSchema): string {
  const tight = type === "PROTOBUF" ? text : text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1");
  return JSON.stringify([type, tight, references]);
}

export class MockRegistry {
  /** Ids that `register` does not choose. */
  readonly reservedIds = new Set<number>();
  /** Returns the text with which a schema is stored. A real registry has its own layout. */
  layout = ({ text }: NewSchema): string => text;
  readonly #schemas = new Map<string, RegisteredSchema>();
  readonly #byId = new Map<number, RegisteredSchema>();
  readonly #subjects = new Map<string, RegisteredSchema[]>();

  subjects(prefix: string): string[] {
    return [...this.#subjects.keys()].filter((subject) => subject.startsWith(prefix)).sort();
  }

  versions(subject: string): number[] {
    return (this.#subjects.get(subject) ?? []).map((_, index) => index + 1);
  }

  version(subject: string, wanted: number | "latest"): SchemaVersion {
    const versions = this.#versionsOf(subject);
    const version = wanted === "latest" ? versions.length : wanted;
    const schema = versions[version - 1];
    if (schema === undefined) throw notFound(`Version ${version} of the subject '${subject}'`, 40402);
    return { ...schema, subject, version };
  }

  versionWith(): never {
    throw new RegistryCallError("a mock registry has no metadata", { isFinal: true, nextStep: "use a real one" });
  }

  schema(key: number | string): RegisteredSchema {
    const found = [...this.#byId.values()].find(({ guid, id }) => id === key || guid === key);
    if (found === undefined) throw notFound(`Schema ${key}`, 40403);
    return found;
  }

  register(subject: string, given: NewSchema): RegisteredSchema {
    return this.add(subject, given, undefined);
  }

  /** With `id`, the schema gets that id, as in a registry's mode IMPORT. */
  add(subject: string, original: NewSchema, id: number | undefined): RegisteredSchema {
    const given = this.#laidOut(original);
    this.resolve(given.references);
    const identity = identityOf(given);
    const guid = hyphenated(createHash("sha256").update(identity).digest("hex").slice(0, 32));
    const known = id === undefined ? this.#knownAs(identity, subject) : this.#byId.get(id);
    if (known !== undefined && identityOf(known) !== identity)
      throw new RegistryCallError(`another schema has the id ${id}`, { status: 422, code: 42205 });
    const schema = known ?? { ...given, id: id ?? this.#freeId(), guid, rules: [] };
    if (!this.#schemas.has(identity)) this.#schemas.set(identity, schema);
    this.#byId.set(schema.id, schema);
    const versions = this.#subjects.get(subject) ?? [];
    if (!versions.includes(schema)) this.#subjects.set(subject, [...versions, schema]);
    return schema;
  }

  deleteSubject(subject: string): void {
    this.#subjects.delete(subject);
  }

  lookUp(subject: string, given: NewSchema): RegisteredSchema {
    const found = this.#versionsOf(subject).find((each) => identityOf(each) === identityOf(this.#laidOut(given)));
    if (found === undefined) throw notFound(`Schema in the subject '${subject}'`, 40403);
    return found;
  }

  resolve(references: readonly SchemaReference[]): ResolvedReference[] {
    const all = references.flatMap((reference) => {
      const schema = this.version(reference.subject, reference.version);
      return [...this.resolve(schema.references), { ...reference, text: schema.text }];
    });
    return [...new Map(all.map((each) => [`${each.name}\n${each.subject}\n${each.version}`, each])).values()];
  }

  /** Equal schemas may have been given different ids. The subject's own one counts. */
  #knownAs(identity: string, subject: string): RegisteredSchema | undefined {
    return this.#subjects.get(subject)?.find((each) => identityOf(each) === identity) ?? this.#schemas.get(identity);
  }

  #laidOut(schema: NewSchema): NewSchema {
    return { ...schema, text: this.layout(schema) };
  }

  #freeId(): number {
    let id = this.#byId.size + 1;
    while (this.#byId.has(id) || this.reservedIds.has(id)) id++;
    return id;
  }

  #versionsOf(subject: string): readonly RegisteredSchema[] {
    const versions = this.#subjects.get(subject);
    if (versions === undefined) throw notFound(`Subject '${subject}'`, 40401);
    return versions;
  }
}
