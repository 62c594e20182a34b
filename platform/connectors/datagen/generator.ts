// Makes random data for an Avro schema that is annotated with `arg.properties`.
import { arrayOf, date, mapOf, type Schema, schemaOf, struct, timestamp } from "@blumfeld/connect";
import { defaultJsonOptions, jsonReader } from "@blumfeld/connect/data";
import RandExp from "randexp";

interface Range {
  readonly min?: number;
  readonly max?: number;
}
/** The contents of `arg.properties`, which say how the values of a type are made. */
interface Hints {
  readonly options?: readonly never[];
  readonly range?: Range;
  readonly length?: number | Range;
  readonly iteration?: {
    readonly start: number;
    readonly step?: number;
    readonly restart?: number;
    readonly initial?: number;
  };
  readonly regex?: string;
  readonly prefix?: string;
  readonly suffix?: string;
  readonly odds?: number;
  readonly keys?: Hints;
}
/** A type of an Avro schema in its long form, or a field of a record. */
interface Node {
  readonly type: Type;
  readonly name?: string;
  readonly namespace?: string;
  readonly logicalType?: string;
  readonly fields?: readonly Node[];
  readonly items?: Type;
  readonly values?: Type;
  readonly symbols?: readonly never[];
  readonly "arg.properties"?: Hints;
}
type Type = string | Node | Type[];
export interface Generator {
  readonly schema: Schema;
  /** The most elements and characters that one value can have. */
  readonly size: number;
  /** Makes the value for the record with this number. */
  make(index: number): unknown;
}

/** Connect's type for each scalar type of Avro. */
const scalars = new Map(
  Object.entries({
    int: "int32",
    long: "int64",
    float: "float32",
    double: "float64",
    boolean: "boolean",
    string: "string",
    enum: "string",
    bytes: "bytes",
  } as const),
);
const hintNames = ["options", "range", "length", "iteration", "regex", "prefix", "suffix", "odds", "keys"];
const lengthMax = 1_000_000;
/**
 * The most elements and characters in a whole record. The lengths of nested arrays multiply, and making a huge record
 * would block the worker's other tasks.
 */
const sizeMax = 2_000_000;
/** How often a pattern's `*` or `+` repeats at most. */
const repeatsMax = 10;

/**
 * Returns the generator for an Avro type. Throws if the type is not supported, or its values could be too large.
 * `random` returns numbers from 0 up to 1. A generator has the Connect schema, a function `make` for the values, and
 * their estimated `size` in elements and characters.
 */
export function generatorOf(type: Type, random: () => number): Generator {
  if (Array.isArray(type)) return unionGenerator(type, random);
  const node: Node = typeof type === "string" ? { type } : type;
  const hints = node["arg.properties"] ?? {};
  const unknown = Object.keys(hints).find((name) => !hintNames.includes(name));
  if (unknown !== undefined) throw new Error(`arg.properties has ${unknown}; use ${hintNames.join(", ")}`);
  const plain = plainGenerator(node, hints, random);
  // With `options`, or the symbols of an enum, each value is drawn from that list.
  const options = hints.options ?? node.symbols;
  // The size of such a value is estimated as the mean length of the options in JSON.
  const size = options === undefined ? plain.size : JSON.stringify(options).length / Math.max(1, options.length);
  if (size > sizeMax)
    throw new Error(
      `a record could have ${Math.ceil(size)} elements and characters, and ${sizeMax} are allowed; lower the lengths`,
    );
  if (options !== undefined && !(options.length > 0)) throw new Error("options must be a list of at least one value");
  const values = options?.map(jsonReader(plain.schema, defaultJsonOptions));
  const make = values ? () => values[Math.floor(random() * values.length)] : plain.make;
  return withLogicalType(node.logicalType, { schema: plain.schema, size, make });
}

/** A union may only make a type optional. Half of its values are then null. */
function unionGenerator(types: readonly Type[], random: () => number): Generator {
  const branches = types.filter((each) => each !== "null");
  if (branches.length !== 1) throw new Error("a union may only have one type besides null; remove the others");
  const { make, schema, size } = generatorOf(branches[0]!, random);
  const isOptional = types.length > 1;
  return {
    schema: { ...schema, isOptional },
    size,
    make: (index) => (isOptional && random() < 0.5 ? null : make(index)),
  };
}

/** Turns the generated numbers into timestamps or dates, if the logical type asks for that. */
function withLogicalType(logicalType: string | undefined, generator: Generator): Generator {
  const { make, size } = generator;
  if (logicalType === "decimal") throw new Error("decimals are not generated; use a double with a range");
  if (logicalType === "timestamp-millis")
    return { schema: timestamp(), size, make: (index) => new Date(Number(make(index))) };
  if (logicalType === "date")
    return { schema: date(), size, make: (index) => new Date(Number(make(index)) * 86_400_000) };
  return generator;
}

/** How many elements an array or a map gets, or how many characters a string gets. */
interface Lengths {
  readonly longest: number;
  /** Returns a list of a random length, with a result of `make` in each place. */
  listOf<Item>(make: () => Item): Item[];
}

const between = (random: () => number, min: number, max: number): number => min + random() * (max - min);

/** Reads the hint `length`, a number or a range, which says how long generated strings, arrays and maps are. */
function lengthsOf({ length }: Hints, random: () => number): Lengths {
  const range: Range = typeof length === "number" ? { min: length, max: length } : (length ?? { min: 8, max: 16 });
  const { min = 0, max = min + 16 } = range;
  const longest = Math.max(min, max, 0);
  // The negation also refuses NaN.
  if (!(longest <= lengthMax)) throw new Error(`the length ${longest} is above ${lengthMax}; lower it`);
  return { longest, listOf: (make) => Array.from({ length: Math.floor(between(random, min, max)) }, make) };
}

/**
 * Returns the generator for a type without regard to its `options` (a list of values to draw from) and its logical
 * type, which the caller applies. `size` is the most elements and characters that a value can have.
 */
function plainGenerator(node: Node, hints: Hints, random: () => number): Generator {
  const lengths = lengthsOf(hints, random);
  if (node.type === "record") return recordGenerator(node, random);
  if (node.type !== "array" && node.type !== "map") return scalarGenerator(node, hints, lengths, random);
  const { listOf, longest } = lengths;
  const { make, schema, size } = generatorOf((node.items ?? node.values)!, random);
  if (node.type === "array")
    return { schema: arrayOf(schema), size: 1 + longest * size, make: (index) => listOf(() => make(index)) };
  const keys = generatorOf({ type: "string", "arg.properties": hints.keys ?? {} }, random);
  return {
    schema: mapOf(keys.schema, schema),
    size: 1 + longest * (keys.size + size),
    make: (index) => new Map(listOf(() => [keys.make(index), make(index)] as const)),
  };
}

/**
 * Returns the generator for an Avro record, which makes structs. Its `size`, the most elements and characters that a
 * value can have, lets the caller refuse a schema whose records would be too large.
 */
function recordGenerator(node: Node, random: () => number): Generator {
  const fields = (node.fields ?? []).map(({ name, type }) => [name!, generatorOf(type, random)] as const);
  const name = [node.namespace, node.name].filter(Boolean).join(".");
  return {
    schema: struct(Object.fromEntries(fields.map(([key, { schema }]) => [key, schema])), { name }),
    size: fields.reduce((sum, [key, { size }]) => sum + key.length + size, 1),
    make: (index) => Object.fromEntries(fields.map(([key, { make }]) => [key, make(index)])),
  };
}

/**
 * Returns the generator for a number, a boolean, a string or bytes. The hint `iteration` makes values count up with the
 * record's index instead of being random, and `odds` is the probability of true.
 */
function scalarGenerator(node: Node, hints: Hints, { listOf, longest }: Lengths, random: () => number): Generator {
  const type = scalars.get(node.type as string);
  if (type === undefined)
    throw new Error(
      `the type ${JSON.stringify(node.type)} is not generated; use record, array, map, ${[...scalars.keys()].join(", ")}`,
    );
  const { iteration, odds = 0.5, prefix = "", regex, suffix = "" } = hints;
  const number = (index: number): number => numberAt(index, hints, random);
  const pattern = regex === undefined ? null : patternOf(regex, random);
  // 97 to 122 are the codes of the letters a to z.
  const randomText = (): string => pattern?.gen() ?? Buffer.from(listOf(() => between(random, 97, 123))).toString();
  const makers: Record<typeof type, Generator["make"]> = {
    int32: (index) => Math.floor(number(index)) | 0,
    int64: (index) => BigInt(Math.floor(number(index))),
    float32: (index) => Math.fround(number(index)),
    float64: number,
    boolean: (index) => (iteration ? number(index) % 2 === 1 : random() < odds),
    bytes: () => Buffer.from(listOf(() => between(random, 0, 256))),
    string: (index) => prefix + (iteration ? number(index) : randomText()) + suffix,
  };
  const characters = pattern === null ? longest : patternLength((pattern as unknown as { tokens: Token }).tokens);
  const size = 1 + (type === "string" || type === "bytes" ? characters + prefix.length + suffix.length : 0);
  return { schema: schemaOf(type), size, make: makers[type] };
}

/**
 * Returns a random number in `range`. With `iteration`, it counts instead: from `initial` in steps of `step`, and from
 * `start` again when it reaches `restart`. With start 1 and restart 4, the records get 1, 2, 3, 1, 2 and so on.
 */
function numberAt(index: number, { iteration, range }: Hints, random: () => number): number {
  if (iteration === undefined) {
    const min = range?.min ?? 0;
    return between(random, min, range?.max ?? min + 100_000);
  }
  const { start, restart = Number.POSITIVE_INFINITY, initial = start } = iteration;
  const { step = restart < start ? -1 : 1 } = iteration;
  // The user's schema may have `start` as a string. Subtraction converts it to a number, but `+` would concatenate.
  return Number(start) + ((initial - start + index * step) % (restart - start));
}

/** Returns a maker of strings that match `regex`. It draws from `random`, so that a seed also fixes these strings. */
function patternOf(regex: string, random: () => number): RandExp {
  return Object.assign(new RandExp(regex), {
    max: repeatsMax,
    randInt: (from: number, to: number) => Math.floor(between(random, from, to + 1)),
  });
}

/** A part of a regular expression, as RandExp has parsed it. */
interface Token {
  readonly stack?: readonly Token[];
  readonly options?: readonly (readonly Token[])[];
  readonly min?: number;
  readonly max?: number;
  /** What a repetition repeats; or a character's code; or the group that a back reference names. */
  readonly value?: Token | number;
  readonly type: number;
}

const backReferenceType = 6;

/**
 * Returns the most characters that a part of a pattern can produce. `before` is the most that the earlier parts
 * produce, which bounds what a back reference repeats.
 */
function patternLength(token: Token, before = 0): number {
  const { max = 1, min = 0, options, stack, type, value } = token;
  if (type === backReferenceType) return before;
  // A repetition, such as `a{2,5}`, has the repeated part as its `value`.
  if (typeof value === "object") {
    const repeats = Number.isFinite(max) ? max : min + repeatsMax;
    return repeats * Math.max(1, patternLength(value, before));
  }
  // A group is one sequence of parts, or several alternatives. Any other part is one character.
  const sequences = options ?? (stack === undefined ? [] : [stack]);
  const lengths = sequences.map((parts) => parts.reduce((sum, part) => sum + patternLength(part, before + sum), 0));
  return lengths.reduce((most, one) => Math.max(most, one), 1);
}
