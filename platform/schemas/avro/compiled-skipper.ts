// Generates the source code that skips the values of fields that the reader's schema does not have.
import type { SourceBuilder } from "./compiled-source.ts";
import { valueSizes } from "./outline.ts";
import type { Step } from "./plan.ts";

export class SkipperSource {
  readonly #builder: SourceBuilder;
  /**
   * For each `Step`: the key under which `SourceBuilder` stores the function that skips such a value. The `Step` itself is already the key of the function that
   * reads the value.
   */
  readonly #skipped = new Map<Step, object>();

  constructor(builder: SourceBuilder) {
    this.#builder = builder;
  }

  /** Returns the source code of an expression that skips a value. In this code, `t` reads the message, and `bad()` throws the error for an invalid message. */
  value(step: Step): string {
    switch (step.op) {
      case "null":
        return "0";
      case "bytes":
      case "string":
        return "t.skip(t.length())";
      case "fixed":
        return `t.skip(${step.size})`;
      case "intAsFloat":
        return "t.int()";
      case "longAsFloat":
      case "longAsDouble":
        return "t.long()";
      case "enum":
        return `(${this.#builder.constant(step.symbols)}[t.int()] ?? bad())`;
      case "convert":
      case "logical":
      case "tag":
        return this.value(step.value);
      case "error":
        return "bad()";
      case "array":
      case "map":
      case "union":
      case "record":
        return `${this.#builder.function(this.#subjectOf(step), "t", () => this.#body(step))}(t)`;
      default:
        return valueSizes[step.op] === undefined ? `t.${step.op}()` : `t.skip(${valueSizes[step.op]})`;
    }
  }

  #subjectOf(step: Step): object {
    const subject = this.#skipped.get(step) ?? {};
    this.#skipped.set(step, subject);
    return subject;
  }

  #body(step: Extract<Step, { op: "array" | "map" | "union" | "record" }>): string {
    if (step.op === "record")
      return `t.enter(${step.reads.length}); ${step.reads.map(({ value }) => `${this.value(value)};`).join(" ")} t.depth--;`;
    if (step.op === "union") {
      const cases = step.branches.map((branch, index) => `case ${index}: ${this.value(branch)}; return;`);
      return `switch (t.int()) { ${cases.join(" ")} default: bad(); }`;
    }
    if (step.op === "array") return blocks(step.takeNoBytes, `${this.value(step.items)};`);
    return blocks(false, `t.skip(t.length()); ${this.value(step.values)};`);
  }
}

/**
 * Returns the source code of a loop that runs `read` for each element of a list or map. Avro stores the elements in blocks. Each block begins with the number
 * of elements in it.
 */
export const blocks = (takeNoBytes: boolean, read: string): string =>
  `for (let n = t.block(${takeNoBytes}); n > 0; n = t.block(${takeNoBytes})) for (; n > 0; n--) { ${read} }`;
