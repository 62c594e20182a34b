// The table of parts and disasters: each cell is right, aloud for a stated reason, or wrong. Below it are the times.
import type { World } from "../world.ts";

export class Outcomes {
  readonly #disasters: readonly string[];
  /** By the part, and then by the disaster: what its steps have come to. */
  readonly #rows = new Map<string, Set<string>[]>();
  readonly #reasons: string[] = [];
  readonly #seconds = new Map<string, number[]>();

  constructor(disasters: readonly string[]) {
    this.#disasters = disasters;
  }

  /** The row `cluster` has what belongs to no part, such as commands, permissions, notices and the doctor. */
  note(
    event: string,
    parts: readonly { readonly name: string }[],
    { aloud, faults, recoveries }: Pick<World, "aloud" | "faults" | "recoveries">,
  ): void {
    const column = this.#disasters.indexOf(event);
    if (column < 0) return;
    const names = parts.map(({ name }) => name);
    const wrong = [...faults.keys()].map((name) => (names.includes(name) ? name : "cluster"));
    for (const name of ["cluster", ...names]) {
      const row = this.#rows.get(name) ?? this.#disasters.map(() => new Set<string>());
      this.#rows.set(name, row);
      if (wrong.includes(name)) row[column]!.add("WRONG");
      // A step that was broken off has not judged its parts.
      else if (!faults.has("machine")) row[column]!.add(this.#outcomeOf(aloud.get(name)));
    }
    for (const [what, seconds] of recoveries) this.#seconds.set(what, [...(this.#seconds.get(what) ?? []), seconds]);
  }

  #outcomeOf(reason: string | undefined): string {
    if (reason === undefined) return "right";
    if (!this.#reasons.includes(reason)) this.#reasons.push(reason);
    return `aloud ${this.#reasons.indexOf(reason) + 1}`;
  }

  lines(): string[] {
    if (this.#rows.size === 0) return [];
    const rows = [["", ...this.#disasters], ...[...this.#rows].map(([name, cells]) => [name, ...cells.map(worstOf)])];
    const padded = (cell: string, column: number): string =>
      cell.padEnd(Math.max(...rows.map((row) => row[column]!.length)));
    return [
      "",
      ...rows.map((row) => row.map(padded).join("  ").trimEnd()),
      ...this.#reasons.map((reason, index) => `aloud ${index + 1}: ${reason}`),
      ...[...this.#seconds].map(([what, all]) => `${what}: ${all.map((seconds) => seconds.toFixed(1)).join(", ")} s`),
    ];
  }
}

function worstOf(outcomes: ReadonlySet<string>): string {
  if (outcomes.size === 0) return ".";
  if (outcomes.has("WRONG")) return "WRONG";
  return [...outcomes].filter((outcome) => outcome !== "right").join(", ") || "right";
}
