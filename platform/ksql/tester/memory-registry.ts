// A Schema Registry without a network for one test. Like that of ksqlDB's own test runners, it checks no compatibility:
// test files register a sink's schema beforehand, and expect the query's own to be accepted after it.
import { RegistryClient } from "@blumfeld/registry/client";
import { dropMockRegistry } from "@blumfeld/registry/mock";
import { type SchemaType, schemaFormats } from "@blumfeld/schemas";

export interface GivenSchema {
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly id?: number | undefined;
  /** Each is registered first, with `name` as its subject. */
  readonly references?: readonly (GivenSchema & { readonly name: string })[] | undefined;
}

export interface MemoryRegistry {
  readonly client: RegistryClient;
  add(subject: string, schema: GivenSchema): Promise<void>;
  /** Keeps these ids for the schemas that name them. */
  reserveIds(ids: readonly number[]): void;
  close(): void;
}

const url = "mock://ksql-test";

export function memoryRegistry(): MemoryRegistry {
  const client = new RegistryClient({ url });
  // Mock registries are shared by their URL. This client keeps its own, and dropping it here gives the next test a new
  // one.
  dropMockRegistry(url);
  const mock = client.mock!;
  // Like a real registry, the mock stores each schema in its format's standard layout, and not as it was written.
  mock.layout = ({ references, text, type }) =>
    schemaFormats[type].parse(text, mock.resolve(references), { isNew: false }).text;
  /** Registers a schema after its references, and returns its version. */
  const add = (subject: string, { id, references = [], schema, schemaType }: GivenSchema): number => {
    const named = references.map((each) => ({ name: each.name, subject: each.name, version: add(each.name, each) }));
    const registered = mock.add(subject, { type: schemaType, text: schema, references: named }, id);
    return mock.versions(subject).find((version) => mock.version(subject, version).id === registered.id)!;
  };
  return {
    client,
    add: async (subject, schema) => void add(subject, schema),
    reserveIds(ids) {
      for (const id of ids) mock.reservedIds.add(id);
    },
    close() {
      for (const subject of mock.subjects("")) mock.deleteSubject(subject);
    },
  };
}
