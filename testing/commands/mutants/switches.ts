// What instrumented code calls as the global `__mutants`: it turns one mutant on, and records which ones a test reaches.

const operations: Readonly<Record<string, (left: number, right: number) => number | boolean>> = {
  "<": (left, right) => left < right,
  "<=": (left, right) => left <= right,
  ">": (left, right) => left > right,
  ">=": (left, right) => left >= right,
  "+": (left, right) => left + right,
  "-": (left, right) => left - right,
  "*": (left, right) => left * right,
  "/": (left, right) => left / right,
};
const callsPerCheck = 4096;

export class Switches {
  /** The id of the mutant that is on. */
  active: number | null = null;
  /** Collects the mutants whose code runs, unless it is null. */
  reached: Set<number> | null = null;
  /** Is called now and then while a mutant is on, and throws to end an endless loop. */
  checkProgress: () => void = () => {};
  #callCount = 0;

  isOn(id: number): boolean {
    this.reached?.add(id);
    this.#callCount++;
    if (this.active !== null && this.#callCount % callsPerCheck === 0) this.checkProgress();
    return id === this.active;
  }

  negate(id: number, value: boolean): boolean {
    return this.isOn(id) ? !value : value;
  }

  swap(id: number, first: unknown, second: unknown): unknown[] {
    return this.isOn(id) ? [second, first] : [first, second];
  }

  compute(id: number, operator: string, other: string, left: number, right: number): number | boolean {
    return operations[this.isOn(id) ? other : operator]!(left, right);
  }
}
