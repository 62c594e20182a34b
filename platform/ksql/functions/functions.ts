// The functions that statements can call, by name.
import { nearestName } from "@blumfeld/core/settings";
import { type Place, refusal } from "../base/errors.ts";
import type { Category, Definition } from "./base/definition.ts";
import { type Parameter, patternText, type Signature } from "./base/signature.ts";

export type FunctionKind = Definition["kind"];

/** A function as SHOW FUNCTIONS and DESCRIBE FUNCTION show it. */
export interface FunctionDescription {
  readonly name: string;
  readonly type: "SCALAR" | "AGGREGATE" | "TABLE";
  readonly category: Category;
  readonly description: string;
  readonly variants: readonly {
    readonly arguments: readonly { readonly name: string; readonly type: string; readonly isVariadic: boolean }[];
    /** For a table function, the type of each row's value. */
    readonly returnType: string;
  }[];
}

export class Functions {
  /** Sorted by name. */
  readonly definitions: readonly Definition[];
  readonly #byName: ReadonlyMap<string, Definition>;

  constructor(definitions: readonly Definition[]) {
    this.definitions = [...definitions].sort((one, other) => (one.name < other.name ? -1 : 1));
    this.#byName = new Map(definitions.map((definition) => [definition.name, definition]));
  }

  kindOf(name: string): FunctionKind | null {
    return this.#byName.get(name.toUpperCase())?.kind ?? null;
  }

  /** Throws an SqlError if there is no such function. */
  get(name: string, at: Place | null = null): Definition {
    const definition = this.#byName.get(name.toUpperCase());
    if (definition !== undefined) return definition;
    const nearest = nearestName(name.toUpperCase(), this.#byName.keys());
    const hint = nearest === null ? "SHOW FUNCTIONS lists the functions" : `did you mean ${nearest}?`;
    throw refusal(`there is no function ${name}; ${hint}`, at);
  }

  /** Throws an SqlError if there is no such function. */
  describe(name: string, at: Place | null = null): FunctionDescription {
    const { category, description, kind, name: ownName, variants } = this.get(name, at);
    const type = kind.toUpperCase() as FunctionDescription["type"];
    return { name: ownName, type, category, description, variants: variants.flatMap(describeVariant) };
  }

  list(): FunctionDescription[] {
    return this.definitions.map(({ name }) => this.describe(name));
  }
}

/**
 * Describes an overload for DESCRIBE FUNCTION. Optional parameters give several entries: `f(a, [b])` is listed as
 * `f(a)` and `f(a, b)`.
 */
function describeVariant({ parameters, result }: Signature): FunctionDescription["variants"] {
  const lists: (readonly Parameter[])[] = parameters.flatMap(({ isOptional }, index) =>
    isOptional ? [parameters.slice(0, index)] : [],
  );
  return [...lists, parameters].map((list) => ({
    arguments: list.map(({ isVariadic, name, type }) => ({ name, type: patternText(type), isVariadic })),
    returnType: patternText(result),
  }));
}
