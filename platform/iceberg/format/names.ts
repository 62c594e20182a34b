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
const occupiedPaths = (path: string, type: Type): string[] => [
  path.toLowerCase(),
  ...(kindOf(type) === "struct" ? [] : childrenOf(type)).flatMap((one) =>
    occupiedPaths(`${path}.${one.name}`, one.type),
  ),
];

/**
 * Appends `_2`, `_3` and so on to the name of each new field whose full name is taken. New fields are those with an id
 * above `lastKeptId`; the table's existing columns keep their names. A renamed field has its original name in its
 * `doc`, by which records still find it.
 */
export function withDistinctNames<Struct extends Type>(struct: Struct, lastKeptId: number): Struct {
  if (allFields(struct).every(({ id }) => id <= lastKeptId)) return struct;
  const taken = new Set(pathsOf(struct).flatMap(({ id, path }) => (id <= lastKeptId ? path.toLowerCase() : [])));
  const withFreeName = (field: Field, prefix: string): Field => {
    let { name } = field;
    for (let number = 2; occupiedPaths(prefix + name, field.type).some((path) => taken.has(path)); number++)
      name = `${field.name}_${number}`;
    for (const path of occupiedPaths(prefix + name, field.type)) taken.add(path);
    return name === field.name ? field : { ...field, name, doc: docPrefix + recordNameOf(field) };
  };
  const visit = (type: Type, prefix: string): Type => {
    if (typeof type === "string") return type;
    const renamed = childrenOf(type).map((child) =>
      type.type === "struct" && child.id > lastKeptId ? withFreeName(child, prefix) : child,
    );
    const children = renamed.map((child) => ({ ...child, type: visit(child.type, `${prefix}${child.name}.`) }));
    return { ...type, ...(nestedType(type.type, children) as object) };
  };
  return visit(struct, "") as Struct;
}
