// Associates subjects with topics. Clients then use the schemas of these subjects for the topic's records, and not those of the subjects `TOPIC-key` and
// `TOPIC-value`.
import { createHash } from "node:crypto";
import { hyphenated } from "@blumfeld/core/base";
import { refusals } from "../refusals.ts";
import { isObject, type Json } from "../state/fields.ts";
import { isSameAssociation } from "../state/registry-state.ts";
import type { Association, AssociationId, RegistryRecord, SchemaVersion } from "../state/schema-record.ts";
import { deletedForGood } from "./delete.ts";
import { register } from "./register.ts";
import type { Decision, Registry } from "./registry.ts";
import { schemaRequestOf } from "./schema-request.ts";
import type { Steps } from "./steps.ts";

export interface AssociateOptions {
  /** Whether the request may change an association that exists already. If false, such a request is refused. */
  readonly mayChange: boolean;
  /** True: the request is only checked, and changes nothing. */
  readonly isDryRun: boolean;
  readonly nowMs: number;
  /** Returns a subject's full name: if the request names a context, the subject belongs to that context. */
  readonly inContext: (subject: string) => string;
}

interface Resource {
  readonly resourceName: string;
  readonly resourceNamespace: string;
  readonly resourceId: string | null;
  readonly resourceType: string;
}

const associationTypes = ["key", "value"];

/** Creates or changes the associations of one resource, such as a topic, with subjects. If one of them is refused, none is changed. */
export function* associate(registry: Registry, body: unknown, options: AssociateOptions): Steps<Decision<unknown>> {
  const resource = resourceFrom(body, options);
  const wanted = (body as { readonly associations?: unknown }).associations;
  if (!Array.isArray(wanted) || wanted.length === 0 || !wanted.every(isObject))
    throw refusals.invalidAssociation("associations must be a list with at least one entry");
  const types = wanted.map(({ associationType }) => associationType ?? "value");
  if (new Set(types).size < types.length) throw refusals.invalidAssociation("an associationType occurs twice");
  const records: Decision<unknown>["records"][number][] = [];
  const made: Association[] = [];
  const registered: SchemaVersion[] = [];
  for (const one of wanted) {
    const { association, schema } = associationFrom(registry, resource, one, { ...options, made });
    if (schema !== null) {
      const request = schemaRequestOf(schema);
      const how = { isNormalized: one.normalize === true, nowMs: options.nowMs, earlier: registered };
      const registration = yield* register(registry, association.subject, request, how);
      registered.push(registration.answer);
      records.push(...registration.records);
    }
    records.push({ type: "association", id: association, association });
    made.push(association);
  }
  if (options.isDryRun) return { records: [], answer: withoutNull(resource) };
  const associations = made.map(({ associationType, frozen, lifecycle, subject }) => ({
    subject,
    associationType,
    lifecycle,
    frozen,
  }));
  return { records, answer: { ...resource, associations } };
}

const withoutNull = (resource: Resource): unknown =>
  Object.fromEntries(Object.entries(resource).filter(([, value]) => value !== null));

function resourceFrom(body: unknown, { isDryRun }: AssociateOptions): Resource {
  const fields = isObject(body) ? body : {};
  const text = (name: string, fallback: string | null): string => {
    const value = fields[name] ?? fallback;
    if (typeof value === "string" && value !== "") return value;
    throw refusals.invalidAssociation(`the body needs the string ${name}`);
  };
  const resourceType = text("resourceType", "topic");
  if (resourceType !== "topic") throw refusals.invalidAssociation(`resourceType ${resourceType} is not topic`);
  return {
    resourceName: text("resourceName", null),
    resourceNamespace: text("resourceNamespace", null),
    // A resource that does not exist yet has no id. So the id may be missing in a dry run, which stores nothing.
    resourceId: isDryRun && (fields.resourceId ?? null) === null ? null : text("resourceId", null),
    resourceType,
  };
}

function associationFrom(
  { state }: Registry,
  { resourceId, ...resource }: Resource,
  wanted: Json,
  { inContext, made, mayChange, nowMs }: AssociateOptions & { readonly made: readonly Association[] },
): { readonly association: Association; readonly schema: unknown } {
  const { associationType = "value", schema = null } = wanted;
  if (!associationTypes.includes(associationType as string))
    throw refusals.invalidAssociation(`associationType ${associationType} is not key or value`);
  const id: AssociationId = { ...resource, associationType: associationType as string };
  const known = state.associationsOf(id.resourceName).find((one) => isSameAssociation(one, id)) ?? null;
  if (known !== null && !mayChange)
    throw refusals.associationExists(`${id.resourceName} has one of type ${associationType}`);
  const given = wanted.subject ?? known?.subject;
  if (typeof given !== "string" || given === "") throw refusals.invalidAssociation("an association needs a subject");
  const subject = inContext(given);
  const lifecycle = wanted.lifecycle ?? known?.lifecycle ?? "STRONG";
  if (lifecycle !== "STRONG" && lifecycle !== "WEAK")
    throw refusals.invalidAssociation(`lifecycle ${lifecycle} is not STRONG or WEAK`);
  const frozen = (wanted.frozen ?? known?.frozen ?? false) === true;
  if (known !== null) {
    if (subject !== known.subject) throw refusals.invalidAssociation("its subject cannot be changed: delete it first");
    if (known.frozen || frozen)
      throw refusals.invalidAssociation("one that is frozen cannot be changed, nor one become it");
  }
  if (frozen && lifecycle === "WEAK") throw refusals.invalidAssociation("only a STRONG one can be frozen");
  const isNew = !state.versionsOf(subject).some((one) => !one.deleted);
  if (frozen ? schema === null || !isNew : schema !== null)
    throw refusals.invalidAssociation("a frozen one needs the schema of a new subject, and others take none");
  if (!frozen && isNew) throw refusals.invalidAssociation(`subject ${subject} has no schema: register one first`);
  const others = [...state.allAssociations(), ...made].filter(
    (one) => one.subject === subject && !isSameAssociation(one, id),
  );
  if (others.some((one) => lifecycle === "STRONG" || one.lifecycle === "STRONG"))
    throw refusals.associationExists(`subject ${subject} belongs to ${others[0]!.resourceName}`);
  const association: Association = {
    ...id,
    guid: known?.guid ?? guidOf(id, nowMs),
    resourceId: resourceId ?? "",
    subject,
    lifecycle,
    frozen,
    createTs: known?.createTs ?? nowMs,
    updateTs: nowMs,
  };
  return { association, schema };
}

/** A unique id for the association, in the form of a GUID. */
function guidOf(id: AssociationId, nowMs: number): string {
  const hash = createHash("md5").update(JSON.stringify([id, nowMs]));
  return hyphenated(hash.digest("hex"));
}

/**
 * Deletes associations between a resource, such as a topic, and subjects. If `isCascading` is true, also deletes each of these subjects that belongs only to
 * this resource.
 */
export function dissociate(
  registry: Registry,
  resourceId: string,
  chosen: readonly Association[],
  { isCascading }: { readonly isCascading: boolean },
): Decision<null> {
  if (chosen.length === 0) throw refusals.associationNotFound(resourceId);
  const frozen = chosen.find((one) => one.frozen);
  if (frozen !== undefined && !isCascading) throw refusals.associationFrozen(frozen.subject);
  const subjects = isCascading ? chosen.filter(({ lifecycle }) => lifecycle === "STRONG") : [];
  const records: RegistryRecord[] = chosen.map((id) => ({ type: "association", id, association: null }));
  return {
    records: [...records, ...subjects.flatMap(({ subject }) => deletedForGood(registry, subject))],
    answer: null,
  };
}
