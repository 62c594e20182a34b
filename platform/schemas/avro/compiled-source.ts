// Compiles generated source to functions. Only two things from a schema get into the source: names, which `literal` quotes as JSON strings, and numbers that
// were checked. So an untrusted schema cannot add code.
import { avroLimits } from "./limits.ts";

/** A JavaScript string literal. Since ES2019 every JSON string is one, whatever characters it contains. */
export const literal = (name: string): string => JSON.stringify(name);

/** A key of an object literal. `__proto__` has a special meaning there, unless it is in brackets. */
export const key = (name: string): string => (name === "__proto__" ? '["__proto__"]' : literal(name));

/** Collects the generated functions of one codec, and the constants that they use. */
export class SourceBuilder {
  readonly constants: unknown[] = [];
  readonly #functions: string[] = [];
  readonly #names = new Map<object, string>();

  /** Adds a value for the generated source to use, and returns its name there. */
  constant(value: unknown): string {
    this.constants.push(value);
    return `k${this.constants.length - 1}`;
  }

  /**
   * Adds a function for `subject`, if there is none yet, and returns its name. `write` returns the function's source. The name is chosen before `write` is
   * called, so that the function of a recursive type can call itself.
   */
  function(subject: object, parameters: string, write: () => string): string {
    const known = this.#names.get(subject);
    if (known !== undefined) return known;
    const name = `f${this.#names.size}`;
    if (this.#names.size >= avroLimits.compiledTypesMax) throw tooLarge;
    this.#names.set(subject, name);
    this.#functions.push(`function ${name}(${parameters}) { ${write()} }`);
    return name;
  }

  /**
   * Compiles the source that `build` returns. Returns null if the schema is too large, or if the program forbids generated code. Values are then encoded by
   * encode.ts and decoded by decode.ts, which are slower.
   */
  static compile<Compiled>(library: object, build: (builder: SourceBuilder) => string): Compiled | null {
    const builder = new SourceBuilder();
    try {
      const main = build(builder);
      const constants = builder.constants.map((_, index) => `const k${index} = constants[${index}];`);
      const source = `"use strict"; const { ${Object.keys(library).join(", ")} } = library; ${constants.join(" ")}
        ${builder.#functions.join("\n")}
        return ${main};`;
      return new Function("library", "constants", source)(library, builder.constants) as Compiled;
    } catch (error) {
      if (error === tooLarge || error instanceof EvalError) return null;
      throw error;
    }
  }
}

const tooLarge = new Error("the schema has too many types to compile");
