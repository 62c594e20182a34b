// The types of differences between two versions of a Protobuf schema, by the names that registries use. Says which types are allowed, and what people can do
// about the others.
import type { Incompatibility } from "../../schema.ts";
import { protobufLimits } from "../base/limits.ts";

/** Differences that are allowed, because the new schema still reads what the old one wrote. */
const allowed = [
  ...[
    "MESSAGE_ADDED",
    "MESSAGE_MOVED",
    "ENUM_ADDED",
    "ENUM_REMOVED",
    "ENUM_CONST_ADDED",
    "ENUM_CONST_CHANGED",
    "ENUM_CONST_REMOVED",
  ],
  ...["FIELD_ADDED", "FIELD_REMOVED", "FIELD_NAME_CHANGED", "FIELD_STRING_OR_BYTES_LABEL_CHANGED"],
  ...["ONEOF_ADDED", "ONEOF_REMOVED", "ONEOF_FIELD_ADDED"],
] as const;

const refused = {
  PACKAGE_CHANGED: ["The package changed", "Keep the package, or register the schema under another subject."],
  MESSAGE_REMOVED: ["The message is gone or has another name", "Keep the message, also if nothing uses it any more."],
  FIELD_KIND_CHANGED: [
    "The field was a number or string, a map or a message, and is another of these now",
    "Add the new form as a field with a number of its own.",
  ],
  FIELD_SCALAR_KIND_CHANGED: [
    "The old type and the new one have different bytes",
    "Take a type with the same bytes, or add a field with a number of its own.",
  ],
  FIELD_NAMED_TYPE_CHANGED: [
    "The type of the field is another message, or its message changed",
    "Keep the message, or add a field with a number of its own.",
  ],
  FIELD_NUMERIC_LABEL_CHANGED: [
    "A number became repeated, required or optional",
    "Keep the label, or add a field with a number of its own.",
  ],
  REQUIRED_FIELD_ADDED: ["Old data does not have the new required field", "Make the new field optional."],
  REQUIRED_FIELD_REMOVED: [
    "A required field is gone",
    "Make the field optional in one version, and remove it in a later one.",
  ],
  ONEOF_FIELD_REMOVED: ["The oneof lost a field", "Keep the field, or remove the whole oneof."],
  FIELD_MOVED_TO_EXISTING_ONEOF: [
    "A field joined a oneof, whose other fields old data may have beside it",
    "Leave the field outside, or put it alone into a new oneof.",
  ],
  MULTIPLE_FIELDS_MOVED_TO_ONEOF: [
    "Several fields joined one oneof, but old data may have them all",
    "Move one field at most into a new oneof.",
  ],
} as const;

export type AllowedType = (typeof allowed)[number];
export type RefusedType = keyof typeof refused;

export interface Difference {
  readonly type: AllowedType | RefusedType;
  /** The place of the difference, for example `#/Outer/Inner/3`: messages by name, fields by number. */
  readonly path: string;
  /** What the old and the new schema have at this place, if the type of the difference does not say it already. */
  readonly detail?: string;
}

export function isRefused(difference: Difference): difference is Difference & { readonly type: RefusedType } {
  return difference.type in refused;
}

export function explain({ type, path, detail }: Difference & { readonly type: RefusedType }): Incompatibility {
  const [reason, remedy] = refused[type];
  return {
    errorType: type,
    path,
    description: `${reason} at path '${path}'${detail === undefined ? "" : `: ${detail}`}`,
    remedy,
  };
}

/** Collects the differences between two schemas, and counts those that are refused. */
export class Differences {
  readonly #found: Difference[] = [];
  #refused = 0;

  get found(): readonly Difference[] {
    return this.#found;
  }

  get refusedCount(): number {
    return this.#refused;
  }

  add(type: Difference["type"], path: string, detail?: string): void {
    const difference = { type, path, ...(detail === undefined ? {} : { detail }) };
    const counts = isRefused(difference);
    if (counts) this.#refused++;
    // The list has a maximum size, and refused differences matter more than allowed ones. So allowed ones are added only while the list is less than half full.
    const room = counts ? protobufLimits.differencesMax : protobufLimits.differencesMax / 2;
    if (this.#found.length < room) this.#found.push(difference);
  }
}
