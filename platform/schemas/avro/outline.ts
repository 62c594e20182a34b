// Makes the outline of an Avro schema: numbers that describe what encoded values look like. By them, a value can be checked without being decoded.
import { avroSteps, avroValue, numbersMax } from "../outline/codes.ts";
import type { Outline } from "../outline/index.ts";
import type { Step } from "./plan.ts";

/** The number of encoded bytes for each type whose values all have the same size. */
export const valueSizes: Readonly<Partial<Record<Step["op"], number>>> = { boolean: 1, float: 4, double: 8 };

/**
 * Returns the schema's outline: numbers that describe what the encoded values look like. With it, a value can be checked without being decoded. Returns null if
 * the plan converts values, or if the schema is very large. Also returns null if the elements of an array take no bytes, because the size of a message does not
 * limit the number of such elements.
 */
export function avroOutline(plan: Step): Outline | null {
  const steps = new OutlineSteps();
  return steps.add(plan) ? Int32Array.from(steps.numbers) : null;
}

class OutlineSteps {
  readonly numbers: number[] = [avroValue];
  /** For each value of the schema that is already described: the index in `numbers` at which its description begins. */
  readonly #positions = new Map<Step, number>();
  /**
   * `numbers` has a description of each value of the schema, and refers to it by the index at which it begins. Where that index is not known yet, `numbers` has
   * a 0, and this list has an entry: `at` is the position of the 0, and `value` is the value whose index replaces it later.
   */
  readonly #missing: { readonly at: number; readonly value: Step }[] = [];

  /**
   * Adds the description of a value and of everything in it to `numbers`. Returns false if that is not possible, for example because the schema is too large.
   */
  add(root: Step): boolean {
    if (!this.#addSteps(root)) return false;
    for (const { at, value } of this.#missing) {
      if (!this.#positions.has(value) && (this.numbers.length > numbersMax || !this.#addSteps(value))) return false;
      this.numbers[at] = this.#positions.get(value)!;
    }
    return true;
  }

  #addSteps(value: Step): boolean {
    this.#positions.set(value, this.numbers.length);
    const values = value.op === "record" ? value.reads.map((read) => read.value) : [value];
    const areKnown = values.every((one) => this.#addValue(one));
    this.numbers.push(avroSteps.end);
    return areKnown;
  }

  #addValue(value: Step): boolean {
    const { numbers } = this;
    switch (value.op) {
      case "null":
        return true;
      case "int":
      case "long":
        numbers.push(avroSteps[value.op]);
        return true;
      case "bytes":
      case "string":
        numbers.push(avroSteps.text);
        return true;
      case "fixed":
        // A check counts no steps for fields, and relies on each of them to use up bytes.
        if (value.size > 0) numbers.push(avroSteps.fixed, value.size);
        return true;
      case "boolean":
      case "float":
      case "double":
        numbers.push(avroSteps.fixed, valueSizes[value.op]!);
        return true;
      case "enum":
        numbers.push(avroSteps.enum, value.symbols.length);
        return !value.symbols.includes(null);
      case "logical":
      case "tag":
        return this.#addValue(value.value);
      case "record":
        numbers.push(avroSteps.record);
        return this.#addPosition(value);
      case "array":
        numbers.push(avroSteps.array);
        return this.#addPosition(value.items) && !value.takeNoBytes;
      case "map":
        numbers.push(avroSteps.map);
        return this.#addPosition(value.values);
      case "union":
        numbers.push(avroSteps.union, value.branches.length);
        return value.branches.every((branch) => this.#addBranch(branch));
      default:
        return false;
    }
  }

  /** Adds a 0 to `numbers`. `add` later replaces it with the index at which the value's description begins. */
  #addPosition(value: Step): true {
    this.#missing.push({ at: this.numbers.length, value });
    this.numbers.push(0);
    return true;
  }

  /**
   * Adds the index of a union branch's description to `numbers`, as `addPosition` does for other values. For the branch null this number is always 0, because
   * null needs no description.
   */
  #addBranch(branch: Step): true {
    const inner = branch.op === "tag" ? branch.value : branch;
    if (inner.op !== "null") return this.#addPosition(inner);
    this.numbers.push(0);
    return true;
  }
}
