// Gives the cells of a table's row the types of a schema's fields.
import { AvroSchema } from "../avro/schema.ts";
import type { AvroType } from "../avro/types.ts";
import { isWrapperDesc } from "../protobuf/base/bufbuild.ts";
import { ProtobufSchema } from "../protobuf/schema.ts";
import type { Schema } from "../schema.ts";

/** By column, the types that its field takes, with JSON Schema's names. */
type Columns = ReadonlyMap<string, readonly string[]>;

interface Shape {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly oneOf?: readonly Shape[];
  readonly anyOf?: readonly Shape[];
  readonly properties?: Readonly<Record<string, Shape>>;
}

const jsonString = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
/** JSON.parse would round the numbers among the cells. */
const member = new RegExp(`(${jsonString}):(${jsonString}|[^,}]*)`, "g");

/** The field types of descriptor.proto. */
const protobufBool = 8;
const protobufFractions = [1, 2];
const protobufIntegers = [3, 4, 5, 6, 7, 13, 15, 16, 17, 18];

/**
 * Returns a function that converts the strings of a flat JSON object without blanks. `text` is the schema's own. A cell
 * that does not look like its field's type stays a string, for the encoder to refuse.
 */
export function rowTyper(schema: Schema, text: string, message?: string): (row: string) => string {
  const columns = columnsOf(schema, text, message);
  return (row) =>
    row.replace(member, (whole, name: string, cell: string) =>
      cell.startsWith('"') ? `${name}:${cellJson(JSON.parse(cell), columns.get(JSON.parse(name)))}` : whole,
    );
}

/** The columns whose cells become numbers, and whether their fields take only integers. */
export function numberColumns(schema: Schema, text: string, message?: string): Map<string, "integer" | "number"> {
  const columns =
    schema instanceof ProtobufSchema ? protobufNumbers(schema, message) : columnsOf(schema, text, message);
  const numbers = new Map<string, "integer" | "number">();
  for (const [name, types] of columns) {
    if (types.includes("string")) continue;
    if (types.includes("number")) numbers.set(name, "number");
    else if (types.includes("integer")) numbers.set(name, "integer");
  }
  return numbers;
}

function protobufNumbers(schema: ProtobufSchema, message: string | undefined): Columns {
  const columns = new Map<string, readonly string[]>();
  for (const field of schema.messageType(message).fields) {
    const isWrapped = field.message !== undefined && isWrapperDesc(field.message);
    const { scalar = 0 } = isWrapped ? field.message.fields[0]! : field;
    const types: string[] = [];
    if (protobufFractions.includes(scalar)) types.push("number");
    if (protobufIntegers.includes(scalar)) types.push("integer");
    columns.set(field.name, types).set(field.jsonName, types);
  }
  return columns;
}

function cellJson(cell: string, types: readonly string[] = []): string {
  if (types.includes("string")) return JSON.stringify(cell);
  const word = cell.trim().toLowerCase();
  if (word === "" && types.includes("null")) return "null";
  if (/^(true|false)$/.test(word) && types.includes("boolean")) return word;
  const takesNumbers = types.includes("number") || types.includes("integer");
  // The digits are kept as they are written, because a double would round a long or a decimal.
  if (takesNumbers && /^-?\d+(\.\d+)?(e[+-]?\d+)?$/.test(word)) return word.replace(/^(-?)0+(?=\d)/, "$1");
  // Avro would take a string for the bytes of a decimal.
  if (types.includes("decimal")) throw new TypeError(`the cell ${JSON.stringify(cell)} is not a decimal such as 12.50`);
  return JSON.stringify(cell);
}

function columnsOf(schema: Schema, text: string, message: string | undefined): Columns {
  if (schema instanceof AvroSchema) {
    const fields = schema.root.kind === "record" ? schema.root.fields : [];
    return new Map(fields.map(({ name, type }) => [name, avroTypes(type)]));
  }
  if (schema instanceof ProtobufSchema) {
    // Protobuf's JSON mapping reads numbers from strings by itself.
    const flags = schema.messageType(message).fields.filter(({ scalar }) => scalar === protobufBool);
    return new Map(flags.flatMap(({ jsonName, name }) => [name, jsonName]).map((column) => [column, ["boolean"]]));
  }
  const { properties = {} } = JSON.parse(text) as Shape;
  return new Map(Object.entries(properties).map(([name, shape]) => [name, jsonTypes(shape)]));
}

function avroTypes(type: AvroType): readonly string[] {
  if (type.kind === "union") return type.branches.flatMap(avroTypes);
  if (type.logical?.name === "decimal") return ["number", "decimal"];
  if (type.kind === "int" || type.kind === "long") return ["integer"];
  return type.kind === "float" || type.kind === "double" ? ["number"] : [type.kind];
}

function jsonTypes(shape: Shape): readonly string[] {
  if (shape.type !== undefined) return [shape.type].flat();
  if (shape.enum !== undefined) return shape.enum.map((value) => (value === null ? "null" : typeof value));
  return (shape.oneOf ?? shape.anyOf ?? []).flatMap(jsonTypes);
}
