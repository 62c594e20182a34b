// How the values of each type are held while a query runs. A value has one form only. So equal numbers, texts, dates and times are equal with `===` and as keys
// of a Map. Numbers, dates and times can also be compared with `<`. Texts cannot, because SQL orders them by code points, and JavaScript by UTF-16 units.
//
// | type                          | value                                                                                              |
// | ----------------------------- | -------------------------------------------------------------------------------------------------- |
// | BOOLEAN                       | boolean                                                                                            |
// | TINYINT, SMALLINT, INT        | number                                                                                             |
// | BIGINT                        | `Whole`                                                                                            |
// | FLOAT, DOUBLE                 | number; a FLOAT is rounded by `Math.fround`                                                        |
// | DECIMAL(p, s)                 | `Whole`: the value times 10^s. 1.50 as DECIMAL(10, 2) is 150                                       |
// | CHAR, VARCHAR                 | string                                                                                             |
// | BINARY, VARBINARY             | Uint8Array                                                                                         |
// | DATE                          | number: days since 1970-01-01                                                                      |
// | TIME                          | number: milliseconds since midnight                                                                |
// | TIMESTAMP(p), TIMESTAMP_LTZ(p)| `Whole`: milliseconds since 1970 for p up to 3, microseconds for p up to 6, otherwise nanoseconds  |
// | INTERVAL                      | number of months; `Whole` number of milliseconds                                                   |
// | ARRAY                         | array of values                                                                                    |
// | ROW, STRUCTURED               | array of values, one a field                                                                       |
// | MAP, MULTISET                 | `MapValue`                                                                                         |
//
// Null is `null` in every type; `undefined` never occurs.

/**
 * An integer of any size, always exact: a JavaScript number if that is safe (up to 2^53), otherwise a bigint. Numbers are used where possible because they
 * are faster.
 */
export type Whole = number | bigint;

/**
 * A MAP. `values[i]` belongs to `keys[i]`, and the keys are in the order in which they were first set. In a MULTISET, the keys are the elements, and the values
 * say how often each occurs.
 */
export interface MapValue {
  readonly keys: readonly Value[];
  readonly values: readonly Value[];
}

export type Value = null | boolean | number | bigint | string | Uint8Array | readonly Value[] | MapValue | OpaqueValue;

/** A value whose content only its own functions know: VARIANT and BITMAP. `opaque` is a text that is equal for equal values. */
export interface OpaqueValue {
  readonly opaque: string;
}

export type Row = readonly Value[];
