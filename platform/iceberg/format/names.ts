// Keeps the names of a schema apart. Readers find a field by its names with dots between them, and most ignore case, so
// `userID` beside `userId`, or `"http.status"` beside `http.status`, would make the whole table unreadable for them.
import { allFields, childrenOf, type Field, kindOf, nestedType, type Type } from "./types.ts";

const docPrefix = "In the records, this field has the name ";

/**
 * Returns the name that a column's field has in the records. That is the column's own name, unless it was renamed to
 * avoid a collision, as from `userID` to `userID_2`. Its `doc` then has the original.
 */
export const recordNameOf = ({ doc, name }: Field): string =>
  doc?.startsWith(docPrefix) ? doc.slice(docPrefix.length) : name;

/** The fields at all depths, each with its full name. */
const pathsOf = (type: Type, prefix = ""): { readonly id: number; readonly path: string }[] =>
  childrenOf(type).flatMap(({ id, name, type: inner }) => [
    { id, path: prefix + name },
    ...pathsOf(inner, `${prefix}${name}.`),
  ]);

/** The pairs of full names that readers cannot tell apart. */
export function nameCollisions(type: Type): (readonly [string, string])[] {
  const seen = new Map<string, string>();
  return pathsOf(type).flatMap(({ path }) => {
    const first = seen.get(path.toLowerCase());
    seen.set(path.toLowerCase(), first ?? path);
    return first === undefined ? [] : [[first, path] as const];
  });
}

/**
 * The full names, in lower case, that a field occupies: its own, and those of its elements, keys and values, which
 * cannot be renamed.
 */
const fixedPaths = (path: string, type: Type): string[] => [
  path.toLowerCase(),
  ...(kindOf(type) === "struct" ? [] : childrenOf(type)).flatMap((one) => fixedPaths(`${path}.${one.name}`, one.type)),
];

/**
 * Appends `_2`, `_3` and so on to the names that are taken. The fields with an id up to `lastKeptId` keep theirs. These
 * are the table's existing columns. A renamed field keeps its original name in its `doc`, by which records still find
 * it.
 */
export function withDistinctNames<Struct extends Type>(struct: Struct, lastKeptId: number): Struct {
  if (allFields(struct).every(({ id }) => id <= lastKeptId)) return struct;
  const taken = new Set(pathsOf(struct).flatMap(({ id, path }) => (id <= lastKeptId ? path.toLowerCase() : [])));
  const withFreeName = (field: Field, prefix: string): Field => {
    let { name } = field;
    for (let number = 2; fixedPaths(prefix + name, field.type).some((path) => taken.has(path)); number++)
      name = `${field.name}_${number}`;
    for (const path of fixedPaths(prefix + name, field.type)) taken.add(path);
    return name === field.name ? field : { ...field, name, doc: docPrefix + recordNameOf(field) };
  };
  const visit = (type: Type, prefix: string): Type => {
    if (typeof type === "string") return type;
    const level = childrenOf(type).map((one) =>
      type.type === "struct" && one.id > lastKeptId ? withFreeName(one, prefix) : one,
    );
    const children = level.map((one) => ({ ...one, type: visit(one.type, `${prefix}${one.name}.`) }));
    return { ...type, ...(nestedType(type.type, children) as object) };
  };
  return visit(struct, "") as Struct;
}
