// A plan for converting bytes of one schema to values of another. It is made once for a pair of schemas and then followed for each message. The rules are those
// of Apache Avro's Java library, which accepts more than the specification: in a union, a record may be read as one with another name if the fields are the
// same.
import { SchemaError } from "../schema.ts";
import { defaultBytes } from "./defaults.ts";
import { avroLimits, isStackOverflow } from "./limits.ts";
import { type LogicalChange, logicalChange } from "./logical-change.ts";
import type { LogicalType } from "./logical-types.ts";
import { Renaming, SameUnions } from "./resolution.ts";
import { type AvroType, branchName, type Field, type RecordType, simpleName, type UnionType } from "./types.ts";
import { unionForm } from "./value-forms.ts";

export type Step =
  | PlainStep
  | { readonly op: "fixed"; readonly size: number }
  | { readonly op: "enum"; readonly name: string; readonly symbols: readonly (string | null)[] }
  | { readonly op: "array"; readonly items: Step; readonly takeNoBytes: boolean }
  | { readonly op: "map"; readonly values: Step }
  | { readonly op: "union"; readonly branches: readonly Step[] }
  | { readonly op: "tag"; readonly name: string; readonly value: Step }
  | { readonly op: "logical"; readonly logical: LogicalType; readonly value: Step }
  | { readonly op: "convert"; readonly change: LogicalChange; readonly value: Step }
  | RecordStep
  /** An error: the schemas do not fit each other at this place. Only messages that reach this step cannot be read. */
  | ErrorStep;

export interface ErrorStep {
  readonly op: "error";
  readonly message: string;
  /**
   * True if a branch of a union was chosen for the value, and the error is inside that branch. Avro's Java library ignores such errors when it searches a union
   * for a record with matching fields.
   */
  readonly isInBranch?: true;
}

/** Reads a value as it is, or converts a number to the reader's type. */
export interface PlainStep {
  readonly op: (typeof plainOps)[number];
}
const plainOps = [
  ...(["null", "boolean", "int", "long", "float", "double", "bytes", "string"] as const),
  ...(["intAsFloat", "longAsFloat", "longAsDouble"] as const),
] as const;

export interface RecordStep {
  readonly op: "record";
  /** All fields that the message contains, in the order of the writer's schema. Those that the reader's schema does not have are skipped. */
  readonly reads: readonly { readonly name: string; readonly value: Step; readonly isSkipped: boolean }[];
  /**
   * The fields of the resulting value, in the order of the reader's schema. `source`: the field's index in `reads`, or its default if the writer does not have
   * the field.
   */
  readonly fields: readonly { readonly name: string; readonly source: number | DefaultValue }[];
}

/** The number of fields in the writer's record or in the reader's, whichever has more. */
export const fieldCountOf = ({ reads, fields }: RecordStep): number => Math.max(reads.length, fields.length);

export interface DefaultValue {
  readonly bytes: Buffer;
  readonly value: Step;
}

/** Makes the plan for reading the writer's messages as values of the reader's schema. `isStored`: values are as Avro stores them, without logical types. */
export function planOf(writer: AvroType, reader: AvroType, isStored: boolean): Step {
  try {
    return new Planner(new Renaming(writer, reader), isStored).step(writer, reader);
  } catch (error) {
    if (isStackOverflow(error)) throw new SchemaError(tooRecursive);
    throw error;
  }
}

/** The changes of logical types in a plan, each with the path of its first field, such as `items[].price`. */
export function logicalChangesIn(plan: Step): readonly (LogicalChange & { readonly path: string })[] {
  const found: (LogicalChange & { readonly path: string })[] = [];
  const paths = new Map([[plan, ""]]);
  const visit = (step: Step, path: string) => paths.has(step) || paths.set(step, path);
  for (const [step, path] of paths) {
    if (step.op === "convert") found.push({ ...step.change, path });
    else if (step.op === "tag" || step.op === "logical") visit(step.value, path);
    else if (step.op === "array") visit(step.items, `${path}[]`);
    else if (step.op === "map") visit(step.values, `${path}[]`);
    else if (step.op === "union") for (const branch of step.branches) visit(branch, path);
    else if (step.op === "record")
      for (const { name, value } of step.reads) visit(value, path === "" ? name : `${path}.${name}`);
  }
  return found;
}

const tooRecursive = "the two schemas are too deeply recursive for one to read the other";

const promotions: Readonly<Record<string, PlainStep["op"]>> = {
  "int long": "int",
  "int float": "intAsFloat",
  "int double": "int",
  "long float": "longAsFloat",
  "long double": "longAsDouble",
  "float double": "float",
  "string bytes": "bytes",
  "bytes string": "string",
};

type Reads = RecordStep["reads"][number][];
type Fields = RecordStep["fields"][number][];

class Planner {
  readonly #renaming: Renaming;
  readonly #sameUnions: SameUnions;
  readonly #isStored: boolean;
  readonly #records = new Map<RecordType, Map<RecordType, Step>>();
  /** Makes plans for values that only one of the two schemas has: the writer's fields that are skipped, and the reader's defaults. */
  #own: Planner | undefined;
  #depth = 0;

  constructor(renaming: Renaming, isStored: boolean) {
    this.#renaming = renaming;
    this.#sameUnions = new SameUnions(renaming);
    this.#isStored = isStored;
  }

  #ownStep(type: AvroType): Step {
    this.#own ??= new Planner(Renaming.none, this.#isStored);
    return this.#own.step(type, type);
  }

  step(writer: AvroType, reader: AvroType): Step {
    if (++this.#depth > avroLimits.comparedDepthMax) throw new SchemaError(tooRecursive);
    const step = this.#stepInside(writer, reader);
    this.#depth--;
    // Each branch of a union has its own step for the logical type.
    if (writer.kind === "union" || reader.kind === "union" || step.op === "error") return step;
    const change = logicalChange(writer, reader, this.#isStored);
    const value: Step = change === null ? step : { op: "convert", change, value: step };
    const logical = this.#isStored ? null : reader.logical;
    return logical === null || logical.name === "big-decimal" ? value : { op: "logical", logical, value };
  }

  #stepInside(writer: AvroType, reader: AvroType): Step {
    if (writer.kind === "union") return this.#fromUnion(writer, reader);
    if (reader.kind === "union") return this.#intoUnion(writer, reader);
    if (writer.kind !== reader.kind) {
      const op = promotions[`${writer.kind} ${reader.kind}`];
      return op === undefined ? mismatch(writer, reader) : { op };
    }
    switch (writer.kind) {
      case "array": {
        const items = this.step(writer.items, (reader as typeof writer).items);
        return { op: "array", items, takeNoBytes: takesNoBytes(writer.items) };
      }
      case "map":
        return { op: "map", values: this.step(writer.values, (reader as typeof writer).values) };
      case "record":
        return this.#record(writer, reader as RecordType);
      case "fixed":
        return this.#hasName(writer, reader) && writer.size === (reader as typeof writer).size
          ? { op: "fixed", size: writer.size }
          : mismatch(writer, reader);
      case "enum": {
        if (!this.#hasName(writer, reader)) return mismatch(writer, reader);
        const { symbols, defaultSymbol } = reader as typeof writer;
        const known = new Set(symbols);
        const values = writer.symbols.map((symbol) => (known.has(symbol) ? symbol : defaultSymbol));
        return { op: "enum", name: writer.name, symbols: values };
      }
      default:
        return { op: writer.kind };
    }
  }

  #hasName(writer: AvroType, reader: AvroType): boolean {
    return simpleName(this.#renaming.nameOf(writer)) === simpleName(branchName(reader));
  }

  #fromUnion(writer: UnionType, reader: AvroType): Step {
    if (reader.kind !== "union" || !this.#sameUnions.same(writer, reader))
      return { op: "union", branches: writer.branches.map((branch) => this.step(branch, reader)) };
    const { tags } = unionForm(reader, this.#isStored);
    const branches = writer.branches.map((branch, index) =>
      tagged(tags[index]!, this.step(branch, reader.branches[index]!)),
    );
    return { op: "union", branches };
  }

  #intoUnion(writer: AvroType, reader: UnionType): Step {
    const index = this.#branchFor(writer, reader.branches);
    if (index < 0) return mismatch(writer, reader);
    const value = this.step(writer, reader.branches[index]!);
    if (value.op === "error") return { ...value, isInBranch: true };
    return tagged(unionForm(reader, this.#isStored).tags[index]!, value);
  }

  /**
   * Finds the branch of the reader's union for a value of the type `writer`. This is the branch with the same type and name. If there is none, it is a record
   * whose fields fit, or a type to which the value can be converted, such as long for an int. Returns the branch's index, or -1.
   */
  #branchFor(writer: AvroType, branches: readonly AvroType[]): number {
    const name = this.#renaming.nameOf(writer);
    const exact = branches.findIndex((branch) => branch.kind === writer.kind && branchName(branch) === name);
    if (exact >= 0) return exact;
    if (writer.kind === "record") {
      const fitting = branches.flatMap((branch, index) =>
        branch.kind === "record" && !this.#hasErrors(this.#record(writer, branch)) ? [index] : [],
      );
      const named = fitting.filter((index) => simpleName(branchName(branches[index]!)) === simpleName(name));
      return named.at(-1) ?? fitting[0] ?? -1;
    }
    return branches.findIndex((branch) => promotions[`${writer.kind} ${branch.kind}`] !== undefined);
  }

  /**
   * Whether the writer's type cannot be read as the reader's type at this step of the plan. For a record, this looks only at the types of its fields, and not
   * at what is inside these types, as in Avro's Java library.
   */
  #hasErrors(step: Step): boolean {
    if (step.op !== "record") return step.op === "error";
    return step.reads.some(({ value }) => value.op === "error" && value.isInBranch !== true);
  }

  #record(writer: RecordType, reader: RecordType): Step {
    const plans = this.#records.get(writer) ?? new Map<RecordType, Step>();
    this.#records.set(writer, plans);
    const known = plans.get(reader);
    if (known !== undefined) return known;
    const reads: Reads = [];
    const fields: Fields = [];
    const step: Step = { op: "record", reads, fields };
    plans.set(reader, step);
    const problem = this.#fillRecord(writer, reader, reads, fields);
    // In a recursive schema, other steps may refer to this step already, so it cannot be replaced by an error. Instead the step itself is changed into an
    // error.
    if (problem !== null) Object.assign(step, { op: "error", message: problem } satisfies ErrorStep);
    return step;
  }

  #fillRecord(writer: RecordType, reader: RecordType, reads: Reads, fields: Fields): string | null {
    const wanted = new Map(reader.fields.map((field) => [field.name, field]));
    const places = new Map<string, number>();
    for (const { name: written, type } of writer.fields) {
      const name = this.#renaming.fieldOf(writer, written);
      if (places.has(name)) return `several fields of ${writer.name} are known to the reader as ${name}`;
      places.set(name, reads.length);
      const target = wanted.get(name);
      const value = target === undefined ? this.#ownStep(type) : this.step(type, target.type);
      reads.push({ name: written, value, isSkipped: target === undefined });
    }
    for (const field of reader.fields) {
      const place = places.get(field.name);
      if (place === undefined && field.defaultValue === undefined)
        return `the writer's ${writer.name} has no field ${field.name}, which has no default`;
      fields.push({ name: field.name, source: place ?? this.#defaultOf(field) });
    }
    return null;
  }

  #defaultOf({ type, defaultValue }: Field): DefaultValue {
    return { bytes: defaultBytes(type, defaultValue!), value: this.#ownStep(type) };
  }
}

const tagged = (name: string | null, value: Step): Step =>
  name === null || value.op === "error" ? value : { op: "tag", name, value };

const mismatch = (writer: AvroType, reader: AvroType): Step => ({
  op: "error",
  message: `${describe(writer)} was written, which ${describe(reader)} does not read`,
});

const describe = (type: AvroType): string =>
  type.kind === "union" ? `a union of ${type.branches.map(branchName).join(", ")}` : branchName(type);

/** Whether all values of the type take no bytes, so that a message can contain any number of them. */
function takesNoBytes(type: AvroType): boolean {
  const seen = new Set<AvroType>();
  const waiting = [type];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    if (seen.has(next)) continue;
    seen.add(next);
    if (next.kind === "record") waiting.push(...next.fields.map((field) => field.type));
    else if (next.kind !== "null" && !(next.kind === "fixed" && next.size === 0)) return false;
  }
  return true;
}
