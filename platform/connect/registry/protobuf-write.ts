// Converts Connect's data to the form that the Protobuf codec encodes.

import type { Decimal } from "@blumfeld/core/java";
import { dayMs } from "@blumfeld/core/java";
import { type ProtobufSchema, protobufPropertyNames } from "@blumfeld/schemas";
import { isLogical, isOfType } from "../data/check-value.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type Fields, fieldReader, setField } from "../data/fields.ts";
import { logicalNames, type Schema, struct } from "../data/schema.ts";
import { isUnion, nullFlagName, protobufParameters, scrubbed } from "./protobuf-names.ts";

type Message = ProtobufSchema["file"]["messages"][number];
type ProtobufField = Message["fields"][number];
type ProtobufForm = (value: unknown) => unknown;

/** Where a value is written. */
interface Target {
  /** The value's message type. Null for a scalar. */
  readonly message: Message | null;
  /** Whether the field is a `map<…>`, and not a list of entries. */
  readonly isNativeMap?: boolean;
  /** Whether a null may become 0, false or something empty where the message type cannot hold it. */
  readonly writesZeros: boolean;
}

/**
 * Returns a function that converts a Connect value to the form that the codec of its message type encodes. The schema
 * is examined only here, and not again for each value.
 */
export function protobufForm(schema: Schema, target: Target): ProtobufForm {
  const form = requiredForm(schema, target);
  const fallback = schema.defaultValue ?? null;
  return (value) => {
    const given = value ?? fallback;
    if (given !== null) return form(given);
    if (schema.isOptional) return undefined;
    throw new DataError("a value is null, and its schema does not allow that");
  };
}

function requiredForm(schema: Schema, target: Target): ProtobufForm {
  const form = uncheckedForm(schema, target);
  return (value) => {
    if (isOfType(schema, value)) return form(value);
    if (value === null)
      throw new DataError("a list or a map contains null, which Protobuf cannot hold; use AvroConverter");
    throw new DataError(`a value is ${typeOfValue(value)}, which does not fit its schema`);
  };
}

function uncheckedForm(schema: Schema, target: Target): ProtobufForm {
  if (isLogical(schema)) return logicalForms[schema.name!]!;
  switch (schema.type) {
    case "struct":
      return structForm(schema, target);
    case "array": {
      const inner = requiredForm(schema.valueSchema!, target);
      return (value) => (value as readonly unknown[]).map(inner);
    }
    case "map": {
      if (target.isNativeMap !== true) {
        const entryForm = structForm(struct({ key: schema.keySchema!, value: schema.valueSchema! }), target);
        return (map) => [...(map as ReadonlyMap<unknown, unknown>)].map(([key, value]) => entryForm({ key, value }));
      }
      const keyForm = requiredForm(schema.keySchema!, { ...target, message: null });
      const valueForm = requiredForm(schema.valueSchema!, target);
      return (value) => {
        const fields: Fields = {};
        for (const [key, each] of value as ReadonlyMap<unknown, unknown>)
          setField(fields, String(keyForm(key)), valueForm(each));
        return fields;
      };
    }
    case "int64":
      return longForm(schema.parameters?.[protobufParameters.type]);
    default:
      return (value) => value;
  }
}

/** Connect has no unsigned integers. So a `uint64` of 2^63 or more is a negative number in Connect, as in Java. */
function longForm(type: string | undefined): ProtobufForm {
  if (type === "uint32" || type === "fixed32") return (value) => Number(value);
  if (type === "uint64" || type === "fixed64") return (value) => BigInt.asUintN(64, value as bigint);
  return (value) => value;
}

function structForm({ fields = [] }: Schema, outer: Target): ProtobufForm {
  const { writesZeros } = outer;
  const message = outer.message!;
  const names = protobufPropertyNames(message);
  const written = fields.map(({ name, schema }): ((value: Fields, target: Fields) => void) => {
    const find = fieldReader(name);
    if (isUnion(schema)) return unionWriter(schema, outer, names, find);
    const field = fieldOf(message, name);
    const property = names.get(field.name)!;
    const isNativeMap = field.fieldKind === "map";
    const form = protobufForm(schema, { message: field.message ?? null, isNativeMap, writesZeros });
    if (!schema.isOptional || writesZeros || hasPresence(field))
      return (value, target) => setField(target, property, form(find(value)));
    const isFlagged = !fields.some((each) => each.name === nullFlagName(name));
    const flag = isFlagged ? names.get(nullFlagName(field.name)) : undefined;
    return (value, target) => {
      const given = form(find(value));
      if (given !== undefined) setField(target, property, given);
      else if (flag !== undefined) target[flag] = true;
      else
        throw new DataError(
          `the field ${name} is null, which the subject's schema cannot hold; register a version in which it is optional, or set optional.for.nullables=false to write 0, false or an empty value`,
        );
    };
  });
  return (value) => {
    const target: Fields = {};
    let at = 0;
    try {
      for (; at < written.length; at++) written[at]!(value as Fields, target);
    } catch (error) {
      if (!(error instanceof DataError) || error.message.startsWith("the field ")) throw error;
      throw new DataError(`the field ${fields[at]!.name}: ${error.message}`, { cause: error });
    }
    return target;
  };
}

/** Whether the field can be absent, which is not the same as being 0 or empty. 2 is Protobuf's implicit presence. */
const hasPresence = ({ fieldKind, presence }: ProtobufField): boolean =>
  fieldKind === "message" || (fieldKind !== "list" && fieldKind !== "map" && presence !== 2);

function fieldOf(message: Message, name: string): ProtobufField {
  const field = message.fields.find((each) => each.name === name || each.name === scrubbed(name));
  if (field === undefined) throw new Error(`the message type ${message.typeName} has no field ${name}`);
  return field;
}

/** Writes a oneof. In Connect it is a struct, in which only one field is not null. */
function unionWriter(
  { fields = [] }: Schema,
  { message, writesZeros }: Target,
  names: ReadonlyMap<string, string>,
  find: (value: Fields) => unknown,
): (value: Fields, target: Fields) => void {
  const members = fields.map(({ name, schema }) => {
    const field = fieldOf(message!, name);
    return {
      property: names.get(field.oneof!.name)!,
      case: names.get(field.name)!,
      find: fieldReader(name),
      form: requiredForm(schema, { message: field.message ?? null, writesZeros }),
    };
  });
  return (value, target) => {
    const union = find(value) as Fields | null;
    if (union === null) return;
    const set = members.filter((member) => member.find(union) !== null);
    if (set.length !== 1) throw new DataError(`a oneof has ${set.length} values, and must have one`);
    const [member] = set;
    setField(target, member!.property, { case: member!.case, value: member!.form(member!.find(union)) });
  };
}

const logicalForms: Readonly<Record<string, ProtobufForm>> = {
  [logicalNames.decimal](value) {
    const decimal = value as Decimal;
    const precision = String(decimal.unscaled).replace("-", "").length;
    return { value: decimal.toBytes(), precision, scale: decimal.scale };
  },
  [logicalNames.date](value) {
    const day = value as Date;
    return { year: day.getUTCFullYear(), month: day.getUTCMonth() + 1, day: day.getUTCDate() };
  },
  [logicalNames.time](value) {
    const time = value as Date;
    const ms = time.getTime();
    if (!(ms >= 0 && ms < dayMs)) throw new DataError("a Time is not between 0 and 24 hours");
    return {
      hours: time.getUTCHours(),
      minutes: time.getUTCMinutes(),
      seconds: time.getUTCSeconds(),
      nanos: time.getUTCMilliseconds() * 1_000_000,
    };
  },
  [logicalNames.timestamp](value) {
    const ms = (value as Date).getTime();
    const seconds = Math.floor(ms / 1000);
    return { seconds: BigInt(seconds), nanos: (ms - seconds * 1000) * 1_000_000 };
  },
};
