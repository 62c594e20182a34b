// Reads the options of a table's WITH clause. All problems are collected, so that one error names every wrong option
// with its value and what is allowed. Each option of Flink is read, refused with `refuse`, or declared with
// `withoutEffect`; tools/surface/sql-options.test.ts checks that.
import { javaRegExp, orPatternError, PatternError } from "@blumfeld/core/java";
import { durationMs } from "../duration.ts";
import { SqlError } from "../errors.ts";

/** If this option of a table is `true`, `*` leaves out its metadata columns. Topics without CREATE TABLE have it. */
export const hidesMetadataOption = "scan.hide-metadata-columns";

const sizes: Readonly<Record<string, number>> = { "": 1, b: 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 };

/** Reads a size as Flink writes it: `128 MB`, `64 kb`, `1024`. Returns bytes, or null if the text is no size. */
export function sizeBytes(text: string): number | null {
  const found = /^\s*(\d+)\s*(?:([kmgt])b?|b|bytes)?\s*$/i.exec(text);
  return found === null ? null : Number(found[1]) * sizes[(found[2] ?? "").toLowerCase()]!;
}

/** What a connector or format has made of a table's options. */
export interface OptionsReport {
  /** The table's options that were neither read nor declared. */
  readonly unknown: readonly string[];
  /** The options that were read or declared. */
  readonly known: readonly string[];
  /** The reason for each option that is declared to be without effect. */
  readonly withoutEffect: ReadonlyMap<string, string>;
}

export class OptionsError extends SqlError {
  readonly report: OptionsReport;

  constructor(message: string, report: OptionsReport) {
    super("validate", message);
    this.report = report;
  }
}

export class TableOptions {
  readonly kind: "connector" | "format";
  readonly #owner: string;
  /** What stands before each name in the WITH clause, such as `csv.`. */
  readonly #prefix: string;
  readonly #options: ReadonlyMap<string, string>;
  readonly #known = new Set<string>();
  readonly #refused = new Set<string>();
  readonly #withoutEffect = new Map<string, string>();
  readonly #problems: string[] = [];

  /** The options of a format are given without the format's name before them. */
  constructor(name: string, options: ReadonlyMap<string, string>, kind: "connector" | "format" = "connector") {
    this.kind = kind;
    this.#owner = `the ${kind} '${name}'`;
    this.#prefix = kind === "format" ? `${name}.` : "";
    this.#options = options;
    if (kind === "connector") this.#known.add("connector").add("property-version");
  }

  text(name: string): string | null {
    this.#known.add(name);
    return this.#options.get(name) ?? null;
  }

  required(name: string): string {
    const value = this.text(name);
    if (value === null) this.problem(`'${this.#prefix}${name}' is missing`);
    return value ?? "";
  }

  /** Reads an option that must be one of `words`, in upper or lower case. If the option is missing, returns `otherwise`. */
  choice<Word extends string>(name: string, words: readonly Word[], otherwise: Word): Word {
    const value = this.text(name);
    if (value === null) return otherwise;
    const found = words.find((word) => word.toLowerCase() === value.trim().toLowerCase());
    if (found === undefined) this.problem(`'${this.#prefix}${name}' = '${value}' is not one of ${words.join(", ")}`);
    return found ?? otherwise;
  }

  boolean(name: string, otherwise = false): boolean {
    return this.choice(name, ["true", "false"], `${otherwise}`) === "true";
  }

  number(name: string, otherwise: number | null, least: number, most = Number.MAX_SAFE_INTEGER): number | null {
    const value = this.text(name);
    if (value === null) return otherwise;
    const number = Number(value.trim());
    if (value.trim() !== "" && Number.isInteger(number) && number >= least && number <= most) return number;
    const upper = most === Number.MAX_SAFE_INTEGER ? "" : ` to ${most}`;
    this.problem(`'${this.#prefix}${name}' = '${value}' is not an integer from ${least}${upper}`);
    return otherwise;
  }

  /** Reads a regular expression in Java's syntax, which must match a whole string. */
  pattern(name: string): RegExp | null {
    const value = this.text(name);
    const pattern = value === null ? null : orPatternError(() => javaRegExp(value, { isWhole: true }));
    if (!(pattern instanceof PatternError)) return pattern;
    this.problem(`'${this.#prefix}${name}' cannot be used: ${pattern.message}`);
    return null;
  }

  duration(name: string, otherwiseMs: number): number {
    const value = this.text(name);
    if (value === null) return otherwiseMs;
    const found = durationMs(value);
    if (found === null)
      this.problem(`'${this.#prefix}${name}' = '${value}' is not a duration such as 500 ms, 10 s or 5 min`);
    return found ?? otherwiseMs;
  }

  size(name: string, otherwise: number): number {
    const value = this.text(name);
    if (value === null) return otherwise;
    const found = sizeBytes(value);
    if (found === null)
      this.problem(`'${this.#prefix}${name}' = '${value}' is not a size such as 1024, 64 kb or 128 MB`);
    return found ?? otherwise;
  }

  /** Reads an option that is a list with semicolons between its elements. */
  list(name: string): readonly string[] {
    const value = this.text(name);
    return value === null ? [] : value.split(";").filter((each) => each !== "");
  }

  /** All options whose names begin with `prefix`. The names are returned without it. */
  below(prefix: string): Map<string, string> {
    const found = new Map<string, string>();
    for (const [name, value] of this.#options) {
      if (!name.startsWith(prefix)) continue;
      this.#known.add(name);
      found.set(name.slice(prefix.length), value);
    }
    return found;
  }

  /** Accepts options that have no effect here, each with the reason. None of them may change a result on Flink. */
  withoutEffect(reasons: Readonly<Record<string, string>>): void {
    for (const [name, reason] of Object.entries(reasons)) {
      this.#known.add(name);
      this.#withoutEffect.set(name, reason);
    }
  }

  /** Refuses an option, unless its value is one of `harmless`, such as Flink's default. `instead`: the next step. */
  refuse(name: string, instead: string, ...harmless: readonly string[]): void {
    this.#refused.add(name);
    const value = this.#options.get(name)?.trim().toLowerCase();
    if (value !== undefined && !harmless.some((each) => each.toLowerCase() === value))
      this.problem(`'${this.#prefix}${name}' is not supported; ${instead}`);
  }

  problem(text: string): void {
    this.#problems.push(text);
  }

  /** Call this when all options were read. Throws if one of them was wrong, or if the table has an option that the connector has not asked for. */
  finish(): void {
    const unknown = [...this.#options.keys()].filter((name) => !this.#known.has(name) && !this.#refused.has(name));
    const known = [...this.#known].sort().join(", ") || "none";
    const problems = [
      ...this.#problems,
      ...(unknown.length === 0 ? [] : [`unknown options: ${unknown.join(", ")}. Known are ${known}`]),
    ];
    if (problems.length > 0)
      throw new OptionsError(`${this.#owner} refuses the table's options: ${problems.join("; ")}`, {
        unknown,
        known: [...this.#known],
        withoutEffect: this.#withoutEffect,
      });
  }
}
