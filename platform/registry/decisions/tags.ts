// Registers a version again with other tags on its fields, other metadata or other rules. The schema's text stays the same.
import { refusals } from "../refusals.ts";
import { isObject, isRuleSet, type Json } from "../state/fields.ts";
import type { Metadata, SchemaVersion } from "../state/schema-record.ts";
import { mergedRules, withoutRules } from "./metadata.ts";
import { checkRuleSet } from "./rule-sets.ts";
import { type SchemaRequest, schemaRequestOf } from "./schema-request.ts";

/** Converts a request that adds or removes tags into a request that registers the schema again with the new tags. */
export function tagsRequestOf(base: SchemaVersion, body: unknown): SchemaRequest {
  if (!isObject(body)) throw refusals.invalidBody("The body must be a JSON object with tagsToAdd or tagsToRemove");
  const request = schemaRequestOf({
    schemaType: base.type,
    schema: base.text,
    references: base.references,
    metadata: body.metadata ?? base.metadata,
    ruleSet: body.ruleSet ?? base.ruleSet,
  });
  const rulesToMerge = body.rulesToMerge ?? null;
  const rulesToRemove = body.rulesToRemove ?? [];
  if (!isRuleSet(rulesToMerge)) throw refusals.invalidRuleSet("rulesToMerge must be a rule set");
  if (!Array.isArray(rulesToRemove)) throw refusals.invalidRuleSet("rulesToRemove must be a list of names");
  checkRuleSet(rulesToMerge);
  const merged = mergedRules([request.ruleSet, rulesToMerge]);
  return {
    ...request,
    metadata: withTags(request.metadata, changesOf(body, "tagsToAdd"), changesOf(body, "tagsToRemove")),
    ruleSet: rulesToRemove.length === 0 ? merged : withoutRules(merged, new Set(rulesToRemove)),
  };
}

interface TagChange {
  readonly path: string;
  readonly tags: readonly string[];
}

function changesOf(body: Json, field: string): TagChange[] {
  const list = body[field] ?? [];
  const isFit = (one: unknown): boolean =>
    isObject(one) &&
    isObject(one.schemaEntity) &&
    typeof one.schemaEntity.entityPath === "string" &&
    Array.isArray(one.tags) &&
    one.tags.every((tag) => typeof tag === "string");
  if (!Array.isArray(list) || !list.every(isFit)) {
    throw refusals.invalidBody(`${field} must be a list of {"schemaEntity":{"entityPath"},"tags":[]}`);
  }
  return list.map((one) => ({ path: one.schemaEntity.entityPath, tags: one.tags }));
}

function withTags(metadata: Metadata | null, added: TagChange[], removed: TagChange[]): Metadata | null {
  if (added.length === 0 && removed.length === 0) return metadata;
  const tags = new Map(Object.entries(metadata?.tags ?? {}).map(([path, list]) => [path, new Set(list)]));
  for (const { path, tags: names } of added) {
    const set = tags.get(path) ?? new Set();
    for (const name of names) set.add(name);
    tags.set(path, set);
  }
  for (const { path, tags: names } of removed) {
    for (const name of names) tags.get(path)?.delete(name);
    if (tags.get(path)?.size === 0) tags.delete(path);
  }
  return { ...metadata, tags: Object.fromEntries([...tags].map(([path, set]) => [path, [...set]])) };
}
