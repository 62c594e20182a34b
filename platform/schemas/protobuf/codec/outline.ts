// Makes the outline of a message type: numbers that describe what encoded messages look like. By them, a message can be checked without being decoded.
import { numbersMax, protobufFields, protobufMessage, targetFactor } from "../../outline/codes.ts";
import type { Outline } from "../../outline/index.ts";
import { ScalarType, WireType } from "../base/bufbuild.ts";
import { type FieldPlan, type TypePlan, wireOf } from "./plan.ts";

/**
 * Protobuf encodes tags below this number in one byte. The outline of a message type is a list of numbers that describe its fields. First come the fields with
 * such short tags: the tag is the field's index. The other fields follow, each with its tag.
 */
const listedTagsMax = 128;

/** What one table of an outline describes: a message type, or the entries of a map field. An outline consists of numbers that describe encoded messages. */
type Table = TypePlan | FieldPlan;

/**
 * Returns the outline of a message type: its fields and their types as an array of numbers, with which `fitsOutline` checks encoded messages. Null for messages
 * with required fields, and for very large schemas.
 */
export function protobufOutline(root: TypePlan): Outline | null {
  const numbers: number[] = [protobufMessage];
  const positions = new Map<Table, number>();
  const waiting: Table[] = [root];
  /**
   * References from a field to the description of its message type, which is elsewhere in `numbers`. `at` is the reference's index in `numbers`. The references
   * are filled in at the end, when the positions of all descriptions are known.
   */
  const missing: { readonly at: number; readonly table: Table }[] = [];
  for (const table of waiting) {
    if (positions.has(table)) continue;
    positions.set(table, numbers.length);
    const fields = "desc" in table && "encode" in table ? fieldsOf(table) : entryOf(table as FieldPlan);
    if (fields === null || numbers.length > numbersMax) return null;
    const listed = fields.filter(({ tag }) => tag < listedTagsMax);
    const others = fields.filter(({ tag }) => tag >= listedTagsMax);
    numbers.push(fields.length + 1, Math.max(-1, ...listed.map(({ tag }) => tag)) + 1);
    const list = numbers.length;
    for (let tag = 0; tag < numbers[list - 1]!; tag++) numbers.push(0);
    numbers.push(others.length);
    for (const { field, tag, target } of [...listed, ...others]) {
      const at = tag < listedTagsMax ? list + tag : numbers.push(tag, 0) - 1;
      numbers[at] = field;
      if (target === undefined) continue;
      missing.push({ at, table: target });
      waiting.push(target);
    }
  }
  for (const { at, table } of missing) numbers[at]! += positions.get(table)! * targetFactor;
  return Int32Array.from(numbers);
}

interface Field {
  readonly tag: number;
  readonly field: number;
  readonly target?: Table | undefined;
}

const tagOf = (number: number, wire: WireType): number => ((number << 3) | wire) >>> 0;

/**
 * Returns the fields of a message type with their tags. Null if the type has required fields: there is no outline for such types. Groups are left out, so only
 * the codec can check messages that have them.
 */
function fieldsOf({ fields }: TypePlan): readonly Field[] | null {
  if (fields.some(({ presence }) => presence === "required")) return null;
  return fields.flatMap((field): Field[] => {
    const { isGroup, number, shape } = field;
    if (isGroup) return [];
    if (shape === "map")
      return [{ tag: tagOf(number, WireType.LengthDelimited), field: protobufFields.message, target: field }];
    const single = fieldForm(field, number);
    const packed = shape === "list" ? packedForms[single.field] : undefined;
    return packed === undefined ? [single] : [single, { tag: tagOf(number, WireType.LengthDelimited), field: packed }];
  });
}

/** Returns the two fields of a map's entries: the key and the value. */
function entryOf(map: FieldPlan): readonly Field[] {
  const { type, wire } = map.key!;
  const key = type === ScalarType.STRING ? chooseFieldKind(map) : numberForms[wire]!;
  return [{ tag: tagOf(1, wire), field: key }, fieldForm(map, 2)];
}

function fieldForm(field: FieldPlan, number: number): Field {
  const tag = tagOf(number, wireOf(field));
  if (field.message !== undefined) return { tag, field: protobufFields.message, target: field.message };
  if (field.scalar === undefined) return { tag, field: protobufFields.varint };
  if (field.scalar.type === ScalarType.BYTES) return { tag, field: protobufFields.bytes };
  return {
    tag,
    field: field.scalar.type === ScalarType.STRING ? chooseFieldKind(field) : numberForms[field.scalar.wire]!,
  };
}

const chooseFieldKind = ({ isText }: FieldPlan): number => (isText ? protobufFields.text : protobufFields.bytes);

const numberForms: Readonly<Partial<Record<WireType, number>>> = {
  [WireType.Varint]: protobufFields.varint,
  [WireType.Bit32]: protobufFields.fixed32,
  [WireType.Bit64]: protobufFields.fixed64,
};

/** For each encoding of a single number, the packed encoding of a list of such numbers. Both are accepted for a list, whatever the schema says. */
const packedForms: Readonly<Partial<Record<number, number>>> = {
  [protobufFields.varint]: protobufFields.packedVarints,
  [protobufFields.fixed32]: protobufFields.packedFixed32,
  [protobufFields.fixed64]: protobufFields.packedFixed64,
};
