// Recognizes the old row of a delete that has only a key. Unless a table has REPLICA IDENTITY FULL, PostgreSQL logs
// nothing else, and Debezium's format fills the other fields with null, their defaults, or the zero of their types.
// No record says that it has done so.
import { isMembers, type Members, Moment, meantBy, meantText, Typed } from "@blumfeld/operations/records/typed-values";

const zero = /^(null|false|0(\.0*)?|""|"AA=="|\[\]|\{\}|"00:00:00[.0]*Z?"|\{"base64":""\})$/;
const epoch = /^"1970-01-01(T00:00:00[.0]*)?Z?"$/;

/**
 * Returns the fields of `before` that are the row's own, or null if all seem to be. `value` and `key` are what the
 * record's parts mean.
 */
export function withoutFillers(before: Members, value: unknown, key: unknown): Members | null {
  const keyFields = meantBy(key);
  // A table without a key has to log whole rows.
  if (keyFields === null) return null;
  const defaults = defaultsIn(value);
  const isKey = (name: string): boolean => isMembers(keyFields) && Object.hasOwn(keyFields, name);
  const isBlank = (name: string): boolean => {
    const text = meantText(before[name]);
    return zero.test(text) || epoch.test(text) || defaults?.has(name) === true;
  };
  const others = Object.keys(before).filter((name) => !isKey(name));
  const blank = others.filter(isBlank);
  const isFilled =
    defaults !== null && isMembers(keyFields)
      ? blank.length === others.length
      : // Without the schema, a default looks like any other value.
        blank.length * 2 > others.length || blank.some((name) => epoch.test(meantText(before[name])));
  if (!isFilled || others.length === 0) return null;
  const isOwn = (name: string): boolean => (isMembers(keyFields) ? isKey(name) : !isBlank(name));
  return Object.fromEntries(Object.entries(before).filter(([name]) => isOwn(name)));
}

/** The fields of the old row that have their default. Null unless the value is an envelope with its schema. */
function defaultsIn(value: unknown): ReadonlySet<unknown> | null {
  const { payload, schema } = value instanceof Typed && isMembers(value.written) ? value.written : ({} as Members);
  const fieldsOf = (struct: unknown): Members[] =>
    isMembers(struct) && Array.isArray(struct.fields) ? struct.fields.filter(isMembers) : [];
  const fields = fieldsOf(fieldsOf(schema).find(({ field }) => field === "before"));
  const before = isMembers(payload) ? payload.before : null;
  if (fields.length === 0 || !isMembers(before)) return null;
  const isDefault = (field: Members): boolean =>
    field.default !== undefined && meantText(writtenAs(before[String(field.field)])) === meantText(field.default);
  return new Set(fields.filter(isDefault).map(({ field }) => field));
}

/** A default is written as a record stores it, such as a date as a number of days. */
function writtenAs(value: unknown): unknown {
  if (value instanceof Typed) return value.written;
  return value instanceof Moment ? value.stored : value;
}
