// Removes the fields of `field.exclude.list`, whose entries are DATABASE.COLLECTION.PATH.
import { javaRegExp } from "@blumfeld/connect";
import { BSONType } from "mongodb";
import type { Namespace } from "../base/change-stream-follower.ts";
import { type RawBson, rawOf } from "../base/raw-document.ts";

type Path = readonly string[];

/**
 * Returns the paths of the fields that the list excludes from one collection. `*` stands for any text in the names of
 * the database and the collection.
 */
export function excludedPaths(list: string, { coll, db }: Namespace): Path[] {
  // In Java's patterns, `\Q…\E` quotes literal text. So `a*b` becomes `\Qa\E.*\Qb\E`, and `(?i)` ignores case.
  const fits = (pattern: string, name: string): boolean =>
    javaRegExp(`(?i)\\Q${pattern.replace(/\*+/g, "\\E.*\\Q")}\\E`, { isWhole: true }).test(name);
  const entries = list.split(",").map((entry) => entry.trim().split("."));
  return entries
    .filter(([dbPattern = "", collPattern = ""]) => fits(dbPattern, db) && fits(collPattern, coll))
    .map((entry) => entry.slice(2));
}

/**
 * Steps into the field `name`, and returns the excluded paths relative to it: inside `address`, the path `address.city`
 * becomes `city`. An empty path in the result means that the whole field is excluded. In an update event, `name` may
 * itself be a path with dots.
 */
function pathsBelow(paths: readonly Path[], name: string): readonly Path[] {
  let rests = paths;
  for (const step of name.split("."))
    rests = rests.flatMap((path) => {
      if (path[0] === step) return [path.slice(1)];
      // A number is the index of an array's item, and an item has the same paths as its array.
      return path.length === 0 || /^\d+$/.test(step) ? [path] : [];
    });
  return rests;
}

/** Returns a document or an array without the fields at these paths. Any other value is returned as it is. */
export function withoutPaths(value: RawBson, paths: readonly Path[]): RawBson {
  if (paths.length === 0 || (value.type !== BSONType.object && value.type !== BSONType.array)) return value;
  const fields = value.map((inner, name) => {
    const rests = pathsBelow(paths, name);
    const isExcluded = rests.some((rest) => rest.length === 0);
    return isExcluded ? [] : [[name, withoutPaths(inner, rests)] as const];
  });
  return rawOf(fields.flat(), value.type);
}

/** Returns the paths at which a change event may have the field that a document has at `path`. */
export const pathsInEvent = (path: Path): Path[] => [
  ["fullDocument", ...path],
  ["fullDocumentBeforeChange", ...path],
  ["updateDescription", "updatedFields", ...path],
];
