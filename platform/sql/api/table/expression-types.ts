// The methods of expressions in the Table API, by the type of the expression's value. Their names are those of Flink's Java API. `expression.ts` has the code.
import type { Relation } from "./selection.ts";
import type {
  AnyOperand,
  AnyType,
  Comparable,
  Condition,
  DataType,
  IntervalOperand,
  IsAny,
  JsOf,
  NameOf,
  Nullable,
  NullIn,
  NumberName,
  NumberOperand,
  NumberType,
  Operand,
  OperandName,
  OperandNull,
  TextOperand,
  Typed,
  TypeOf,
  WiderName,
} from "./types.ts";

type BooleanType<Null = never> = DataType<boolean | Null, "BOOLEAN">;
type TextType<Null = never> = DataType<string | Null, "STRING">;
type IntType<Null = never> = DataType<number | Null, "INT">;
type BigintType = DataType<number | bigint, "BIGINT">;

/** An expression of the Table API, with the methods for values of the type `T`. */
export type Expression<T> =
  // biome-ignore lint/suspicious/noExplicitAny: the columns of a table that was not declared in the program have no known types.
  IsAny<T> extends true ? any : MethodsOf<T, NameOf<T>>;

type MethodsOf<T, Name> = [Name] extends [NumberName]
  ? NumberExpression<T>
  : [Name] extends ["STRING"]
    ? TextExpression<T>
    : [Name] extends ["BOOLEAN"]
      ? BooleanExpression<T>
      : [Name] extends ["DATE" | "TIME" | "TIMESTAMP" | "TIMESTAMP_LTZ"]
        ? TimeExpression<T>
        : [Name] extends ["ARRAY" | "MAP"]
          ? CollectionExpression<T>
          : [Name] extends ["ROW"]
            ? RowExpression<T>
            : AnyExpression<T>;

/** An aggregate of a group's values, such as their sum. */
export type Aggregate<T> = Expression<T> & {
  /** Lets the aggregate take equal values only once, like COUNT(DISTINCT …). */
  distinct(): Aggregate<T>;
  /** Lets the aggregate take only the rows for which the condition is true. */
  filter(condition: Condition): Aggregate<T>;
  /** Computes the aggregate again for each row, from the rows around it. */
  over(window: OverWindow): Expression<T>;
};

/** An aggregate, such as a sum, that is null if there are no rows at all. This can only happen without `groupBy`, because a group has at least one row. */
export type ValueAggregate<T> = Aggregate<T> & { readonly isEmptyNull: true };

export interface OverWindow {
  readonly partitionBy?: readonly AnyOperand[] | AnyOperand;
  readonly orderBy: SortKey | readonly SortKey[];
  /** How many rows before the current one are included. "all": every earlier row. */
  readonly rows?: number | "all";
  /**
   * An earlier row is included if it is at most this far before the current one, by time or by the value of `orderBy`. "all", the default: every earlier row is
   * included.
   */
  readonly range?: IntervalOperand | number | "all";
}

declare const isSorted: unique symbol;
export interface Sorted {
  readonly [isSorted]: true;
}
export type SortKey = Typed<unknown> | Sorted;

/** The result of a comparison. It is null if one of the two values is null. */
type Compared<T, Other> = Expression<BooleanType<NullIn<T> | OperandNull<Other>>>;

export interface AnyExpression<T> extends Typed<T> {
  isEqual<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  isNotEqual<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  /** Like `isNotEqual`, but null counts as a value, so that the result is never null. */
  isDistinctFrom(other: Operand<T> | null): Expression<BooleanType>;
  isNull(): Expression<BooleanType>;
  isNotNull(): Expression<BooleanType>;
  /** Whether the value is one of `values`, or one of those in the only column of `table`. */
  in<Other extends Operand<T>>(...values: Other[]): Compared<T, Other>;
  in(
    table: Relation<Readonly<Record<string, DataType<unknown, Comparable<NameOf<T>>>>>>,
  ): Expression<BooleanType<null>>;
  ifNull<Other extends Operand<T>>(
    other: Other,
  ): Expression<DataType<Exclude<JsOf<T>, null> | OperandNull<Other>, NameOf<T>>>;
  cast<To extends AnyType>(type: To): Expression<DataType<JsOf<To> | NullIn<T>, NameOf<To>>>;
  /** Like `cast`, but gives null if the value cannot be converted. */
  tryCast<To extends AnyType>(type: To): Expression<Nullable<To>>;
  asc(nulls?: "nullsFirst" | "nullsLast"): Sorted;
  desc(nulls?: "nullsFirst" | "nullsLast"): Sorted;
  count(): Aggregate<BigintType>;
  firstValue(): ValueAggregate<T>;
  lastValue(): ValueAggregate<T>;
  arrayAgg(): ValueAggregate<DataType<readonly JsOf<T>[], "ARRAY">>;
  /** The value of an earlier row in the order of `over`: the one `distance` rows before the current row. Default: 1. */
  lag(distance?: number): { over(window: OverWindow): Expression<Nullable<T>> };
  lead(distance?: number): { over(window: OverWindow): Expression<Nullable<T>> };
}

/** An expression whose values can be sorted. */
export interface OrderedExpression<T> extends AnyExpression<T> {
  isGreater<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  isGreaterOrEqual<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  isLess<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  isLessOrEqual<Other extends Operand<T>>(other: Other): Compared<T, Other>;
  between<From extends Operand<T>, To extends Operand<T>>(from: From, to: To): Compared<T, From | To>;
  notBetween<From extends Operand<T>, To extends Operand<T>>(from: From, to: To): Compared<T, From | To>;
  min(): ValueAggregate<T>;
  max(): ValueAggregate<T>;
}

type Calculated<T, Other> = Expression<
  NumberType<WiderName<NameOf<T>, OperandName<Other>>, NullIn<T> | OperandNull<Other>>
>;
type Doubled<T> = Expression<DataType<number | NullIn<T>, "DOUBLE">>;

export interface NumberExpression<T> extends OrderedExpression<T> {
  plus<const Other extends NumberOperand>(other: Other): Calculated<T, Other>;
  minus<const Other extends NumberOperand>(other: Other): Calculated<T, Other>;
  times<const Other extends NumberOperand>(other: Other): Calculated<T, Other>;
  dividedBy<const Other extends NumberOperand>(other: Other): Calculated<T, Other>;
  mod<const Other extends NumberOperand>(other: Other): Calculated<T, Other>;
  negate(): Expression<T>;
  abs(): Expression<T>;
  sign(): Expression<T>;
  ceil(): Expression<T>;
  floor(): Expression<T>;
  round(digits?: number): Expression<T>;
  sqrt(): Doubled<T>;
  exp(): Doubled<T>;
  ln(): Doubled<T>;
  log10(): Doubled<T>;
  power(exponent: NumberOperand): Doubled<T>;
  sum(): ValueAggregate<T>;
  avg(): ValueAggregate<T>;
  stddevPop(): ValueAggregate<T>;
  /** The standard deviation if the rows are only a sample. Like `varSamp`, it is null for a single value. */
  stddevSamp(): ValueAggregate<Nullable<T>>;
  varPop(): ValueAggregate<T>;
  varSamp(): ValueAggregate<Nullable<T>>;
}

export interface TextExpression<T> extends OrderedExpression<T> {
  concat<Other extends TextOperand>(...others: Other[]): Expression<TextType<NullIn<T> | OperandNull<Other>>>;
  upperCase(): Expression<T>;
  lowerCase(): Expression<T>;
  initCap(): Expression<T>;
  charLength(): Expression<IntType<NullIn<T>>>;
  /** The part of the text that begins at the character number `from`. The first character has the number 1. */
  substring(from: NumberOperand, length?: NumberOperand): Expression<T>;
  trim(): Expression<T>;
  lpad(length: NumberOperand, pad: TextOperand): Expression<T>;
  rpad(length: NumberOperand, pad: TextOperand): Expression<T>;
  replace(search: TextOperand, replacement: TextOperand): Expression<T>;
  reverse(): Expression<T>;
  like(pattern: TextOperand): Expression<BooleanType<NullIn<T>>>;
  startsWith(text: TextOperand): Expression<BooleanType<NullIn<T>>>;
  endsWith(text: TextOperand): Expression<BooleanType<NullIn<T>>>;
  regexp(pattern: TextOperand): Expression<BooleanType<NullIn<T>>>;
  regexpReplace(pattern: TextOperand, replacement: TextOperand): Expression<T>;
  regexpExtract(pattern: TextOperand, group?: number): Expression<TextType<null>>;
  toDate(format?: string): Expression<DataType<string | null, "DATE">>;
  toTimestamp(format?: string): Expression<DataType<string | null, "TIMESTAMP">>;
  listAgg(separator?: string): ValueAggregate<TextType<NullIn<T>>>;
}

export interface BooleanExpression<T> extends AnyExpression<T> {
  and<Other extends Condition>(...others: Other[]): Compared<T, Other>;
  or<Other extends Condition>(...others: Other[]): Compared<T, Other>;
  not(): Expression<T>;
  isTrue(): Expression<BooleanType>;
  isFalse(): Expression<BooleanType>;
  isNotTrue(): Expression<BooleanType>;
  isNotFalse(): Expression<BooleanType>;
  /** `yes` where this condition is true, and otherwise `no`. */
  then<Yes extends Typed<AnyType>, No extends Operand<TypeOf<Yes>>>(
    yes: Yes,
    no: No,
  ): Expression<DataType<JsOf<TypeOf<Yes>> | OperandNull<No>, NameOf<TypeOf<Yes>>>>;
}

/** A part of a date or time. */
export type TimeUnit = "YEAR" | "QUARTER" | "MONTH" | "WEEK" | "DAY" | "HOUR" | "MINUTE" | "SECOND";

export interface TimeExpression<T> extends OrderedExpression<T> {
  plus(interval: IntervalOperand): Expression<T>;
  minus(interval: IntervalOperand): Expression<T>;
  extract(unit: TimeUnit): Expression<DataType<number | bigint | NullIn<T>, "BIGINT">>;
  floor(unit: TimeUnit): Expression<T>;
  ceil(unit: TimeUnit): Expression<T>;
  dateFormat(format: string): Expression<TextType<NullIn<T>>>;
}

type ItemOf<T> =
  Exclude<JsOf<T>, null> extends readonly (infer Item)[]
    ? Item
    : Exclude<JsOf<T>, null> extends ReadonlyMap<infer _, infer Item>
      ? Item
      : never;

export interface CollectionExpression<T> extends AnyExpression<T> {
  /**
   * The element of an array with this number, which counts from 1, or the value of a map for this key. The TypeScript compiler knows the SQL type of the result
   * only after `cast`.
   */
  at(place: AnyOperand): AnyExpression<DataType<ItemOf<T> | null>>;
  cardinality(): Expression<IntType<NullIn<T>>>;
}

export interface RowExpression<T> extends AnyExpression<T> {
  /** A field of the row. The TypeScript compiler knows the field's SQL type only after `cast`. */
  get<Name extends keyof Exclude<JsOf<T>, null> & string>(
    name: Name,
  ): AnyExpression<DataType<Exclude<JsOf<T>, null>[Name] | NullIn<T>>>;
}
