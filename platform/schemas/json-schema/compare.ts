// Compares two schemas place by place, as registries do: each difference has a type that registries know, and the schemas are compatible if all their
// differences are allowed. Conditions (`if`), `propertyNames`, `contains` and formats are not compared.
//
// A pair of places is compared once. In recursive schemas, a comparison may come back to a pair that is still being compared. It then assumes that this pair is
// compatible, and is corrected if that turns out to be wrong.
import type { Json } from "@blumfeld/core/json";
import { type CompatibilityOptions, type Incompatibility, SchemaError } from "../schema.ts";
import type { Steps } from "../steps.ts";
import { compareArrays } from "./compare-arrays.ts";
import { compareObjects } from "./compare-objects.ts";
import { compareEnums, compareNumbers, compareStrings } from "./compare-values.ts";
import { type DifferenceType, explain, isAllowed, type Policy } from "./differences.ts";
import { Identities } from "./identities.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import { maximumMatching } from "./matching.ts";
import { Patterns } from "./patterns.ts";
import type { Resource, Resources } from "./resources.ts";
import { type Shape, Shapes } from "./shapes.ts";

export interface Difference {
  readonly type: DifferenceType;
  /** The path that leads from the compared place to the difference. */
  readonly steps: string;
}

/** The result of comparing a place in the old schema with a place in the new one. */
export class Report {
  readonly differences: Difference[] = [];
  isCompatible = true;
  /**
   * In a recursive schema, comparing two places may lead back to the same two places. The inner comparison then assumes that they are compatible, so its result
   * is final only when the outer comparison has ended. `assumed` is the depth of that outer comparison, or of the outermost one if there are several. Infinity:
   * the result is final.
   */
  assumed = Number.POSITIVE_INFINITY;
  readonly #policy: Policy;

  constructor(policy: Policy) {
    this.#policy = policy;
  }

  add(type: DifferenceType, ...steps: readonly string[]): void {
    this.#push({ type, steps: steps.map((step) => `/${step}`).join("") });
    if (!isAllowed(type, this.#policy)) this.isCompatible = false;
  }

  merge(report: Report, ...steps: readonly string[]): void {
    const prefix = steps.map((step) => `/${step}`).join("");
    for (const difference of report.differences)
      this.#push({ type: difference.type, steps: prefix + difference.steps });
    if (!report.isCompatible) this.isCompatible = false;
    this.assumed = Math.min(this.assumed, report.assumed);
  }

  #push(difference: Difference): void {
    if (this.differences.length < limits.differenceCountMax) this.differences.push(difference);
  }
}

/** All differences, including the allowed ones. Throws a `SchemaError` if the schemas are too large to compare. */
export function* differencesOf(writer: Resources, reader: Resources, policy: Policy): Steps<readonly Difference[]> {
  const identities = new Identities();
  const comparison = new Comparison(new Shapes(writer, identities), new Shapes(reader, identities), policy);
  return (yield* comparison.compare(comparison.old.root(), comparison.new.root())).differences;
}

export function* incompatibilitiesOf(
  writer: Resources,
  reader: Resources,
  { changed = "reader", policy = "STRICT" }: CompatibilityOptions,
): Steps<readonly Incompatibility[]> {
  return (yield* differencesOf(writer, reader, policy))
    .filter(({ type }) => !isAllowed(type, policy))
    .map(({ steps, type }) => {
      const path = `#${steps || "/"}`;
      const { description, remedy } = explain(type, path, changed);
      return { errorType: type, path, description, remedy };
    });
}

const annotations = [
  ["$id", "ID_CHANGED"],
  ["id", "ID_CHANGED"],
  ["title", "TITLE_CHANGED"],
  ["description", "DESCRIPTION_CHANGED"],
  ["default", "DEFAULT_CHANGED"],
] as const;

interface Open {
  readonly depth: number;
  /**
   * The results for other pairs of schemas that were computed while this pair was still being compared, and that depend on it. For them, this pair was assumed
   * to be compatible. If it is not, these results are wrong.
   */
  readonly dependents: (readonly [pair: number, report: Report])[];
}

export class Comparison {
  readonly old: Shapes;
  readonly new: Shapes;
  readonly patterns = new Patterns();
  readonly #policy: Policy;
  readonly #numbers = new Map<object, number>();
  readonly #annotated = new Set<number>();
  readonly #finished = new Map<number, Report>();
  readonly #open = new Map<number, Open>();
  #steps = 0;
  #pauseAt: number = limits.comparedStepsAtOnce;
  #reversed: Comparison | undefined;

  constructor(old: Shapes, updated: Shapes, policy: Policy) {
    this.old = old;
    this.new = updated;
    this.#policy = policy;
  }

  report(): Report {
    return new Report(this.#policy);
  }

  /**
   * Compares a schema inside the old schema, such as that of an array's items, with the one that applies to the same values in the new schema. Either may be
   * absent.
   */
  *compareSchemas(
    old: Json | undefined,
    fromOld: Resource,
    updated: Json | undefined,
    fromNew: Resource,
  ): Steps<Report | undefined> {
    if (old === undefined && updated === undefined) return undefined;
    if (old !== undefined && updated !== undefined)
      return yield* this.compare(this.old.of(old, fromOld), this.new.of(updated, fromNew));
    const report = this.report();
    if (updated === undefined) report.add("SCHEMA_REMOVED");
    else if (this.new.of(updated, fromNew).kind !== "anything") report.add("SCHEMA_ADDED");
    return report;
  }

  *compare(old: Shape, updated: Shape): Steps<Report> {
    const pair = this.#pairOf(old, updated);
    const finished = this.#finished.get(pair);
    if (finished !== undefined) return finished;
    const again = this.#open.get(pair);
    if (again !== undefined) {
      const report = this.report();
      report.assumed = again.depth;
      return report;
    }
    if (this.#spend(10)) yield;
    const open: Open = { depth: this.#open.size, dependents: [] };
    if (open.depth >= limits.comparedDepthMax)
      throw new SchemaError(`comparing the schemas leads deeper than ${limits.comparedDepthMax} levels`);
    this.#open.set(pair, open);
    const report = this.report();
    if (old.kind !== updated.kind) yield* this.#compareKinds(report, old, updated);
    else yield* this.#compareContents(report, old, updated);
    this.#open.delete(pair);
    this.#finish(pair, report, open);
    return report;
  }

  #finish(pair: number, report: Report, { depth, dependents }: Open): void {
    this.#finished.set(pair, report);
    if (report.isCompatible && report.assumed < depth) {
      const outer = [...this.#open.values()][report.assumed]!;
      for (const [, dependent] of dependents) dependent.assumed = report.assumed;
      outer.dependents.push([pair, report], ...dependents);
      return;
    }
    // The result for this pair of schemas is final now. The `dependents` are results for other pairs, which are right only if this pair is compatible. If it is
    // compatible, these results become final too. Otherwise they are forgotten, and computed again when they are needed.
    report.assumed = Number.POSITIVE_INFINITY;
    for (const [dependent, found] of dependents)
      if (report.isCompatible) found.assumed = Number.POSITIVE_INFINITY;
      else this.#finished.delete(dependent);
  }

  /**
   * Compares two schemas of different kinds, such as a type and a list of values. They are compatible if the new schema allows anything. They are also
   * compatible if the new schema is a sum (oneOf, anyOf) and one of its parts is compatible with the old schema, or if the old schema is a product (allOf) and
   * one of its parts is compatible with the new schema.
   */
  *#compareKinds(report: Report, old: Shape, updated: Shape): Steps<void> {
    if (old.kind === "nothing" || updated.kind === "anything") return;
    if (updated.kind === "combined") {
      const parts = updated.parts!;
      if (parts.length === 1 || updated.criterion !== "allOf")
        for (const part of parts) {
          if (!this.#takes(report, yield* this.compare(old, part))) continue;
          if (parts.length > 1) report.add("SUM_TYPE_EXTENDED");
          return;
        }
    }
    if (old.kind === "combined") {
      const parts = old.parts!;
      if (parts.length === 1 || old.criterion === "allOf")
        for (const part of parts) {
          if (!this.#takes(report, yield* this.compare(part, updated))) continue;
          if (parts.length > 1) report.add("PRODUCT_TYPE_NARROWED");
          return;
        }
    }
    // Kafka Connect's settings decide which JSON type it uses for bytes and decimals. So the type may change if both schemas say that the value is `bytes` in
    // Kafka Connect.
    if (old.schema.get("connect.type") === "bytes" && updated.schema.get("connect.type") === "bytes") return;
    report.add("TYPE_CHANGED");
  }

  #takes(report: Report, found: Report): boolean {
    if (found.isCompatible) report.merge(found);
    return found.isCompatible;
  }

  *#compareContents(report: Report, old: Shape, updated: Shape): Steps<void> {
    this.#compareAnnotations(report, old, updated);
    switch (old.kind) {
      case "string":
        return compareStrings(report, old.schema, updated.schema);
      case "number":
        return compareNumbers(report, old, updated);
      case "enum":
      case "const":
        return compareEnums(report, old.schema, updated.schema, this.old.identities);
      case "array":
        return yield* compareArrays(this, report, old, updated);
      case "object":
        return yield* compareObjects(this, report, old, updated);
      case "not":
        return yield* this.#compareNot(report, old, updated);
      case "combined":
        return yield* this.#compareCombined(report, old, updated);
    }
  }

  #compareAnnotations(report: Report, old: Shape, updated: Shape): void {
    const { identities } = this.old;
    const changed = annotations.filter(([keyword]) => {
      const before = old.schema.get(keyword);
      const after = updated.schema.get(keyword);
      return before !== after && identities.of(before) !== identities.of(after);
    });
    if (changed.length === 0) return;
    // A schema may have keywords of several kinds, such as those for strings and those for arrays. It is then compared once for each kind. But changed
    // annotations, such as a new description, must be reported only once.
    const places = this.#pairOf(old.schema, updated.schema);
    if (this.#annotated.has(places)) return;
    this.#annotated.add(places);
    for (const [, type] of changed) report.add(type);
  }

  /**
   * Values that match the schema in `not` are forbidden, and the new schema must not forbid more than the old one. So the schemas in `not` are compared in the
   * opposite direction: every value that matches the new one must match the old one too.
   */
  *#compareNot(report: Report, old: Shape, updated: Shape): Steps<void> {
    const oldShape = this.old.of(old.schema.get("not")!, old.resource);
    const newShape = this.new.of(updated.schema.get("not")!, updated.resource);
    const forward = yield* this.compare(oldShape, newShape);
    if (forward.isCompatible && forward.differences.length === 0) return;
    this.#reversed ??= new Comparison(this.new, this.old, this.#policy);
    this.#reversed.#reversed = this;
    const narrowed = yield* this.#reversed.compare(newShape, oldShape);
    if (!narrowed.isCompatible) report.add("NOT_TYPE_EXTENDED", "not");
    else if (!forward.isCompatible) report.add("NOT_TYPE_NARROWED", "not");
  }

  *#compareCombined(report: Report, old: Shape, updated: Shape): Steps<void> {
    const oldParts = old.parts!;
    const newParts = updated.parts!;
    if (old.criterion !== updated.criterion) {
      const takesMore =
        updated.criterion === "anyOf" ||
        (oldParts.length === 1 && (newParts.length === 1 || updated.criterion === "oneOf")) ||
        (newParts.length === 1 && old.criterion === "allOf");
      report.add(takesMore ? "COMBINED_TYPE_EXTENDED" : "COMBINED_TYPE_CHANGED");
      if (!takesMore) return;
    }
    if (oldParts.length < newParts.length)
      report.add(updated.criterion === "allOf" ? "PRODUCT_TYPE_EXTENDED" : "SUM_TYPE_EXTENDED");
    else if (oldParts.length > newParts.length)
      report.add(old.criterion === "allOf" ? "PRODUCT_TYPE_NARROWED" : "SUM_TYPE_NARROWED");
    const partners = yield* this.#pairParts(oldParts, newParts);
    let count = 0;
    for (const [index, partner] of partners.entries()) {
      if (partner < 0) continue;
      count++;
      report.merge(yield* this.compare(oldParts[index]!, newParts[partner]!), old.criterion!, String(index));
    }
    if (count < Math.min(oldParts.length, newParts.length)) report.add("COMBINED_TYPE_SUBSCHEMAS_CHANGED");
  }

  *#pairParts(oldParts: readonly Shape[], newParts: readonly Shape[]): Steps<readonly number[]> {
    const { identities } = this.old;
    const spend = (): boolean => this.#spend(1);
    const compare = (left: number, right: number): Steps<Report> => this.compare(oldParts[left]!, newParts[right]!);
    const sameText = new Map(newParts.map((part, index) => [identities.of(part.schema), index]));
    const likelyFirst = function* (first: number | undefined, second: number): Iterable<number> {
      if (first !== undefined) yield first;
      if (second < newParts.length) yield second;
      for (let index = 0; index < newParts.length; index++) yield index;
    };
    return yield* maximumMatching(
      ...([oldParts.length, newParts.length] as const),
      (left) => likelyFirst(sameText.get(identities.of(oldParts[left]!.schema)), left),
      function* (left, right) {
        if (spend()) yield;
        return (yield* compare(left, right)).isCompatible;
      },
    );
  }

  /** Counts steps. Returns true if it is time to let the caller do other work. Throws a SchemaError if the comparison takes too many steps. */
  #spend(steps: number): boolean {
    this.#steps += steps;
    if (this.#steps > limits.comparedStepsMax)
      throw new SchemaError(`comparing the schemas takes more than ${limits.comparedStepsMax} steps`);
    if (this.#steps < this.#pauseAt) return false;
    this.#pauseAt = this.#steps + limits.comparedStepsAtOnce;
    return true;
  }

  #pairOf(old: object, updated: object): number {
    return this.#numberOf(old) * 2 ** 26 + this.#numberOf(updated);
  }

  #numberOf(thing: object): number {
    let number = this.#numbers.get(thing);
    if (number === undefined) {
      number = this.#numbers.size;
      this.#numbers.set(thing, number);
    }
    return number;
  }
}
