// Converts the records of the topic `_schemas` to bytes and back, in the JSON format of Confluent's registry. Compaction compares the bytes of keys, so the
// order of their fields matters. Reading also accepts records of older versions and of Karapace, another schema registry. It returns null for a record that it
// does not understand.
import {
  configFieldOf,
  isMetadata,
  isReferenceList,
  isRuleSet,
  isSchemaType,
  type Json,
  modeOf,
  objectIn,
} from "./fields.ts";
import {
  type Association,
  type AssociationId,
  configFields,
  type RegistryRecord,
  type SchemaVersion,
  type SubjectConfig,
} from "./schema-record.ts";
import { normalSubject } from "./subject.ts";

export interface KeyAndValue {
  readonly key: Buffer;
  /** The record's value. Null: the record deletes the key. */
  readonly value: Buffer | null;
}

const tenant = "default";

export function writeRecord(record: RegistryRecord): KeyAndValue {
  const [key, value] = keyAndValueOf(record);
  return { key: Buffer.from(JSON.stringify(key)), value: value === null ? null : Buffer.from(JSON.stringify(value)) };
}

export const writeKey = (record: RegistryRecord): Buffer => Buffer.from(JSON.stringify(keyAndValueOf(record)[0]));

function keyAndValueOf(record: RegistryRecord): [Json, Json | null] {
  const subjectKey = (keytype: string, subject: string | null): Json => ({
    keytype,
    ...(subject === null ? {} : { subject }),
    magic: 0,
  });
  switch (record.type) {
    case "schema": {
      const { subject, version } = record.schema;
      return [{ keytype: "SCHEMA", subject, version, magic: 1 }, schemaValue(record.schema)];
    }
    case "schema-gone":
      return [{ keytype: "SCHEMA", subject: record.subject, version: record.version, magic: 1 }, null];
    case "config": {
      const { config, subject } = record;
      return [subjectKey("CONFIG", subject), config && { ...(subject === null ? {} : { subject }), ...config }];
    }
    case "mode": {
      const { mode, subject } = record;
      return [subjectKey("MODE", subject), mode && { ...(subject === null ? {} : { subject }), mode }];
    }
    case "subject-deleted": {
      const { subject, version } = record;
      return [subjectKey("DELETE_SUBJECT", subject), { subject, version }];
    }
    case "subject-cleared":
      return [subjectKey("CLEAR_SUBJECT", record.subject), { subject: record.subject }];
    case "association": {
      const { associationType, resourceName, resourceNamespace, resourceType } = record.id;
      const key = {
        keytype: "ASSOC",
        tenant,
        resourceName,
        resourceNamespace,
        resourceType,
        associationType,
        magic: 0,
      };
      if (record.association === null) return [key, null];
      const { updateTs: _, ...value } = record.association;
      return [key, { ...value, tenant }];
    }
    case "context": {
      const { context, isGone } = record;
      return [{ keytype: "CONTEXT", tenant, context, magic: 0 }, isGone ? null : { tenant, context }];
    }
    case "id-max":
      // Other registries have no such record, and none of them gives a NOOP a meaning.
      return [subjectKey("NOOP", `:${record.context}:`), { context: record.context, idMax: record.id }];
    case "no-op":
      return [{ keytype: "NOOP", magic: 0 }, null];
  }
}

function schemaValue({
  deleted,
  id,
  metadata,
  references,
  ruleSet,
  subject,
  text,
  type,
  version,
}: SchemaVersion): Json {
  return {
    subject,
    version,
    id,
    schemaType: type,
    ...(references.length === 0 ? {} : { references }),
    ...(metadata === null ? {} : { metadata }),
    ...(ruleSet === null ? {} : { ruleSet }),
    schema: text,
    deleted,
  };
}

/** Decodes a record. Returns null if it is damaged or of a kind that this registry does not know. */
export function readRecord(key: Buffer | null, value: Buffer | null, timestampMs: number): RegistryRecord | null {
  const keyFields = objectIn(key);
  if (keyFields === null) return null;
  const valueFields = value === null ? null : objectIn(value);
  if (value !== null && valueFields === null) return null;
  const subject = typeof keyFields.subject === "string" ? normalSubject(keyFields.subject) : null;
  switch (keyFields.keytype) {
    case "SCHEMA":
      return subject === null ? null : readSchema(subject, keyFields.version, valueFields, timestampMs);
    case "CONFIG":
      return { type: "config", subject, config: valueFields && readConfig(valueFields) };
    case "MODE": {
      if (valueFields === null) return { type: "mode", subject, mode: null };
      const mode = modeOf(valueFields.mode);
      return mode && { type: "mode", subject, mode };
    }
    case "DELETE_SUBJECT":
      if (subject === null || valueFields === null || !isVersion(valueFields.version)) return null;
      return { type: "subject-deleted", subject, version: valueFields.version };
    case "CLEAR_SUBJECT":
      return subject === null || valueFields === null ? null : { type: "subject-cleared", subject };
    case "CONTEXT":
      if (typeof keyFields.context !== "string") return null;
      return { type: "context", context: keyFields.context, isGone: valueFields === null };
    case "ASSOC":
      return readAssociation(keyFields, valueFields, timestampMs);
    case "NOOP": {
      const { context, idMax: id } = valueFields ?? {};
      return typeof context === "string" && isVersion(id) ? { type: "id-max", context, id } : { type: "no-op" };
    }
    default:
      return null;
  }
}

function readSchema(subject: string, version: unknown, value: Json | null, timestampMs: number): RegistryRecord | null {
  if (!isVersion(version)) return null;
  if (value === null) return { type: "schema-gone", subject, version };
  const { deleted, id, schema: text, schemaType = "AVRO" } = value;
  if (!isVersion(id) || typeof text !== "string" || !isSchemaType(schemaType)) return null;
  const references = value.references ?? [];
  const metadata = value.metadata ?? null;
  const ruleSet = value.ruleSet ?? null;
  if (!isReferenceList(references) || !isMetadata(metadata) || !isRuleSet(ruleSet)) return null;
  return {
    type: "schema",
    schema: {
      subject,
      version,
      id,
      type: schemaType,
      text,
      references,
      metadata,
      ruleSet,
      deleted: deleted === true,
      timestampMs,
    },
  };
}

function readAssociation(key: Json, value: Json | null, timestampMs: number): RegistryRecord | null {
  const { associationType, resourceName, resourceNamespace, resourceType } = key;
  const parts = { resourceName, resourceNamespace, resourceType, associationType };
  if (!Object.values(parts).every((part) => typeof part === "string")) return null;
  const id = parts as AssociationId;
  if (value === null) return { type: "association", id, association: null };
  const { createTs, frozen, guid, lifecycle, resourceId, subject } = value;
  if (typeof subject !== "string" || typeof resourceId !== "string") return null;
  const association: Association = {
    ...id,
    guid: typeof guid === "string" ? guid : "",
    resourceId,
    subject: normalSubject(subject),
    lifecycle: lifecycle === "STRONG" ? "STRONG" : "WEAK",
    frozen: frozen === true,
    createTs: typeof createTs === "number" ? createTs : timestampMs,
    updateTs: timestampMs,
  };
  return { type: "association", id, association };
}

function readConfig(value: Json): SubjectConfig {
  const config: Record<string, unknown> = {};
  for (const field of configFields) {
    const read = configFieldOf(field, value[field]);
    if (read !== null) config[field] = read;
  }
  return config;
}

const isVersion = (value: unknown): value is number => Number.isInteger(value) && (value as number) > 0;
