// Reads JSON as values of ksqlDB's types. Numbers keep all their digits, because no tree is built on the way.
import { Decimal } from "@blumfeld/core/java";
import {
  isIntegerText,
  isJsonArray,
  type Json,
  JsonCursor,
  JsonNumber,
  readJson,
  writeJson,
} from "@blumfeld/core/json";
import { ownText } from "@blumfeld/sql/formats";
import type { MapValue, Value } from "@blumfeld/sql/values";
import type { Field } from "../base/columns.ts";
import type { SqlType } from "../base/types.ts";
import { misfit, within } from "./misfit.ts";
import { inRange, rangeOf, scalarReader, scaled } from "./scalar-text.ts";

type Read = (cursor: JsonCursor) => Value;

const [quote, openBracket, openBrace] = [0x22, 0x5b, 0x7b];
const isNumberStart = (code: number): boolean => code === 0x2d || (code >= 0x30 && code <= 0x39);

/** Returns the function that reads a JSON text. It throws a JsonProblem or a Misfit. */
export function jsonTextReader(type: SqlType): (text: string) => Value {
  const read = readerOf(type);
  const cursor = new JsonCursor();
  return (text) => {
    cursor.load(text);
    const value = read(cursor);
    cursor.end();
    return value;
  };
}

function readerOf(type: SqlType): Read {
  const other: Read = (cursor) => (cursor.takeNull() ? null : misfit(cursor.raw(), type));
  switch (type.kind) {
    case "VARCHAR":
      return (cursor) => {
        if (cursor.peek() === quote) return ownText(cursor.string());
        return cursor.takeNull() ? null : ownText(asText(readJson(cursor) as Json));
      };
    case "BOOLEAN":
      return (cursor) => {
        const first = cursor.peek();
        if (first !== 0x74 && first !== 0x66) return other(cursor);
        cursor.skip();
        return first === 0x74;
      };
    case "ARRAY":
      return arrayReader(readerOf(type.element), other);
    case "MAP":
      return mapReader(type.value, other);
    case "ROW":
      return structReader(type.fields, other);
    case "VARBINARY": {
      const parse = scalarReader(type);
      return (cursor) => (cursor.peek() === quote ? parse(cursor.string()) : other(cursor));
    }
    default:
      return numberReader(type, other);
  }
}

/** Any JSON value as a STRING. */
function asText(json: Json): string {
  if (typeof json === "string") return json;
  if (isJsonArray(json)) return `[${json.map(asText).join(", ")}]`;
  if (json instanceof JsonNumber && !isIntegerText(json.text)) return Decimal.parse(json.text).toJavaString();
  return writeJson(json);
}

function numberReader(type: SqlType, other: Read): Read {
  const parse = scalarReader(type);
  const notPlain: Read = (cursor) => (cursor.peek() === quote ? parse(cursor.string()) : other(cursor));
  if (type.kind === "DECIMAL")
    return (cursor) => (isNumberStart(cursor.peek()) ? parse(cursor.raw()) : notPlain(cursor));
  if (type.kind === "DOUBLE")
    return (cursor) => {
      if (!isNumberStart(cursor.peek())) return notPlain(cursor);
      const text = cursor.raw();
      const number = Number(text);
      return Number.isFinite(number) ? number : misfit(text, type, "it is too large");
    };
  const [min, max] = rangeOf(type).map(Number) as [number, number];
  return (cursor) => {
    const small = cursor.smallInteger();
    if (small >= min && small <= max) return small;
    if (!Number.isNaN(small)) return inRange(small, type);
    return isNumberStart(cursor.peek()) ? inRange(scaled(cursor.raw(), 0, type).value, type) : notPlain(cursor);
  };
}

function arrayReader(read: Read, other: Read): Read {
  return (cursor) => {
    if (cursor.peek() !== openBracket) return other(cursor);
    const items: Value[] = [];
    for (let hasNext = cursor.firstItem(); hasNext; hasNext = cursor.nextItem()) items.push(read(cursor));
    return items;
  };
}

function mapReader(valueType: SqlType, other: Read): Read {
  const read = readerOf(valueType);
  return (cursor): MapValue | Value => {
    if (cursor.peek() !== openBrace) return other(cursor);
    const members = new Map<string, Value>();
    for (let hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember())
      members.set(ownText(cursor.key()), read(cursor));
    return { keys: [...members.keys()], values: [...members.values()] };
  };
}

/** A member of an object, and the fields that it is for. -1: there is no such field. */
interface Member {
  readonly quoted: string;
  /** The field with exactly the member's name. */
  readonly exact: number;
  /** The field whose name is the member's in upper case, if that is another name. */
  readonly folded: number;
}

/** The members of an object are remembered up to this place, and with names up to this length. */
const rememberedMax = 256;

function structReader(fields: readonly Field[], other: Read): Read {
  const readers = fields.map(({ type }) => readerOf(type));
  const places = new Map(fields.map(({ name }, at) => [name, at]));
  const nulls = fields.map((): Value => null);
  // The records of a topic mostly have the same members in the same order, so those of the last one are tried first.
  const usual: Member[] = [];
  const memberAt = (place: number, key: string): Member => {
    const upper = key.toUpperCase();
    const folded = upper === key ? -1 : (places.get(upper) ?? -1);
    const member = { quoted: JSON.stringify(key), exact: places.get(key) ?? -1, folded };
    if (place < rememberedMax && key.length < rememberedMax) usual[place] = member;
    return member;
  };
  /** For each field, the number of the last object that had a member with exactly its name. */
  const exactIn = new Float64Array(fields.length);
  let objectCount = 0;
  return (cursor) => {
    if (cursor.peek() !== openBrace) return other(cursor);
    const row = nulls.slice();
    const object = ++objectCount;
    let field = -1;
    try {
      for (let place = 0, hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember(), place++) {
        const expected = usual[place];
        const { exact, folded } =
          expected !== undefined && cursor.takesKey(expected.quoted) ? expected : memberAt(place, cursor.key());
        const start = cursor.at;
        if (exact >= 0) {
          field = exact;
          row[field] = readers[field]!(cursor);
          exactIn[field] = object;
        }
        if (folded >= 0 && exactIn[folded] !== object) {
          field = folded;
          cursor.at = start;
          row[field] = readers[field]!(cursor);
        } else if (exact < 0) cursor.skip();
      }
    } catch (error) {
      throw field < 0 ? error : within(fields[field]!.name, error);
    }
    return row;
  };
}
