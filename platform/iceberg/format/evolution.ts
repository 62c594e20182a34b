// Schema evolution: the changes that let a table hold rows of another type, and that keep all its files readable.

import { isDeepStrictEqual } from "node:util";
import { currentSchema, type TableMetadata } from "./metadata.ts";
import { recordNameOf, withDistinctNames } from "./names.ts";
import type { Commit } from "./ports.ts";
import {
  allFields,
  childrenOf,
  type Field,
  kindOf,
  nestedType,
  parametersOf,
  renumbered,
  type Schema,
  type StructType,
  type Type,
} from "./types.ts";

/** Returns `want` if Iceberg can widen a column to it, and otherwise `have`. */
export function widened(have: string, want: string): string {
  if ((have === "int" && want === "long") || (have === "float" && want === "double")) return want;
  if (kindOf(have) !== "decimal" || kindOf(want) !== "decimal") return have;
  const [digits = 0, scale] = parametersOf(have);
  const [wantedDigits = 0, wantedScale] = parametersOf(want);
  return scale === wantedScale && wantedDigits > digits ? want : have;
}

export interface EvolutionRules {
  /** Normalizes a name for comparison, for example to lower case. */
  readonly nameKey: (name: string) => string;
  /** Whether the wanted type is only a guess from one value. The fields that it has then stay required. */
  readonly isInferred: boolean;
}

/**
 * Returns the table's next schema, which can also hold rows of the type `wanted`, or null if nothing has to change. It
 * adds the columns that only `wanted` has, widens types, and makes the columns optional that `wanted` lacks or has as
 * optional. Other differences stay, so a value that does not fit is refused when it is written.
 *
 * Fields are matched by name, and the ids in `wanted` mean nothing. With `isInferred`, `wanted` is only a guess from
 * one value and calls every field optional, so that alone makes no column optional.
 */
export function evolvedSchema(
  metadata: TableMetadata,
  wanted: StructType,
  { isInferred, nameKey }: EvolutionRules,
): Schema | null {
  const schema = currentSchema(metadata);
  const identifiers = schema["identifier-field-ids"] ?? [];
  let lastId = metadata["last-column-id"];
  const mergedField = (have: Field, want: Field | undefined): Field => {
    // An identifier field must stay required, and so must the structs around it.
    const containsIdentifier = [have, ...allFields(have.type)].some(({ id }) => identifiers.includes(id));
    const hasValue = want !== undefined && (want.required || isInferred);
    const required = have.required && (containsIdentifier || hasValue);
    return { ...have, required, type: want === undefined ? have.type : mergedType(have.type, want.type) };
  };
  const mergedType = (have: Type, want: Type): Type => {
    if (typeof have === "string") return typeof want === "string" ? widened(have, want) : have;
    if (have.type !== kindOf(want)) return have;
    // Each existing column takes its match out of this map, so the fields that remain have no column yet.
    const unmatched = new Map(childrenOf(want).map((field) => [nameKey(field.name), field]));
    const kept = childrenOf(have).map((field, at) => {
      const match = unmatched.get(nameKey(recordNameOf(field)));
      unmatched.delete(nameKey(recordNameOf(field)));
      const isMapKey = have.type === "map" && at === 0;
      return isMapKey ? field : mergedField(field, match);
    });
    // A new column is optional, because the existing files have no values for it.
    const added = [...unmatched.values()].map((field) => ({
      ...field,
      required: false,
      id: ++lastId,
      type: renumbered(field.type, () => ++lastId),
    }));
    return nestedType(have.type, [...kept, ...added]);
  };
  const { fields } = withDistinctNames(mergedType(schema, wanted) as StructType, metadata["last-column-id"]);
  if (isDeepStrictEqual(fields, schema.fields)) return null;
  return { ...schema, "schema-id": nextSchemaId(metadata), fields };
}

export const nextSchemaId = ({ schemas }: TableMetadata): number =>
  Math.max(...schemas.map((one) => one["schema-id"]!)) + 1;

/** The commit that makes this the current schema, unless somebody has changed the table's meanwhile. */
export function schemaCommit(metadata: TableMetadata, schema: Schema): Commit {
  const lastId = Math.max(metadata["last-column-id"], ...allFields(schema).map(({ id }) => id));
  return {
    requirements: [
      { type: "assert-current-schema-id", "current-schema-id": metadata["current-schema-id"] },
      { type: "assert-last-assigned-field-id", "last-assigned-field-id": metadata["last-column-id"] },
    ],
    updates: [
      { action: "add-schema", schema, "last-column-id": lastId },
      // The id -1 means the schema that this commit has just added.
      { action: "set-current-schema", "schema-id": -1 },
    ],
  };
}
