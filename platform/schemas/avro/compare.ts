// Finds the reasons why a reader's schema cannot read what was written with a writer's schema. Schema registries return these reasons to their clients. So they
// are the same as those that SchemaCompatibility in Apache Avro's Java library finds, in the same order and at the same locations.
import { SchemaError } from "../schema.ts";
import type { Steps } from "../steps.ts";
import { avroLimits } from "./limits.ts";
import {
  type AvroType,
  type Field,
  isNamed,
  type NamedType,
  namespaceOf,
  type RecordType,
  simpleName,
} from "./types.ts";

export interface Difference {
  readonly type:
    | "NAME_MISMATCH"
    | "FIXED_SIZE_MISMATCH"
    | "MISSING_ENUM_SYMBOLS"
    | "READER_FIELD_MISSING_DEFAULT_VALUE"
    | "TYPE_MISMATCH"
    | "MISSING_UNION_BRANCH";
  /** A JSON pointer into the reader's schema. If unions were compared, a JSON pointer into the writer's schema. */
  readonly location: string;
  /** The details that Avro's Java library gives for the difference, such as names, sizes or symbols. */
  readonly message: string;
  readonly reader: AvroType;
  /** The writer's type. If that is a union, this is the branch that the reader cannot read. */
  readonly writer: AvroType;
  /** The reader's field, if the difference concerns the field itself and not its type. */
  readonly field?: Field;
}

/** Throws a SchemaError if the comparison exceeds a limit. */
export function* differences(reader: AvroType, writer: AvroType): Steps<readonly Difference[]> {
  // The differences between pairs of types, by the reader's type and then the writer's. While a pair is being compared,
  // its list is empty, which ends the recursion. If the same pair occurs at several places, its differences always have
  // the locations of the first place, as in Avro's Java library.
  const known = new Map<AvroType, Map<AvroType, readonly Difference[]>>();
  const open: { readonly pair: Pair; readonly work: Work }[] = [];
  let pair: Pair | null = [reader, writer, ""];
  let found = none;
  for (let [stepCount, pairCount] = [0, 0]; ; stepCount++) {
    if (stepCount % 1024 === 1023) yield;
    if (pair !== null) {
      const answers: Map<AvroType, readonly Difference[]> = known.get(pair[0]) ?? new Map();
      const answer = answers.get(pair[1]);
      found = answer ?? none;
      if (answer === undefined) {
        // The branches of a union that are skipped for their names take time too.
        pairCount +=
          pair[0].kind === "union" && pair[0].branches.length > comparedBranchesMax ? pair[0].branches.length : 1;
        if (pairCount > avroLimits.comparedPairsMax || open.length >= avroLimits.comparedDepthMax)
          throw new SchemaError(tooRecursive, pair[2]);
        known.set(pair[0], answers.set(pair[1], none));
        open.push({ pair, work: compareTypes(...pair) });
      }
    }
    const last = open.at(-1)!;
    const next: IteratorResult<Pair, readonly Difference[]> = last.work.next(found);
    pair = next.done === true ? null : next.value;
    if (next.done !== true) continue;
    found = next.value;
    known.get(last.pair[0])!.set(last.pair[1], found);
    open.pop();
    if (open.length === 0) return found;
  }
}

type Pair = readonly [reader: AvroType, writer: AvroType, path: string];
/** The comparison of one pair. It yields the pairs inside it and gets their differences, so it needs no deep stack. */
type Work = Generator<Pair, readonly Difference[], readonly Difference[]>;

/** In a union with more branches, those with another name than the writer's type are skipped without a comparison. */
const comparedBranchesMax = 32;

const tooRecursive = "the two schemas are too large, or too deeply recursive, to compare";

const none: readonly Difference[] = [];
/** For each type in the reader's schema, the other types that can be read as this type. For example, an int can be read as a long. */
const promotions: Readonly<Record<string, readonly string[]>> = {
  long: ["int"],
  float: ["int", "long"],
  double: ["int", "long", "float"],
  bytes: ["string"],
  string: ["bytes"],
};

function* compareTypes(reader: AvroType, writer: AvroType, path: string): Work {
  if (writer.kind === "union") {
    let found = none;
    for (const [index, branch] of writer.branches.entries()) {
      const at = `${path}/${index}`;
      if (reader.kind !== "union") found = joined(found, yield [reader, branch, at]);
      else if ((yield [reader, branch, ""]).length > 0) found = joined(found, [missingBranch(reader, branch, at)]);
    }
    return found;
  }
  if (reader.kind === "union") {
    const isLarge = reader.branches.length > comparedBranchesMax;
    for (const branch of reader.branches) {
      if (isLarge && isNamed(branch) && !(isNamed(writer) && hasNameOf(branch, writer))) continue;
      if ((yield [branch, writer, ""]).length === 0) return none;
    }
    return [missingBranch(reader, writer, path)];
  }
  if (reader.kind !== writer.kind) {
    if (promotions[reader.kind]?.includes(writer.kind)) return none;
    const message = `reader type: ${upper(reader)} not compatible with writer type: ${upper(writer)}`;
    return [{ type: "TYPE_MISMATCH", location: path, message, reader, writer }];
  }
  if (reader.kind === "array") return yield [reader.items, (writer as typeof reader).items, `${path}/items`];
  if (reader.kind === "map") return yield [reader.values, (writer as typeof reader).values, `${path}/values`];
  return isNamed(reader) ? yield* compareNamed(reader, writer as NamedType, path) : none;
}

function* compareNamed(reader: NamedType, writer: NamedType, path: string): Work {
  const found: Difference[] = [];
  if (!hasNameOf(reader, writer)) {
    const message = `expected: ${writer.name}`;
    found.push({ type: "NAME_MISMATCH", location: `${path}/name`, message, reader, writer });
  }
  if (reader.kind === "record") return [...found, ...(yield* compareFields(reader, writer as RecordType, path))];
  if (reader.kind === "fixed") {
    const { size } = writer as typeof reader;
    const message = `expected: ${size}, found: ${reader.size}`;
    if (reader.size !== size)
      found.push({ type: "FIXED_SIZE_MISMATCH", location: `${path}/size`, message, reader, writer });
    return found;
  }
  const missing = missingSymbols(reader.symbols, (writer as typeof reader).symbols);
  if (missing.length > 0 && reader.defaultSymbol === null) {
    const message = `[${missing.join(", ")}]`;
    found.push({ type: "MISSING_ENUM_SYMBOLS", location: `${path}/symbols`, message, reader, writer });
  }
  return found;
}

function* compareFields(reader: RecordType, writer: RecordType, path: string): Work {
  const written = new Map(writer.fields.map((field) => [field.name, field]));
  let found = none;
  for (const [index, field] of reader.fields.entries()) {
    const at = `${path}/fields/${index}`;
    const sources = [field.name, ...field.aliases].flatMap((name) => written.get(name) ?? []);
    let more = none;
    if (sources.length > 1) {
      const message = `field ${field.name} stands for several fields: ${sources.map(({ name }) => name).join(", ")}`;
      more = [{ type: "NAME_MISMATCH", location: at, message, reader, writer, field }];
    } else if (sources.length === 1) more = yield [field.type, sources[0]!.type, `${at}/type`];
    else if (field.defaultValue !== undefined) continue;
    // The writer's record lacks the field, and the field has no default. Usually, this is the difference to report. But if the field's type is an enum with a
    // default of its own, Avro's Java library compares this enum with the writer's whole record and reports that mismatch. The result here must be the same.
    else if (field.type.kind === "enum" && field.type.defaultSymbol !== null)
      more = yield [field.type, writer, `${at}/type`];
    else
      more = [{ type: "READER_FIELD_MISSING_DEFAULT_VALUE", location: at, message: field.name, reader, writer, field }];
    found = joined(found, more);
  }
  return found;
}

/** Joins differences, up to `incompatibilityCountMax`. Those inside a type are repeated wherever the type occurs. */
function joined(found: readonly Difference[], more: readonly Difference[]): readonly Difference[] {
  if (more.length === 0 || found.length >= avroLimits.incompatibilityCountMax) return found;
  return found.length === 0 ? more : [...found, ...more].slice(0, avroLimits.incompatibilityCountMax);
}

const upper = (type: AvroType): string => type.kind.toUpperCase();

const missingBranch = (reader: AvroType, writer: AvroType, location: string): Difference => ({
  type: "MISSING_UNION_BRANCH",
  location,
  message: `reader union lacking writer type: ${upper(writer)}`,
  reader,
  writer,
});

/**
 * Whether the reader's type has the writer's name, either as its own name or as an alias. Own names are compared without their namespaces, aliases with them.
 * If the reader's type has a namespace, an alias without one is ignored, as in Avro's Java library.
 */
function hasNameOf(reader: NamedType, writer: NamedType): boolean {
  if (simpleName(reader.name) === simpleName(writer.name)) return true;
  if (!reader.aliases.includes(writer.name)) return false;
  return namespaceOf(writer.name) !== null || namespaceOf(reader.name) === null;
}

function missingSymbols(known: readonly string[], written: readonly string[]): readonly string[] {
  const symbols = new Set(known);
  return written.filter((symbol) => !symbols.has(symbol)).sort();
}
