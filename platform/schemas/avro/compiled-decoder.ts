// Generates the function that decodes messages by a plan (see plan.ts). It is faster than decode.ts, which interprets the plan for each message.
import { setMember } from "@blumfeld/core/json";
import { BadBytes, BytesIn } from "./bytes-in.ts";
import { blocks, SkipperSource } from "./compiled-skipper.ts";
import { key, SourceBuilder } from "./compiled-source.ts";
import { convertedOf, defaultOf, logicalOf, makeSparseFor } from "./decode.ts";
import { type DefaultValue, fieldCountOf, type RecordStep, type Step } from "./plan.ts";

export type Decoder = (source: BytesIn) => unknown;

/** Generates the function that decodes messages by this plan. Returns null if the schema is too large, or if the program forbids generated code. */
export function compileDecoder(step: Step): Decoder | null {
  return SourceBuilder.compile<Decoder>(library, (builder) => `(t) => ${new DecoderSource(builder).value(step)}`);
}

const badBytes = new BadBytes("the bytes are not a valid value of the schema");
const library = {
  bad: (): never => {
    throw badBytes;
  },
  dateOf: (value: number | bigint): Date => {
    const date = new Date(Number(value));
    if (Number.isNaN(date.getTime())) throw badBytes;
    return date;
  },
  convertedOf,
  defaultOf,
  logicalOf,
  makeSparseFor,
  setMember,
};

class DecoderSource {
  readonly #builder: SourceBuilder;
  readonly #skipper: SkipperSource;

  constructor(builder: SourceBuilder) {
    this.#builder = builder;
    this.#skipper = new SkipperSource(builder);
  }

  /** The source code of an expression that reads a value from `t`, the message's bytes. */
  value(step: Step): string {
    switch (step.op) {
      case "null":
        return "null";
      case "intAsFloat":
        return "Math.fround(t.int())";
      case "longAsFloat":
        return "Math.fround(Number(t.long()))";
      case "longAsDouble":
        return "Number(t.long())";
      case "bytes":
        return "t.raw(t.length())";
      case "fixed":
        return `t.raw(${step.size})`;
      case "enum":
        return `(${this.#builder.constant(step.symbols)}[t.int()] ?? bad())`;
      case "tag":
        return `({ ${key(step.name)}: ${this.value(step.value)} })`;
      case "logical":
        return step.logical.name === "timestamp-millis"
          ? `dateOf(${this.value(step.value)})`
          : `logicalOf(${this.#builder.constant(step)}, ${this.value(step.value)}, t)`;
      case "convert":
        return `convertedOf(${this.#builder.constant(step)}, ${this.value(step.value)})`;
      case "error":
        return "bad()";
      case "array":
      case "map":
      case "union":
      case "record":
        return `${this.#builder.function(step, "t", () => this.#body(step))}(t)`;
      default:
        return `t.${step.op}()`;
    }
  }

  #body(step: Extract<Step, { op: "array" | "map" | "union" | "record" }>): string {
    if (step.op === "record") return this.#record(step);
    if (step.op === "union") {
      const cases = step.branches.map((branch, index) => `case ${index}: return ${this.value(branch)};`);
      return `switch (t.int()) { ${cases.join(" ")} default: return bad(); }`;
    }
    if (step.op === "array")
      return `const a = []; ${blocks(step.takeNoBytes, `a.push(${this.value(step.items)});`)} return a;`;
    const read = `const name = t.string(), value = ${this.value(step.values)}; isSparse ||= makeSparseFor(name, o, t);`;
    const member = `${read} if (name === "__proto__") setMember(o, name, value); else o[name] = value;`;
    return `const o = {}; let isSparse = false; ${blocks(false, member)} return o;`;
  }

  #record(step: RecordStep): string {
    const { reads, fields } = step;
    const statements = reads.map(({ value, isSkipped }, index) =>
      isSkipped ? `${this.#skipper.value(value)};` : `const v${index} = ${this.value(value)};`,
    );
    const members = fields.map(
      ({ name, source }) => `${key(name)}: ${typeof source === "number" ? `v${source}` : this.#default(source)}`,
    );
    return `t.enter(${fieldCountOf(step)}); ${statements.join(" ")} t.depth--; return { ${members.join(", ")} };`;
  }

  /**
   * The source code of an expression for a default. An object is created again for each message, because a program may change it. Any other default is created
   * only once.
   */
  #default(source: DefaultValue): string {
    const value = constantOf(source);
    return value === undefined
      ? `defaultOf(${this.#builder.constant(source)}, t)`
      : value === null
        ? "null"
        : this.#builder.constant(value);
  }
}

/**
 * Returns the value of a field's default if all messages can share it. Undefined if it is an object, which a program may change, or if it does not fit its
 * logical type.
 */
function constantOf(source: DefaultValue): unknown {
  try {
    const value = defaultOf(source, new BytesIn(source.bytes));
    return typeof value === "object" && value !== null ? undefined : value;
  } catch (error) {
    if (error instanceof BadBytes) return undefined;
    throw error;
  }
}
