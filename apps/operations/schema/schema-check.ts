// Says whether the registry would take a schema, without registering it. The verdict is the registry's. A comparison
// here adds what would be compatible, and decides alone only if the registry cannot be asked about the schema.

import { readAhead } from "@blumfeld/core/base";
import { type NewSchema, RegistryCallError, type RegistryClient, type SchemaVersion } from "@blumfeld/registry/client";
import {
  type Incompatibility,
  type ResolvedReference,
  type Schema,
  type SchemaType,
  schemaFormats,
} from "@blumfeld/schemas";

/** Parses a schema. Gets the schemas that it refers to from the registry. Throws a `SchemaError` if the text is not a schema. */
export async function parsed(registry: RegistryClient, schema: NewSchema, isNew = false): Promise<Schema> {
  return schemaFormats[schema.type].parse(schema.text, await registry.resolve(schema.references), { isNew });
}

export interface CheckedSchema {
  readonly subject: string;
  readonly level: string;
  /** The version that has this schema already. Null if it would be a new one. */
  readonly version: number | null;
  /** The newest registered version that is incompatible with the schema. Null if there is none. */
  readonly refusedBy: number | null;
  /** Why the registry would refuse the schema. Empty if it would take it. */
  readonly differences: readonly Incompatibility[];
  /** Changes that the registry takes although they may change what values mean. */
  readonly warnings: readonly string[];
}

/** Many subjects may be checked side by side, and each call takes a connection. */
const versionsAheadMax = 8;

/** `unregistered`: everything that the schema uses, if the registry does not have all of that yet. */
export async function checkSchema(
  registry: RegistryClient,
  subject: string,
  file: NewSchema,
  unregistered: readonly ResolvedReference[] | null = null,
): Promise<CheckedSchema> {
  const [{ level, policy }, known, ownMode] = await Promise.all([
    registry.compatibility(subject),
    unregistered === null ? unless([404, 422], registry.lookUp(subject, file)) : null,
    unless([403, 404], registry.mode(subject)),
  ]);
  const taken: CheckedSchema = { subject, level, version: null, refusedBy: null, differences: [], warnings: [] };
  const version = (known as SchemaVersion | null)?.version ?? null;
  const mode = ownMode ?? "READWRITE";
  if (mode !== "READWRITE")
    return {
      ...taken,
      version,
      differences: [refusal("MODE", `The subject has the mode ${mode}.`, "set its mode to READWRITE")],
    };
  if (known !== null) return { ...taken, version };

  const reasons = unregistered === null ? await reasonsOf(registry, subject, file) : null;
  const references = unregistered ?? (await registry.resolve(file.references));
  const isTaken = reasons?.length === 0;
  const schema = schemaFormats[file.type].parse(file.text, references, { isNew: !isTaken });
  // With a compatibility group, the registry compares with another version than the newest.
  const named = Number(reasons?.join().match(/\{oldSchemaVersion: (\d+)\}/)?.[1] ?? 0);
  const versions = named > 0 ? [named] : [...(await registry.versions(subject))].sort((a, b) => b - a);
  const warnings = new Set<string>();
  const compared = level.endsWith("_TRANSITIVE") ? versions : versions.slice(0, 1);
  const read = async (number: number) => ({ number, stored: await registry.version(subject, number) });
  for await (const { number, stored } of readAhead(compared, read, { countMax: versionsAheadMax })) {
    const old = stored.type === schema.type ? await parsed(registry, stored) : null;
    const isCompared = !isTaken && level !== "NONE";
    const differences = !isCompared
      ? []
      : old === null
        ? [otherType(stored.type)]
        : differencesOf(old, schema, level, policy);
    if (differences.length > 0) return { ...taken, refusedBy: number, differences };
    for (const warning of (old && schema.warningsAbout?.(old)) ?? []) warnings.add(warning);
  }
  const differences = (reasons ?? []).slice(0, 1).map((reason) => refusal("REFUSED", reason, "change the schema"));
  return { ...taken, differences, warnings: [...warnings] };
}

/** Null: the registry is too old to be asked, or does not know the subject. */
async function reasonsOf(
  registry: RegistryClient,
  subject: string,
  file: NewSchema,
): Promise<readonly string[] | null> {
  try {
    return await unless([404, 405], registry.incompatibilities(subject, file));
  } catch (error) {
    if (error instanceof RegistryCallError && error.status === 422) return [error.message];
    throw error;
  }
}

/** Null if the registry responds with one of these HTTP statuses. */
async function unless<Result>(statuses: readonly number[], answer: Promise<Result>): Promise<Result | null> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof RegistryCallError && statuses.includes(error.status)) return null;
    throw error;
  }
}

const refusal = (errorType: string, description: string, remedy: string): Incompatibility => ({
  errorType,
  path: "",
  description,
  remedy,
});

export function differencesOf(
  old: Schema,
  schema: Schema,
  level: string,
  policy: "STRICT" | "LENIENT",
): readonly Incompatibility[] {
  return [
    ...(level.startsWith("FORWARD") ? [] : schema.incompatibilitiesWith(old, { policy })),
    ...(level.startsWith("BACKWARD") ? [] : old.incompatibilitiesWith(schema, { policy, changed: "writer" })),
  ];
}

const otherType = (type: SchemaType): Incompatibility => ({
  errorType: "SCHEMA_TYPE_CHANGED",
  path: "",
  description: `The registered schema has the type ${type}.`,
  remedy: `write it as ${type}, or register it under another subject`,
});
