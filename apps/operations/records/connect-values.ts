// The logical types of Kafka Connect and Debezium, and the envelope of `schema` and `payload` in which Connect's JSON
// converter writes a value.
import {
  dateText,
  decimalIn,
  isMembers,
  localText,
  type Members,
  Moment,
  mapMembers,
  momentOf,
  nanosOf,
  Typed,
  timeText,
} from "./typed-values.ts";

type Convert = (json: unknown, scale: unknown) => unknown;

/** Makes the conversion of an integer that counts in this unit. */
const counted = (unit: bigint, convert: (nanos: bigint, json: unknown) => unknown): Convert => {
  return (json) =>
    Number.isSafeInteger(json) || (typeof json === "bigint" && BigInt.asIntN(64, json) === json)
      ? convert(BigInt(json as number) * unit, json)
      : null;
};
const moment = (unit: bigint, text?: (nanos: bigint) => string): Convert =>
  counted(unit, (nanos) => new Moment(nanos, unit, text?.(nanos)));
const time = (unit: bigint): Convert =>
  counted(unit, (nanos, json) => (nanos >= 0n && nanos < nanosOf.day ? new Typed(timeText(nanos), json) : null));
const decimal = (base64: unknown, scale: unknown, json: unknown): unknown => {
  // Bytes are a string in Connect's JSON, and `{"base64": …}` in the console's form of Avro.
  const found = decimalIn(isMembers(base64) ? base64.base64 : base64, scale);
  return found && new Typed(found, json);
};

const conversions: ReadonlyMap<unknown, Convert> = new Map<string, Convert>([
  ["org.apache.kafka.connect.data.Decimal", (json, scale) => decimal(json, scale, json)],
  ["org.apache.kafka.connect.data.Date", moment(nanosOf.day, dateText)],
  ["org.apache.kafka.connect.data.Time", time(nanosOf.millis)],
  ["org.apache.kafka.connect.data.Timestamp", moment(nanosOf.millis)],
  ["io.debezium.data.VariableScaleDecimal", (json) => (isMembers(json) ? decimal(json.value, json.scale, json) : null)],
  ["io.debezium.time.Date", moment(nanosOf.day, dateText)],
  ["io.debezium.time.Time", time(nanosOf.millis)],
  ["io.debezium.time.MicroTime", time(nanosOf.micros)],
  ["io.debezium.time.NanoTime", time(nanosOf.nanos)],
  ["io.debezium.time.Timestamp", moment(nanosOf.millis, localText)],
  ["io.debezium.time.MicroTimestamp", moment(nanosOf.micros, localText)],
  ["io.debezium.time.NanoTimestamp", moment(nanosOf.nanos, localText)],
  ["io.debezium.time.ZonedTimestamp", (json) => (typeof json === "string" ? momentOf(json) : null)],
]);

/** What a value of the logical type with this name means. Null if the type is unknown, or the value does not fit it. */
export const logicalValue = (name: unknown, json: unknown, scale?: unknown): unknown =>
  conversions.get(name)?.(json, scale) ?? null;

const schemaMembers = new Set("type optional name version doc parameters default fields items keys values".split(" "));

/** Whether a text begins as an envelope does. */
export const mayBeEnvelope = (text: string): boolean => /^\s*\{\s*"(schema|payload)"/.test(text);

export function isEnvelope(json: unknown): json is { readonly schema: Members | null; readonly payload: unknown } {
  if (!isMembers(json) || !Object.hasOwn(json, "payload") || Object.keys(json).length !== 2) return false;
  const { schema } = json;
  if (!isMembers(schema)) return schema === null;
  return typeof schema.type === "string" && Object.keys(schema).every((name) => schemaMembers.has(name));
}

/** Takes the payload out of an envelope. Other JSON stays as it is. */
export function connectValue(json: unknown): unknown {
  if (!isEnvelope(json)) return json;
  const payload = withSchema(json.payload, json.schema);
  return new Typed(payload, { schema: json.schema, payload });
}

function withSchema(json: unknown, schema: unknown): unknown {
  if (json === null || !isMembers(schema)) return json;
  const { fields, items, keys, name, parameters, type, values } = schema;
  const logical = logicalValue(name, json, isMembers(parameters) ? parameters.scale : undefined);
  if (logical !== null) return logical;
  if (Array.isArray(json)) {
    // A map whose keys are not strings is a list of pairs.
    const pair = (item: unknown): unknown =>
      Array.isArray(item) ? item.map((half, at) => withSchema(half, at === 0 ? keys : values)) : item;
    return json.map((item) => (type === "map" ? pair(item) : withSchema(item, items)));
  }
  if (!isMembers(json)) return json;
  const byName = new Map(Array.isArray(fields) ? fields.filter(isMembers).map((one) => [one.field, one]) : []);
  return mapMembers(json, (member, field) => withSchema(member, type === "map" ? values : byName.get(field)));
}
