// Operators without state, for streams.
import { type Headers, Operator } from "./operator.ts";

/** The key and value that the program's own function returns for a new record. */
export interface KeyValue<Key, Value> {
  readonly key: Key;
  readonly value: Value;
}

export type RecordFunction<Result> = (key: unknown, value: unknown) => Result;

/** Makes a new value from a record's value and key. The value comes first, because few functions need the key. */
export type ValueFunction<Result> = (value: unknown, key: unknown) => Result;

/** Passes on the records for which the predicate returns a truthy value if `wanted`, or else a falsy one. */
export class FilterRecords extends Operator {
  readonly #predicate: RecordFunction<boolean>;
  readonly #wanted: boolean;

  constructor(predicate: RecordFunction<boolean>, wanted: boolean) {
    super();
    this.#predicate = predicate;
    this.#wanted = wanted;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (Boolean(this.#predicate(key, value)) === this.#wanted) this.forward(key, value, time, headers);
  }
}

/** Drops the records without a key, because the key decides to which partition a record is sent. Passes on all others. */
export class RequireKey extends Operator {
  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (key === null) this.drop("nullKeyToRepartition");
    else this.forward(key, value, time, headers);
  }
}

export class MapValues extends Operator {
  readonly #mapper: ValueFunction<unknown>;

  constructor(mapper: ValueFunction<unknown>) {
    super();
    this.#mapper = mapper;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.forward(key, this.#mapper(value, key), time, headers);
  }
}

export class MapKeys extends Operator {
  readonly #mapper: RecordFunction<unknown>;

  constructor(mapper: RecordFunction<unknown>) {
    super();
    this.#mapper = mapper;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.forward(this.#mapper(key, value), value, time, headers);
  }
}

export class MapRecords extends Operator {
  readonly #mapper: RecordFunction<KeyValue<unknown, unknown>>;

  constructor(mapper: RecordFunction<KeyValue<unknown, unknown>>) {
    super();
    this.#mapper = mapper;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    const mapped = this.#mapper(key, value);
    this.forward(mapped.key, mapped.value, time, headers);
  }
}

export class FlatMapRecords extends Operator {
  readonly #mapper: RecordFunction<Iterable<KeyValue<unknown, unknown>>>;

  constructor(mapper: RecordFunction<Iterable<KeyValue<unknown, unknown>>>) {
    super();
    this.#mapper = mapper;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    for (const mapped of this.#mapper(key, value)) this.forward(mapped.key, mapped.value, time, headers);
  }
}

export class FlatMapValues extends Operator {
  readonly #mapper: ValueFunction<Iterable<unknown>>;

  constructor(mapper: ValueFunction<Iterable<unknown>>) {
    super();
    this.#mapper = mapper;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    for (const mapped of this.#mapper(value, key)) this.forward(key, mapped, time, headers);
  }
}

/** Calls the function for each record, and passes the record on unchanged. If the operator has no outputs, the stream ends here. */
export class VisitRecords extends Operator {
  readonly #visit: RecordFunction<unknown>;

  constructor(visit: RecordFunction<unknown>) {
    super();
    this.#visit = visit;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.#visit(key, value);
    this.forward(key, value, time, headers);
  }
}

/** Passes everything on unchanged. It stands where several streams are merged into one, or where a branch begins. */
export class PassThrough extends Operator {
  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    this.forward(key, value, time, headers);
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    this.forwardChange(key, value, old, time, headers, isLatest);
  }
}

/**
 * Passes each record to one output. Each predicate has an output, and the record goes to that of the first predicate that is true for it. If none is true, the
 * record goes to one more output, which comes last. If there is no such output, the record is left out.
 */
export class SplitRecords extends Operator {
  readonly #predicates: readonly RecordFunction<boolean>[];

  constructor(predicates: readonly RecordFunction<boolean>[]) {
    super();
    this.#predicates = predicates;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    const first = this.#predicates.findIndex((predicate) => predicate(key, value));
    const output = this.outputs[first < 0 ? this.#predicates.length : first];
    if (output !== undefined) this.forwardTo(output, key, value, time, headers);
  }
}
