// The sink's post processors, which select and rename the fields of a record's documents.

import { javaRegExp, type SettingsOf } from "@blumfeld/connect";
import { DataError } from "@blumfeld/connect/data";
import { javaReplacer } from "@blumfeld/core/java";
import { type Doc, pipelineOf } from "../base/documents.ts";
import type { sinkSettings } from "./settings.ts";

export type SinkSettings = SettingsOf<typeof sinkSettings>;
type Part = "key" | "value";
type Path = readonly string[];

/** In a path, `*` is any one name, and `**` is everything below. An array's items have the array's path. */
function projected(value: unknown, paths: readonly Path[], isAllowList: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => projected(item, paths, isAllowList));
  if (!(value instanceof Map)) return value;
  const kept: Doc = new Map();
  for (const [name, inner] of value as Doc) {
    const matching = paths.filter(([first]) => first === name || first === "*" || first === "**");
    // A `*` at the end allows the fields of this level, and none below them.
    const isNamed = matching.some(([first, next]) => next === undefined && !(isAllowList && first === "*"));
    if (!isNamed && matching.length > 0)
      kept.set(
        name,
        projected(
          inner,
          matching.map((path) => path.slice(1)),
          isAllowList,
        ),
      );
    else if (isNamed === isAllowList) kept.set(name, inner);
  }
  return kept;
}

/** `isForId`: the options of the partial id strategies count, where they are set. */
export function projection(document: Doc, part: Part, settings: SinkSettings, isForId = false): Doc {
  const [type, list] = (["type", "list"] as const).map(
    (name) =>
      (isForId && settings.get(`document.id.strategy.partial.${part}.projection.${name}`)) ||
      settings.get(`${part}.projection.${name}`),
  );
  const paths = list!.split(",").map((path) => path.trim().split("."));
  const kept = projected(document, paths, /allow|white/i.test(type!)) as Doc;
  return !isForId && document.has("_id") ? kept.set("_id", document.get("_id")) : kept;
}

type Naming = (path: string, name: string) => string;

export function renamed(document: Doc, path: string, naming: Naming): Doc {
  const fields = [...document].map(([name, value]) => {
    const next = naming(`${path}.${name}`, name);
    return [next, value instanceof Map ? renamed(value, `${path}.${name}`, naming) : value] as const;
  });
  const result = new Map(fields);
  if (result.size < fields.length) throw new DataError(`two fields of ${path} get the same name; change field.renamer`);
  return result;
}

export function namingOf(kind: "mapping" | "regexp", settings: SinkSettings): Naming {
  const setting = `field.renamer.${kind}` as const;
  const members = kind === "mapping" ? ["oldName", "newName"] : ["regexp", "pattern", "replace"];
  const rules = pipelineOf(setting, settings.get(setting)).map((rule) => {
    const texts = members.map((name) => rule instanceof Map && rule.get(name));
    if (texts.every((text) => typeof text === "string")) return texts as [string, string, string];
    throw new Error(`each object of ${setting} needs the strings ${members.join(", ")}`);
  });
  if (kind === "mapping") return (path, name) => rules.find(([old]) => old === path)?.[1] ?? name;
  const edits = rules.map(([paths, pattern, replacement]) => ({
    paths: javaRegExp(paths, { isWhole: true }),
    edit: javaReplacer(pattern, replacement, { isGlobal: true, isForRemoteInput: true }),
  }));
  return (path, name) => edits.reduce((last, { edit, paths }) => (paths.test(path) ? edit(last) : last), name);
}
