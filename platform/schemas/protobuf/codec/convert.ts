// Converts values to their usual form, which is the one that `decode` returns. Accepts these other forms: names as in the .proto file or in JSON, integers as
// numbers or text, bytes in base64, fields of a oneof directly among the others, messages of @bufbuild/protobuf and protobufjs. A value that has none of these
// forms is refused.
import { ValueError } from "../../schema.ts";
import { base64Decode, type Registry, ScalarType } from "../base/bufbuild.ts";
import { keyOf } from "./keys.ts";
import { type FieldPlan, mayBeNull, type TypePlan } from "./plan.ts";
import { fromOtherForm } from "./well-known.ts";

type Plain = Record<string, unknown>;

/** Converts a message to the form that `decode` returns. The messages inside it are not converted here, but when they are encoded. */
export function convertMessage(plan: TypePlan, given: unknown, registry: Registry): Plain {
  const value = fromOtherForm(plan.desc, given, registry);
  if (typeof value !== "object" || value === null || Array.isArray(value) || ArrayBuffer.isView(value))
    throw misfit(value, `a ${plan.desc.typeName}`);
  const plain: Plain = {};
  for (const [key, item] of Object.entries(value)) {
    if (item === undefined || key === "$unknown") continue;
    if (key === "$typeName") {
      if (item !== plan.desc.typeName)
        throw new ValueError(`Expected a ${plan.desc.typeName}, found a ${String(item)}.`);
      continue;
    }
    const property = plan.properties.get(key);
    if (property === undefined) throw new ValueError(`${plan.desc.typeName} has no field "${key}".`, key);
    if (typeof property === "string") convertOneof(plan, property, item, plain);
    else setField(property, item, plain, key);
  }
  for (const field of plan.fields) {
    if (field.presence === "required" && plain[field.name] === undefined)
      throw new ValueError("The required field is missing.", field.name);
  }
  return plain;
}

function setField(field: FieldPlan, value: unknown, plain: Plain, key: string): void {
  if (value === null && !mayBeNull(field)) return;
  const name = field.oneof ?? field.name;
  if (plain[name] !== undefined)
    throw new ValueError(
      field.oneof === undefined ? "The field is given twice." : `Only one field of "${name}" can be set.`,
      key,
    );
  const converted = within(key, () => convertField(field, value));
  plain[name] = field.oneof === undefined ? converted : { case: field.name, value: converted };
}

/** Converts the value of a oneof, `{ case, value }`. If both are absent, no field of the oneof is set. If only one is absent, the value is refused. */
function convertOneof(plan: TypePlan, oneof: string, value: unknown, plain: Plain): void {
  if (value === null) return;
  if (typeof value !== "object") throw within(oneof, () => misfit(value, "an object with case and value"));
  const chosen = value as { readonly case?: unknown; readonly value?: unknown };
  if (chosen.case === undefined || chosen.case === null) {
    if (chosen.value !== undefined) throw new ValueError("A value needs the name of its field as case.", oneof);
    return;
  }
  const field = plan.properties.get(String(chosen.case));
  if (typeof field !== "object" || field.oneof !== oneof)
    throw new ValueError(`${JSON.stringify(chosen.case)} is not a field of the oneof.`, `${oneof}.case`);
  if (chosen.value === undefined || chosen.value === null)
    throw new ValueError("The field has no value.", `${oneof}.value`);
  setField(field, chosen.value, plain, oneof);
}

function convertField(field: FieldPlan, value: unknown): unknown {
  if (field.shape === "list") {
    const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && !(value instanceof DataView));
    if (!isList) throw misfit(value, "a list");
    return Array.from(value as ArrayLike<unknown>, (item, index) =>
      within(`[${index}]`, () => convertValue(field, item)),
    );
  }
  if (field.shape !== "map") return convertValue(field, value);
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw misfit(value, "an object with a property for each key");
  const entries =
    value instanceof Map ? [...value].map(([key, item]) => [String(key), item] as const) : Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, item]) =>
      within(
        `[${JSON.stringify(key)}]`,
        () => [String(convertScalar(field.key!.type, keyOf(key, field))), convertValue(field, item)] as const,
      ),
    ),
  );
}

/** Runs a conversion. An error about a wrong value names the path to this value. `place`, where the conversion takes place, is put before this path. */
export function within<Result>(place: string, convert: () => Result): Result {
  try {
    return convert();
  } catch (error) {
    throw error instanceof ValueError ? new ValueError(error.message, joinPath(place, error.path)) : error;
  }
}

export function joinPath(outer: string, inner: string): string {
  return inner === "" || outer === "" || inner.startsWith("[") ? outer + inner : `${outer}.${inner}`;
}

function misfitAs(value: unknown, expected: string): never {
  throw misfit(value, expected);
}

function misfit(value: unknown, expected: string): ValueError {
  const text =
    typeof value === "string"
      ? JSON.stringify(value.slice(0, 40))
      : Array.isArray(value)
        ? "a list"
        : typeof value === "object" && value !== null
          ? "an object"
          : String(value);
  return new ValueError(`Expected ${expected}, found ${text}.`);
}

function convertValue(field: FieldPlan, value: unknown): unknown {
  if (value === undefined) throw misfit(value, "a value");
  if (field.message !== undefined)
    return value === null && !mayBeNull(field) ? misfitAs(value, `a ${field.message.desc.typeName}`) : value;
  if (field.enum !== undefined) return convertEnum(field, value);
  return convertScalar(field.scalar!.type, value);
}

function convertEnum({ enum: values }: FieldPlan, value: unknown): unknown {
  const { desc, names, numbers } = values!;
  if (value === null && desc.typeName === "google.protobuf.NullValue") return 0;
  if (typeof value === "string" && numbers.has(value)) return value;
  if (typeof value === "number" && (value | 0) === value && (desc.open || names.has(value))) return value;
  const examples = desc.values.slice(0, 4).map(({ name }) => `"${name}"`);
  throw misfit(value, `a ${desc.typeName}, such as ${examples.join(", ")}`);
}

const integerBounds = new Map<ScalarType, readonly [min: bigint, max: bigint]>([
  ...[ScalarType.INT32, ScalarType.SINT32, ScalarType.SFIXED32].map(
    (type) => [type, [-(2n ** 31n), 2n ** 31n - 1n]] as const,
  ),
  ...[ScalarType.INT64, ScalarType.SINT64, ScalarType.SFIXED64].map(
    (type) => [type, [-(2n ** 63n), 2n ** 63n - 1n]] as const,
  ),
  ...[ScalarType.UINT32, ScalarType.FIXED32].map((type) => [type, [0n, 2n ** 32n - 1n]] as const),
  ...[ScalarType.UINT64, ScalarType.FIXED64].map((type) => [type, [0n, 2n ** 64n - 1n]] as const),
]);
const longTypes = new Set([
  ScalarType.INT64,
  ScalarType.SINT64,
  ScalarType.SFIXED64,
  ScalarType.UINT64,
  ScalarType.FIXED64,
]);

function convertScalar(type: ScalarType, value: unknown): unknown {
  if (type === ScalarType.STRING) {
    if (typeof value !== "string") throw misfit(value, "a string");
    if (/\p{Surrogate}/u.test(value))
      throw new ValueError("The string has half a character, which UTF-8 cannot write.");
    return value;
  }
  if (type === ScalarType.BOOL) {
    if (typeof value !== "boolean") throw misfit(value, "true or false");
    return value;
  }
  if (type === ScalarType.BYTES) return bytesOf(value);
  const bounds = integerBounds.get(type);
  if (bounds === undefined) return floatOf(value, type === ScalarType.FLOAT);
  const integer = integerOf(value);
  const [min, max] = bounds;
  if (integer === undefined || integer < min || integer > max) throw misfit(value, `an integer from ${min} to ${max}`);
  return longTypes.has(type) ? integer : Number(integer);
}

function integerOf(value: unknown): bigint | undefined {
  if (typeof value === "bigint") return value;
  // A number beyond 2^53 may already have lost its last digits, so it is refused.
  if (typeof value === "number") return Number.isSafeInteger(value) ? BigInt(value) : undefined;
  if (typeof value === "string")
    return /^-?\d{1,20}$/.test(value) ? BigInt(value) : integerOf(value.trim() === "" ? undefined : Number(value));
  // An integer of the package `long`, which protobufjs uses.
  if (typeof value !== "object" || value === null || !("low" in value) || !("high" in value)) return undefined;
  const bits = (BigInt(Number(value.high) | 0) << 32n) | BigInt(Number(value.low) >>> 0);
  return "unsigned" in value && value.unsigned === true ? BigInt.asUintN(64, bits) : bits;
}

function floatOf(value: unknown, isSingle: boolean): number {
  const isText =
    typeof value === "string" &&
    (/^-?Infinity$|^NaN$/.test(value) || (value.trim() !== "" && Number.isFinite(Number(value))));
  const number = isText || typeof value === "bigint" ? Number(value) : value;
  if (typeof number !== "number") throw misfit(value, "a number");
  if (isSingle && Number.isFinite(number) && !Number.isFinite(Math.fround(number)))
    throw misfit(value, "a number that a float can hold");
  return number;
}

function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  if (Array.isArray(value) && value.every((byte) => Number.isInteger(byte) && byte >= 0 && byte < 256))
    return Uint8Array.from(value);
  if (typeof value !== "string") throw misfit(value, "bytes");
  try {
    return base64Decode(value);
  } catch {
    throw misfit(value, "bytes, or a base64 string");
  }
}
