// Writes a schema as Apache Avro's Java library does, which is the text that registries store and return. Registries compare this text to find a schema, so it
// must be exactly the same.
import { jsonString } from "@blumfeld/core/json";
import { writeJson } from "./json.ts";
import {
  type Attributes,
  type AvroType,
  type Field,
  isNamed,
  type NamedType,
  namespaceOf,
  simpleName,
} from "./types.ts";

/** Writes the text of a schema. `known`: types that are written only by their names, because references define them. */
export function writeSchema(type: AvroType, known: Iterable<string> = []): string {
  return write(type, null, new Set(known));
}

function write(type: AvroType, namespace: string | null, written: Set<string>): string {
  if (isNamed(type)) {
    if (written.has(type.name)) return jsonString(nameInside(type.name, namespace));
    written.add(type.name);
    return writeNamed(type, namespace, written);
  }
  switch (type.kind) {
    case "union":
      return `[${type.branches.map((branch) => write(branch, namespace, written)).join(",")}]`;
    case "array":
      return `{"type":"array","items":${write(type.items, namespace, written)}${more(type.attributes)}}`;
    case "map":
      return `{"type":"map","values":${write(type.values, namespace, written)}${more(type.attributes)}}`;
    default:
      return type.attributes.size === 0 ? `"${type.kind}"` : `{"type":"${type.kind}"${more(type.attributes)}}`;
  }
}

function writeNamed(type: NamedType, outer: string | null, written: Set<string>): string {
  const namespace = namespaceOf(type.name);
  const kind = type.kind === "record" && type.isError ? "error" : type.kind;
  let text = `{"type":"${kind}","name":${jsonString(simpleName(type.name))}`;
  if (namespace !== outer) text += `,"namespace":${jsonString(namespace ?? "")}`;
  if (type.doc !== null) text += `,"doc":${jsonString(type.doc)}`;
  if (type.kind === "record")
    text += `,"fields":[${type.fields.map((field) => writeField(field, namespace, written)).join(",")}]`;
  else if (type.kind === "fixed") text += `,"size":${type.size}`;
  else {
    text += `,"symbols":[${type.symbols.map(jsonString).join(",")}]`;
    if (type.defaultSymbol !== null) text += `,"default":${jsonString(type.defaultSymbol)}`;
  }
  const aliases = type.aliases.map((alias) => nameInside(alias, namespace));
  return `${text}${more(type.attributes)}${list("aliases", aliases)}}`;
}

function writeField(field: Field, namespace: string | null, written: Set<string>): string {
  let text = `{"name":${jsonString(field.name)},"type":${write(field.type, namespace, written)}`;
  if (field.doc !== null) text += `,"doc":${jsonString(field.doc)}`;
  if (field.defaultValue !== undefined) text += `,"default":${writeJson(field.defaultValue)}`;
  if (field.order !== "ascending") text += `,"order":"${field.order}"`;
  return `${text}${list("aliases", field.aliases)}${more(field.attributes)}}`;
}

const list = (key: string, names: readonly string[]): string =>
  names.length === 0 ? "" : `,"${key}":[${names.map(jsonString).join(",")}]`;

const more = (attributes: Attributes): string =>
  attributes.size === 0 ? "" : `,${writeJson(attributes).slice(1, -1)}`;

const kindNames = new Set([
  ...["record", "enum", "array", "map", "union", "fixed", "string", "bytes", "int", "long", "float", "double"],
  ...["boolean", "null"],
]);

/**
 * Returns the name as it must be written inside `namespace`. A type of the same namespace is written without it, unless its short name is that of one of Avro's
 * own types, such as `string`.
 */
function nameInside(name: string, namespace: string | null): string {
  const short = simpleName(name);
  return namespace !== null && namespaceOf(name) === namespace && !kindNames.has(short) ? short : name;
}
