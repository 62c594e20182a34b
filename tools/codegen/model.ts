// The model of a message's declaration, which is parsed from a .kafka file: messages, structs, fields and their versions. Generates no code.

/** An inclusive range of versions. `none` is the empty range. */
export interface Versions {
  readonly min: number;
  readonly max: number;
}
export const versionsNone: Versions = { min: 0, max: -1 };

export function inVersions(versions: Versions, version: number): boolean {
  return version >= versions.min && version <= versions.max;
}

export function parseVersions(text: string): Versions | null {
  const match = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text);
  if (match === null) return null;
  const min = Number(match[1]);
  return { min, max: match[2] === "+" ? Number.POSITIVE_INFINITY : match[3] === undefined ? min : Number(match[3]) };
}

export function printVersions({ min, max }: Versions): string {
  if (max < min) return "none";
  return max === Number.POSITIVE_INFINITY ? `${min}+` : max === min ? `${min}` : `${min}-${max}`;
}

export const primitives = [
  "bool",
  "int8",
  "int16",
  "uint16",
  "int32",
  "uint32",
  "int64",
  "float64",
  "string",
  "uuid",
  "bytes",
  "records",
] as const;
export type Primitive = (typeof primitives)[number];

export interface Field {
  readonly name: string;
  /** The field's type, or that of its elements if it is an array: a primitive, or a struct of the same message. */
  readonly base: Primitive | Struct;
  readonly isArray: boolean;
  readonly versions: Versions;
  readonly nullable: Versions;
  readonly tag: number | null;
  /** The declared default as text; null if none is declared. If the declared default is itself null, this is the text "null". */
  readonly default: string | null;
  readonly isKey: boolean;
  readonly isIgnorable: boolean;
  /** Whether the field has the older, non-flexible encoding even in flexible versions, as the client id of a request header does. */
  readonly isPlain: boolean;
}

export interface Struct {
  /** The struct's name in the declaration. */
  readonly name: string;
  /** The struct's name in TypeScript. */
  readonly typeName: string;
  readonly fields: Field[];
}

export type MessageKind = "request" | "response" | "message" | "record" | "key" | "value";

export interface Message {
  readonly kind: MessageKind;
  /** The API key of a request or a response, or the number of a record type. Null for a message of any other kind. */
  readonly number: number | null;
  readonly name: string;
  readonly versions: Versions;
  readonly flexible: Versions;
  /** Whether the newest version is unstable, so that it may still change. */
  readonly isUnstable: boolean;
  readonly root: Struct;
  /** All structs, each once, in order of first use. The first is `root`, which has the message's own fields. */
  readonly structs: readonly Struct[];
}

export interface Declaration {
  /** The path below `messages/` without its extension: `01-fetch`, `metadata/02-topic`. */
  readonly path: string;
  readonly api: { readonly key: number; readonly name: string; readonly listeners: readonly string[] } | null;
  readonly messages: readonly Message[];
}

/**
 * Returns a struct's TypeScript name, which always begins with the message's name. If the struct's own name does not begin with it, the message's name is put
 * in front. This makes names unique even when messages are added later.
 */
export function structTypeName(message: string, struct: string): string {
  return struct.startsWith(message) ? struct : message + struct;
}

/** The smallest size in bytes of a field's value at a version, without tagged fields. */
function fieldBytesMin(message: Message, field: Field, version: number): number {
  const flexible = isFlexible(message, field, version);
  if (field.isArray) return flexible ? 1 : 4;
  return elementBytesMin(message, field, version);
}

/** The smallest size in bytes of one array element, or of the value if the field is no array. */
export function elementBytesMin(message: Message, field: Field, version: number): number {
  const flexible = isFlexible(message, field, version);
  const { base } = field;
  if (typeof base !== "string") {
    return !field.isArray && inVersions(field.nullable, version) ? 1 : structBytesMin(message, base, version);
  }
  const fixed = fixedBytes(base);
  if (fixed !== null) return fixed;
  return flexible ? 1 : base === "string" ? 2 : 4;
}

function structBytesMin(message: Message, struct: Struct, version: number): number {
  let size = inVersions(message.flexible, version) ? 1 : 0;
  for (const field of struct.fields) {
    if (field.tag === null && inVersions(field.versions, version)) size += fieldBytesMin(message, field, version);
  }
  return size;
}

/** The size in bytes of a primitive, or null if it varies. */
export function fixedBytes(base: Primitive): number | null {
  switch (base) {
    case "bool":
    case "int8":
      return 1;
    case "int16":
    case "uint16":
      return 2;
    case "int32":
    case "uint32":
      return 4;
    case "int64":
    case "float64":
      return 8;
    case "uuid":
      return 16;
    default:
      return null;
  }
}

export function isFlexible(message: Message, field: Field, version: number): boolean {
  return !field.isPlain && inVersions(message.flexible, version);
}

/** Whether the field may be null in any version of the message. */
export function isNullable(field: Field): boolean {
  return field.nullable.max >= field.nullable.min;
}

/** Whether the field may be left out when a message is encoded. */
export function isOptional(message: Message, field: Field): boolean {
  return (
    field.default !== null ||
    field.tag !== null ||
    field.isIgnorable ||
    field.versions.min > message.versions.min ||
    field.versions.max < message.versions.max
  );
}
