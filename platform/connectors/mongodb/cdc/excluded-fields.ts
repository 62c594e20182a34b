// Removes the fields of `field.exclude.list`, whose entries are DATABASE.COLLECTION.PATH.
import { javaRegExp } from "@blumfeld/connect";
import type { Namespace } from "../base/follow.ts";
import { type Raw, rawOf } from "../base/raw-document.ts";

type Path = readonly string[];

/** `*` stands for any text in the names of the database and the collection. */
export function excludedPaths(list: string, { coll, db }: Namespace): Path[] {
  const fits = (pattern: string, name: string): boolean =>
    javaRegExp(`(?i)\\Q${pattern.replace(/\*+/g, "\\E.*\\Q")}\\E`, { isWhole: true }).test(name);
  const entries = list.split(",").map((entry) => entry.trim().split("."));
  return entries.filter(([one = "", other = ""]) => fits(one, db) && fits(other, coll)).map((entry) => entry.slice(2));
}

/** What is left of the paths below a name. An update's names have dots, and an array's items have numbers. */
function below(paths: readonly Path[], name: string): readonly Path[] {
  return name.split(".").reduce(
    (left, step) =>
      left.flatMap((path) => {
        if (path[0] === step) return [path.slice(1)];
        return path.length === 0 || /^\d+$/.test(step) ? [path] : [];
      }),
    paths,
  );
}

export function without(value: Raw, paths: readonly Path[]): Raw {
  if (paths.length === 0 || (value.type !== 3 && value.type !== 4)) return value;
  const fields = value.map((inner, name) => {
    const rests = below(paths, name);
    return rests.some((rest) => rest.length === 0) ? [] : [[name, without(inner, rests)] as const];
  });
  return rawOf(fields.flat(), value.type);
}

/** The places of a document's path in a change event. */
export const inEvent = (path: Path): Path[] =>
  [["fullDocument"], ["fullDocumentBeforeChange"], ["updateDescription", "updatedFields"]].map((start) => [
    ...start,
    ...path,
  ]);
