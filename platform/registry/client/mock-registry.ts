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

const notFound = (what: string, code: number) => new RegistryCallError(`${what} not found`, { status: 404, code });

/** Schemas in JSON are the same if they differ only in white space. */
function identityOf({ references, text, type }: NewSchema): string {
  const tight = type === "PROTOBUF" ? text : text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1");
  return JSON.stringify([type, tight, references]);
}

export class MockRegistry {
  readonly #schemas = new Map<string, RegisteredSchema>();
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
    throw new RegistryCallError("a mock registry has no metadata", { nextStep: "use a real one" });
  }

  schema(key: number | string): RegisteredSchema {
    const found = [...this.#schemas.values()].find(({ guid, id }) => id === key || guid === key);
    if (found === undefined) throw notFound(`Schema ${key}`, 40403);
    return found;
  }

  register(subject: string, given: NewSchema): RegisteredSchema {
    this.resolve(given.references);
    const identity = identityOf(given);
    const guid = hyphenated(createHash("sha256").update(identity).digest("hex").slice(0, 32));
    const schema = this.#schemas.get(identity) ?? { ...given, id: this.#schemas.size + 1, guid, rules: [] };
    this.#schemas.set(identity, schema);
    const versions = this.#subjects.get(subject) ?? [];
    if (!versions.includes(schema)) this.#subjects.set(subject, [...versions, schema]);
    return schema;
  }

  lookUp(subject: string, given: NewSchema): RegisteredSchema {
    const found = this.#versionsOf(subject).find((each) => identityOf(each) === identityOf(given));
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

  #versionsOf(subject: string): readonly RegisteredSchema[] {
    const versions = this.#subjects.get(subject);
    if (versions === undefined) throw notFound(`Subject '${subject}'`, 40401);
    return versions;
  }
}
