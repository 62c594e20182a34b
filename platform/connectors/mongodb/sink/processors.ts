// The sink's post processors, which select and rename the fields of a record's documents.

import { javaRegExp, type SettingsOf } from "@blumfeld/connect";
import { DataError } from "@blumfeld/connect/data";
import { javaReplacer } from "@blumfeld/core/java";
import { type Doc, pipelineOf } from "../base/documents.ts";
import type { sinkSettings } from "./settings.ts";

export type SinkSettings = SettingsOf<typeof sinkSettings>;
type Part = "key" | "value";
type Path = readonly string[];

/**
 * Keeps only the fields at these paths or, unless `isAllowList`, removes them. In a path, `*` is any one name, and `**`
 * is everything below. An array's items have the array's path.
 */
function projected(value: unknown, paths: readonly Path[], isAllowList: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => projected(item, paths, isAllowList));
  if (!(value instanceof Map)) return value;
  const kept: Doc = new Map();
  for (const [name, inner] of value as Doc) {
    const matching = paths.filter(([first]) => first === name || first === "*" || first === "**");
    // A path that ends at this field keeps or removes it whole. The exception is a final `*` in an allow list, which
    // keeps the fields of this level, but none of the fields nested in them.
    const isListedWhole = matching.some(([first, next]) => next === undefined && !(isAllowList && first === "*"));
    if (isListedWhole) {
      if (isAllowList) kept.set(name, inner);
    } else if (matching.length > 0) {
      const pathsBelow = matching.map((path) => path.slice(1));
      kept.set(name, projected(inner, pathsBelow, isAllowList));
    } else if (!isAllowList) kept.set(name, inner);
  }
  return kept;
}

/**
 * Keeps or removes fields of a key or a value, as `key.projection.*` or `value.projection.*` say. `_id` always stays.
 * With `isForId`, the result is to become a document's `_id` itself. Then `_id` is not kept specially, and the settings
 * `document.id.strategy.partial.*` win where they are set.
 */
export function projection(document: Doc, part: Part, settings: SinkSettings, isForId = false): Doc {
  const option = (name: "type" | "list"): string => {
    const ofIdStrategy = isForId ? settings.get(`document.id.strategy.partial.${part}.projection.${name}`) : "";
    return ofIdStrategy || settings.get(`${part}.projection.${name}`);
  };
  const fields = option("list").split(",");
  const paths = fields.map((field) => field.trim().split("."));
  const isAllowList = /allow|white/i.test(option("type"));
  const kept = projected(document, paths, isAllowList) as Doc;
  if (!isForId && document.has("_id")) kept.set("_id", document.get("_id"));
  return kept;
}

/** Returns the new name of a field. `path` is its whole old path, such as `value.address.city`. */
type Naming = (path: string, name: string) => string;

/** Renames the fields of the document at `path`, and of those nested in it. Throws if two fields get the same name. */
export function withRenamedFields(document: Doc, path: string, naming: Naming): Doc {
  const fields = [...document].map(([name, value]) => {
    const newName = naming(`${path}.${name}`, name);
    return [newName, value instanceof Map ? withRenamedFields(value, `${path}.${name}`, naming) : value] as const;
  });
  const renamed = new Map(fields);
  if (renamed.size < fields.length)
    throw new DataError(`two fields of ${path} get the same name; change field.renamer`);
  return renamed;
}

/**
 * Reads the rules of `field.renamer.mapping` or `field.renamer.regexp`. Of mappings, the first one for a path counts.
 * Regular expressions are applied one after another.
 */
export function namingOf(kind: "mapping" | "regexp", settings: SinkSettings): Naming {
  const setting = `field.renamer.${kind}` as const;
  const members = kind === "mapping" ? ["oldName", "newName"] : ["regexp", "pattern", "replace"];
  const rules = pipelineOf(setting, settings.get(setting)).map((rule) => {
    const texts = members.map((name) => rule instanceof Map && rule.get(name));
    if (texts.every((text) => typeof text === "string")) return texts as [string, string, string];
    throw new Error(`each object of ${setting} needs the strings ${members.join(", ")}`);
  });
  if (kind === "mapping") return (path, name) => rules.find(([old]) => old === path)?.[1] ?? name;
  // A rule's `regexp` chooses the paths that it applies to. In their names, it replaces `pattern` by `replace`.
  const edits = rules.map(([paths, pattern, replacement]) => ({
    paths: javaRegExp(paths, { isWhole: true }),
    edit: javaReplacer(pattern, replacement, { isGlobal: true, isForRemoteInput: true }),
  }));
  return (path, name) => edits.reduce((edited, { edit, paths }) => (paths.test(path) ? edit(edited) : edited), name);
}
