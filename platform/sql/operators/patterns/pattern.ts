// Turns the PATTERN of MATCH_RECOGNIZE into steps. Each step takes one row for a variable, and knows which steps may follow.

export type Pattern =
  | { readonly kind: "variable"; readonly variable: number }
  | { readonly kind: "sequence" | "choice"; readonly parts: readonly Pattern[] }
  | {
      readonly kind: "repeat";
      readonly part: Pattern;
      readonly min: number;
      /** The most repetitions. Null: any number. */
      readonly max: number | null;
      readonly isReluctant: boolean;
    };

export interface NextStep {
  readonly step: number;
  /**
   * The steps that may come next are tried in the order of their list. If this is true and a row fits this step, the steps after it in the list are not tried.
   * As in Flink, a greedy repetition of a single variable takes every row that it can take.
   */
  readonly isGreedy: boolean;
  /**
   * If true, this step never takes a row. If the next row fits the step's variable, the match cannot continue with this row. For example, after a greedy
   * `A{1,2}` has taken two rows, the next row must not fit A. Flink has the same rule.
   */
  readonly isRefused?: true;
}

export interface PatternSteps {
  /** For each step of the pattern, the pattern variable to which it assigns a row, as a number. For `A B+`, the first step is for A and the second for B. */
  readonly variables: readonly number[];
  readonly first: readonly NextStep[];
  readonly next: readonly (readonly NextStep[])[];
  /** For each step, whether the match can be complete after it. */
  readonly isLast: readonly boolean[];
}

/** The most steps that a pattern may have. `B{1000}` has 1,000 steps. */
const patternStepCountMax = 10_000;

/** A part of the pattern: the steps that it can begin with, in the order in which they are tried, and those that it can end with. */
interface Part {
  readonly first: readonly NextStep[];
  readonly last: readonly number[];
  /** Whether the pattern also matches without this part. */
  readonly isOptional: boolean;
}

const nothing: Part = { first: [], last: [], isOptional: true };

export function patternSteps(pattern: Pattern): PatternSteps {
  const builder = new StepBuilder();
  const { first, last } = builder.build(pattern);
  const { next, variables } = builder;
  return { variables, first, next, isLast: variables.map((_, step) => last.includes(step)) };
}

/**
 * Whether an attempt to match the pattern can take any number of rows without being complete, as in `A B+ C`. `isAtEnd`: whether the match is complete after
 * this part. A repetition at the end, as in `A B+?`, does not count, because the match is sent as soon as it is complete.
 */
export function canGrowWithoutEnd(pattern: Pattern, isAtEnd = true): boolean {
  switch (pattern.kind) {
    case "variable":
      return false;
    case "choice":
      return pattern.parts.some((part) => canGrowWithoutEnd(part, isAtEnd));
    case "sequence": {
      const lastNeeded = pattern.parts.findLastIndex((part) => !canBeEmpty(part));
      return pattern.parts.some((part, at) => canGrowWithoutEnd(part, isAtEnd && at >= lastNeeded));
    }
    case "repeat":
      return (pattern.max === null && !isAtEnd) || canGrowWithoutEnd(pattern.part, isAtEnd && pattern.min <= 1);
  }
}

function canBeEmpty(pattern: Pattern): boolean {
  if (pattern.kind === "variable") return false;
  if (pattern.kind === "repeat") return pattern.min === 0 || canBeEmpty(pattern.part);
  return pattern.kind === "choice" ? pattern.parts.some(canBeEmpty) : pattern.parts.every(canBeEmpty);
}

class StepBuilder {
  readonly variables: number[] = [];
  readonly next: NextStep[][] = [];

  build(pattern: Pattern): Part {
    switch (pattern.kind) {
      case "variable":
        return this.#addStep(pattern.variable);
      case "sequence":
        return pattern.parts.reduce<Part>((whole, part) => this.#join(whole, this.build(part)), nothing);
      case "choice": {
        const parts = pattern.parts.map((part) => this.build(part));
        return {
          first: parts.flatMap(({ first }) => first),
          last: parts.flatMap(({ last }) => last),
          isOptional: parts.some(({ isOptional }) => isOptional),
        };
      }
      case "repeat":
        return this.#repeat(pattern);
    }
  }

  #addStep(variable: number): Part {
    if (this.variables.length === patternStepCountMax)
      throw new RangeError(
        `the pattern has more than ${patternStepCountMax} steps: use smaller numbers in its quantifiers, or + and *`,
      );
    const step = this.variables.push(variable) - 1;
    this.next.push([]);
    return { first: [{ step, isGreedy: false }], last: [step], isOptional: false };
  }

  #join(one: Part, other: Part): Part {
    for (const step of one.last) this.next[step]!.push(...other.first);
    return {
      first: one.isOptional ? [...one.first, ...other.first] : one.first,
      last: other.isOptional ? [...other.last, ...one.last] : other.last,
      isOptional: one.isOptional && other.isOptional,
    };
  }

  /** A quantifier becomes a sequence of parts: A{2,4} is A A (A (A)?)?, and A{2,} is A A A*. */
  #repeat({ isReluctant, max, min, part }: Extract<Pattern, { kind: "repeat" }>): Part {
    // `A?` is never greedy, as in Flink: if a row fits A, the same row is also tried as the part after A.
    const isGreedy = part.kind === "variable" && !isReluctant && !(min === 0 && max === 1);
    const markGreedy = (first: readonly NextStep[]): NextStep[] => first.map(({ step }) => ({ step, isGreedy }));
    let tail = nothing;
    if (max === null) {
      const loop = this.build(part);
      for (const step of loop.last) this.next[step]!.push(...markGreedy(loop.first));
      tail = { first: markGreedy(loop.first), last: loop.last, isOptional: true };
    } else
      for (let count = max; count > min; count--) {
        const repetition = this.build(part);
        if (isGreedy && count === max)
          tail = { first: [{ ...repetition.first[0]!, isGreedy, isRefused: true }], last: [], isOptional: true };
        const { first, last } = this.#join(repetition, tail);
        tail = { first: markGreedy(first), last, isOptional: true };
      }
    let head = nothing;
    for (let count = 0; count < min; count++) head = this.#join(head, this.build(part));
    return this.#join(head, tail);
  }
}
