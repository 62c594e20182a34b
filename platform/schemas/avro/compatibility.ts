// Describes the differences between two schemas for people: what differs, and which change of the schema that is being registered would be compatible.
import type { CompatibilityOptions, Incompatibility } from "../schema.ts";
import type { Steps } from "../steps.ts";
import { type Difference, differences } from "./compare.ts";
import { type AvroType, branchName, type FixedType, simpleName } from "./types.ts";

export function* incompatibilities(
  reader: AvroType,
  writer: AvroType,
  { changed = "reader" }: CompatibilityOptions = {},
): Steps<readonly Incompatibility[]> {
  return (yield* differences(reader, writer)).map((difference) => ({
    errorType: difference.type,
    path: difference.location === "" ? "/" : difference.location,
    description: descriptionOf(difference, changed),
    additionalInfo: difference.message,
    remedy: changed === "reader" ? readerRemedy(difference) : writerRemedy(difference),
  }));
}

function descriptionOf(difference: Difference, changed: "reader" | "writer"): string {
  const [reads, writes] = changed === "reader" ? ["new", "old"] : ["old", "new"];
  const { type, reader, writer, field, message } = difference;
  const at = difference.location === "" ? "/" : difference.location;
  switch (type) {
    case "NAME_MISMATCH":
      return field === undefined
        ? `The type at path '${at}' is ${nameOf(reader)} in the ${reads} schema and ${nameOf(writer)} in the ${writes} schema`
        : `The ${message} of the ${writes} schema`;
    case "FIXED_SIZE_MISMATCH":
      return `The fixed type at path '${at}' has ${sizeOf(reader)} bytes in the ${reads} schema and ${sizeOf(writer)} in the ${writes} schema`;
    case "MISSING_ENUM_SYMBOLS":
      return `The enum at path '${at}' of the ${reads} schema lacks the symbols ${message} of the ${writes} schema`;
    case "MISSING_UNION_BRANCH":
      return `The union at path '${at}' of the ${reads} schema lacks a branch that reads ${nameOf(writer)} of the ${writes} schema`;
    case "READER_FIELD_MISSING_DEFAULT_VALUE":
      return `The field '${message}' at path '${at}' of the ${reads} schema has no default, and the ${writes} schema does not have the field`;
    case "TYPE_MISMATCH":
      return `The type at path '${at}' is ${nameOf(reader)} in the ${reads} schema, which does not read ${nameOf(writer)} of the ${writes} schema`;
  }
}

/** The advice if the new schema has to read what was written with the old one. The new schema may add aliases, defaults, branches and symbols. */
function readerRemedy({ type, reader, writer, field, message }: Difference): string {
  switch (type) {
    case "NAME_MISMATCH":
      return field === undefined
        ? `Add "aliases": ["${nameOf(writer)}"] to ${nameOf(reader)}, or keep the name ${simpleName(nameOf(writer))}.`
        : `Leave one name in "aliases" of the field ${field.name}.`;
    case "FIXED_SIZE_MISMATCH":
      return `Keep the size ${sizeOf(writer)}. A type of another size needs another name and a field of its own, with a default.`;
    case "MISSING_ENUM_SYMBOLS":
      return `Keep the symbols ${message}, or give the enum ${nameOf(reader)} a "default", which stands for symbols that it lacks.`;
    case "MISSING_UNION_BRANCH":
      return `Add ${nameOf(writer)} to the union.`;
    case "READER_FIELD_MISSING_DEFAULT_VALUE":
      return `Give the field ${message} a "default". With the type ${nullable(field?.type)} it can be null.`;
    case "TYPE_MISMATCH":
      return `Keep the type ${nameOf(writer)}, or use the union ${unionOf(writer, reader)}, which reads both.`;
  }
}

/** The advice if readers that still have the old schema cannot read what the new one writes. The new schema may only write what they know. */
function writerRemedy({ type, reader, writer, field, message }: Difference): string {
  switch (type) {
    case "NAME_MISMATCH":
      return field === undefined
        ? `Keep the name ${simpleName(nameOf(reader))}.`
        : `Keep only one of the fields that readers know as ${field.name}.`;
    case "FIXED_SIZE_MISMATCH":
      return `Keep the size ${sizeOf(reader)}. A type of another size needs another name and a field of its own.`;
    case "MISSING_ENUM_SYMBOLS":
      return `Omit the symbols ${message}. Readers take new ones only if the enum had a "default" before.`;
    case "MISSING_UNION_BRANCH":
      return `Leave ${nameOf(writer)} out of the union, and add a field of its own for it.`;
    case "READER_FIELD_MISSING_DEFAULT_VALUE":
      return `Keep the field ${message}: readers have no default for it.`;
    case "TYPE_MISMATCH":
      return `Keep the type ${nameOf(reader)}, and add a field of its own for ${nameOf(writer)}.`;
  }
}

const nameOf = (type: AvroType): string =>
  type.kind === "union" ? `[${type.branches.map(branchName).join(", ")}]` : branchName(type);
const sizeOf = (type: AvroType): number => (type as FixedType).size;

const branchesOf = (type: AvroType): readonly AvroType[] => (type.kind === "union" ? type.branches : [type]);
const unionOf = (...types: readonly AvroType[]): string =>
  `[${[...new Set(types.flatMap(branchesOf).map(branchName))].map((name) => `"${name}"`).join(",")}]`;
const nullable = (type: AvroType | undefined): string =>
  type === undefined ? '["null", …]' : unionOf({ kind: "null", attributes: new Map(), logical: null }, type);
