// Matches any pattern on any text in a time that grows with the product of their lengths: all ways through the pattern are followed at the same time, character
// by character. Before that, one pass through the text for each look-ahead and look-behind finds the positions where it holds.
import { jsonSchemaLimits as limits } from "./limits.ts";
import { type CharacterSet, type PatternNode, PatternProblem, parsePattern } from "./pattern-syntax.ts";

type Step =
  | { readonly kind: "set"; readonly set: CharacterSet; readonly next: number }
  | { readonly kind: "fork"; readonly next: readonly number[] }
  | { readonly kind: "edge"; readonly edge: "start" | "end" | "word" | "not word"; readonly next: number }
  | { readonly kind: "look"; readonly look: number; readonly isNegated: boolean; readonly next: number }
  | { readonly kind: "match" };

interface Program {
  readonly steps: readonly Step[];
  readonly start: number;
  readonly isBackward: boolean;
}

/** Thrown if a pattern takes too many steps on a text. */
export class PatternWorkProblem extends Error {
  override readonly name = "PatternWorkProblem";
}

export class Pattern {
  readonly #simple: RegExp | null;
  /** The programs to which the pattern was compiled. The last one matches the pattern itself; those before it are for the look-arounds that it uses. */
  readonly #programs: readonly Program[];

  /** Throws a `PatternProblem` if `source` is not a valid or supported pattern. */
  constructor(source: string) {
    const node = parsePattern(source);
    this.#simple = isSimple(node) ? nativeOf(source) : null;
    this.#programs = this.#simple === null ? new Compiler().programs(node) : [];
  }

  /** Whether the pattern matches anywhere in the text. Throws a `PatternWorkProblem` if finding out takes too many steps. */
  test(text: string): boolean {
    if (this.#simple !== null) return this.#simple.test(text);
    const points = Array.from(text, (character) => character.codePointAt(0)!);
    const work = this.#programs.length * points.length;
    if (work > limits.patternWorkMax)
      throw new PatternWorkProblem(`a pattern takes too long on a string of ${points.length} characters`);
    const looks: Uint8Array[] = [];
    for (const [index, program] of this.#programs.entries()) {
      const isMain = index === this.#programs.length - 1;
      const matches = new Walk(program, points, looks).run(isMain);
      if (isMain) return matches.includes(1);
      looks.push(matches);
    }
    return false;
  }
}

function nativeOf(source: string): RegExp | null {
  try {
    return new RegExp(source, "u");
  } catch {
    // JavaScript refuses some patterns with the flag u that this project's parser accepts, such as `\@`. Null means that the code in this file has to match the
    // pattern itself.
    return null;
  }
}

/**
 * Whether JavaScript's own matching is fast for this pattern too, so that it can be used instead of the code in this file. It is fast if it never has to choose
 * between two ways. It is also fast if the only choice is how often one part is repeated, and the pattern begins with `^`.
 */
function isSimple(node: PatternNode): boolean {
  const nodes = node.kind === "sequence" ? node.nodes : [node];
  let choices = 0;
  for (const part of nodes) {
    const single = part.kind === "repeat" ? part.node : part;
    if (single.kind !== "set" && single.kind !== "edge") return false;
    if (part.kind === "repeat" && part.min !== part.max) choices++;
  }
  const isAnchored = nodes[0]?.kind === "edge" && nodes[0].edge === "start";
  return choices === 0 || (choices === 1 && isAnchored);
}

class Compiler {
  readonly #programs: Program[] = [];
  #size = 0;

  programs(node: PatternNode): readonly Program[] {
    this.#add(node, false);
    return this.#programs;
  }

  /** Compiles a part of the pattern to a program, which reads the text forwards or backwards. Returns the program's index in `#programs`. */
  #add(node: PatternNode, isBackward: boolean): number {
    const steps: Step[] = [{ kind: "match" }];
    const start = this.#compile(node, 0, steps, isBackward);
    return this.#programs.push({ steps, start, isBackward }) - 1;
  }

  /** Adds the steps that match `node` and then continue with the step `next`. Returns the index of the first step. */
  #compile(node: PatternNode, next: number, steps: Step[], isBackward: boolean): number {
    if (++this.#size > limits.patternSizeMax)
      throw new PatternProblem(`it takes more than ${limits.patternSizeMax} steps, with its repetitions written out`);
    switch (node.kind) {
      case "set":
        return steps.push({ kind: "set", set: node.set, next }) - 1;
      case "edge":
        return steps.push({ kind: "edge", edge: node.edge, next }) - 1;
      case "choice": {
        const branches = node.nodes.map((branch) => this.#compile(branch, next, steps, isBackward));
        return steps.push({ kind: "fork", next: branches }) - 1;
      }
      case "sequence":
        return (isBackward ? node.nodes : node.nodes.toReversed()).reduce(
          (after, part) => this.#compile(part, after, steps, isBackward),
          next,
        );
      case "look": {
        // A look-ahead is computed by a pass from the end of the text to its start, a look-behind by a pass in the other direction.
        const look = this.#add(node.node, !node.isBehind);
        return steps.push({ kind: "look", look, isNegated: node.isNegated, next }) - 1;
      }
      case "repeat":
        return this.#repeat(node, next, steps, isBackward);
    }
  }

  #repeat(
    { max, min, node }: PatternNode & { readonly kind: "repeat" },
    next: number,
    steps: Step[],
    isBackward: boolean,
  ): number {
    let start = next;
    if (max === Number.POSITIVE_INFINITY) {
      const branches = [next];
      start = steps.push({ kind: "fork", next: branches }) - 1;
      branches.push(this.#compile(node, start, steps, isBackward));
    } else
      for (let count = min; count < max; count++)
        start = steps.push({ kind: "fork", next: [next, this.#compile(node, start, steps, isBackward)] }) - 1;
    for (let count = 0; count < min; count++) start = this.#compile(node, start, steps, isBackward);
    return start;
  }
}

const isWord = (point: number | undefined): boolean =>
  point !== undefined && point < 128 && /\w/.test(String.fromCharCode(point));

/** Runs a program once through a text. A program is a compiled pattern, or a compiled look-around of a pattern. */
class Walk {
  readonly #program: Program;
  readonly #points: readonly number[];
  readonly #looks: readonly Uint8Array[];
  /** For each step of the compiled pattern: the position in the text at which it was last reached. */
  readonly #reachedAt: Int32Array;
  readonly #matches: Uint8Array;
  /**
   * `#waiting`: the steps of the compiled pattern that were reached and need the next character. `#pending`: the steps that were reached at this position of
   * the text, but whose next steps were not looked at yet.
   */
  #waiting: Int32Array;
  #waitingCount = 0;
  #next: Int32Array;
  readonly #pending: number[] = [];
  #work = 0;

  constructor(program: Program, points: readonly number[], looks: readonly Uint8Array[]) {
    this.#program = program;
    this.#points = points;
    this.#looks = looks;
    this.#reachedAt = new Int32Array(program.steps.length).fill(-1);
    this.#waiting = new Int32Array(program.steps.length);
    this.#next = new Int32Array(program.steps.length);
    this.#matches = new Uint8Array(points.length + 1);
  }

  /**
   * Returns an array with an entry for each position in the text: 1 if a match ends there, otherwise 0. A match may begin anywhere. `isFirstEnough`: stop at
   * the first match.
   */
  run(isFirstEnough: boolean): Uint8Array {
    const { isBackward, start, steps } = this.#program;
    const { length } = this.#points;
    for (let count = 0; count <= length; count++) {
      const position = isBackward ? length - count : count;
      this.#reach(start, position);
      if (isFirstEnough && this.#matches[position] === 1) break;
      if (count === length) break;
      const point = this.#points[isBackward ? position - 1 : position]!;
      const waiting = this.#waiting;
      const waitingCount = this.#waitingCount;
      this.#waiting = this.#next;
      this.#next = waiting;
      this.#waitingCount = 0;
      for (let at = 0; at < waitingCount; at++) {
        const step = steps[waiting[at]!]!;
        if (step.kind === "set" && step.set.has(point))
          this.#reach(step.next, isBackward ? position - 1 : position + 1);
      }
    }
    return this.#matches;
  }

  /**
   * Adds to `#waiting` the steps that need the next character and that can be reached from the step `first` without reading one. If the end of the pattern can
   * be reached in this way, notes a match at `position`.
   */
  #reach(first: number, position: number): void {
    const pending = this.#pending;
    pending.push(first);
    for (let index = pending.pop(); index !== undefined; index = pending.pop()) {
      if (this.#reachedAt[index] === position) continue;
      this.#reachedAt[index] = position;
      const step = this.#program.steps[index]!;
      if (++this.#work > limits.patternWorkMax)
        throw new PatternWorkProblem(`a pattern takes too long on a string of ${this.#points.length} characters`);
      if (step.kind === "set") this.#waiting[this.#waitingCount++] = index;
      else if (step.kind === "match") this.#matches[position] = 1;
      else if (step.kind === "fork") for (const next of step.next) pending.push(next);
      else if (this.#holds(step, position)) pending.push(step.next);
    }
  }

  #holds(step: Step & { readonly kind: "edge" | "look" }, position: number): boolean {
    if (step.kind === "look") return (this.#looks[step.look]![position] === 1) !== step.isNegated;
    if (step.edge === "start") return position === 0;
    if (step.edge === "end") return position === this.#points.length;
    const isEdge = isWord(this.#points[position - 1]) !== isWord(this.#points[position]);
    return isEdge === (step.edge === "word");
  }
}
