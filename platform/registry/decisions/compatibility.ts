// Checks whether a schema is compatible with the versions of a subject, at the subject's compatibility level. If it is not, the reasons have the same wording
// as in Confluent's registry, because users and tests search for these texts.
import { commaList } from "@blumfeld/core/base";
import {
  type CompatibilityOptions,
  type Incompatibility,
  type Schema,
  SchemaError,
  type SchemaType,
} from "@blumfeld/schemas";
import { refusals } from "../refusals.ts";
import type { Metadata, SchemaVersion } from "../state/schema-record.ts";
import type { ConfigInScope, Registry } from "./registry.ts";
import type { Steps } from "./steps.ts";

export interface Candidate {
  readonly schema: Schema;
  readonly metadata: Metadata | null;
}

/**
 * Compares the new schema (the candidate) with one version after the other. Returns the reasons of the first version that it is incompatible with, or an empty
 * list if it is compatible with all.
 */
export function* incompatibilityMessages(
  { rules, schemas }: Registry,
  { metadata, schema }: Candidate,
  versions: readonly SchemaVersion[],
  config: ConfigInScope,
): Steps<string[]> {
  const { compatibilityGroup: group, compatibilityLevel: level, validateFields = rules.validatesFields } = config;
  const reserved = validateFields ? reservedFieldMessages({ metadata, schema }, versions.at(-1) ?? null) : [];
  if (reserved.length > 0) return [...reserved, `{validateFields: 'true', compatibility: '${level}'}`];
  if (level === "NONE") return [];
  const groupOf = (one: Metadata | null): string | undefined => one?.properties?.[group!];
  const comparable = versions.filter((one) => group === undefined || groupOf(one.metadata) === groupOf(metadata));
  const newestFirst = comparable.toReversed().slice(0, level.endsWith("_TRANSITIVE") ? undefined : 1);
  const policy = config.compatibilityPolicy ?? "STRICT";
  for (const version of newestFirst) {
    yield;
    const messages: string[] = [];
    if (version.type !== schema.type) messages.push("Incompatible because of different schema type");
    else {
      const old = schemas.stored(version);
      const differences: Incompatibility[] = [];
      if (!level.startsWith("FORWARD")) differences.push(...(yield* incompatibilities(schema, old, { policy })));
      if (!level.startsWith("BACKWARD"))
        differences.push(...(yield* incompatibilities(old, schema, { policy, changed: "writer" })));
      messages.push(...differences.map((difference) => differenceText(schema.type, difference)));
    }
    if (messages.length === 0) continue;
    return [
      ...messages,
      `{oldSchemaVersion: ${version.version}}`,
      `{oldSchema: '${version.text}'}`,
      `{validateFields: '${validateFields}', compatibility: '${level}'}`,
    ];
  }
  return [];
}

/** The reasons why the reader's schema cannot read what was written with the writer's schema. */
function* incompatibilities(
  reader: Schema,
  writer: Schema,
  options: CompatibilityOptions,
): Steps<readonly Incompatibility[]> {
  try {
    if (reader.comparisonWith === undefined) return reader.incompatibilitiesWith(writer, options);
    return yield* reader.comparisonWith(writer, options);
  } catch (error) {
    throw error instanceof SchemaError ? refusals.notComparable(error.message) : error;
  }
}

/**
 * The property in which a schema's metadata lists reserved fields, separated by commas. With `validateFields`, the schema itself must not have a field with
 * such a name, and the next version must list the same names again.
 */
const reservedProperty = "confluent:reserved";

function reservedFieldMessages({ metadata, schema }: Candidate, newest: SchemaVersion | null): string[] {
  const listed = (one: Metadata | null | undefined): string[] => commaList(one?.properties?.[reservedProperty]);
  const reserved = listed(metadata);
  const fields = schema.fieldNames();
  return [
    ...listed(newest?.metadata)
      .filter((name) => !reserved.includes(name))
      .map((name) => `The new schema has reserved field ${name} removed from its metadata`),
    ...reserved
      .filter((name) => fields.includes(name))
      .map((name) => `The new schema has field that conflicts with the reserved field ${name}.`),
  ];
}

function differenceText(type: SchemaType, { additionalInfo = "", description, errorType }: Incompatibility): string {
  return type === "AVRO"
    ? `{errorType:'${errorType}', description:'${description}', additionalInfo:'${additionalInfo}'}`
    : `{errorType:"${errorType}", description:"${description}"}`;
}
