// Reads Flink's kinds of values from the settings of a session or the options of a hint, and refuses wrong ones.
import { durationMs } from "./duration.ts";
import { SqlError } from "./errors.ts";

/** A setting's name, or its names from the newest to the oldest: the first that is set counts. */
type Names = string | readonly string[];

export class SettingReader {
  readonly #settings: ReadonlyMap<string, string>;
  readonly #hint: { readonly name: string; readonly at: SqlError["at"] } | undefined;

  /** `hint`: the hint that has these options. Default: they are the settings of a session. */
  constructor(settings: ReadonlyMap<string, string>, hint?: { readonly name: string; readonly at: SqlError["at"] }) {
    this.#settings = settings;
    this.#hint = hint;
  }

  /** Converts a setting with `convert`, which returns null for a wrong value. `wanted` describes the right ones. */
  read<Value, Otherwise>(
    names: Names,
    otherwise: Otherwise,
    wanted: string,
    convert: (text: string, name: string) => Value | null,
  ): Value | Otherwise {
    const name = [names].flat().find((each) => this.#settings.has(each));
    return name === undefined ? otherwise : (convert(this.#settings.get(name)!, name) ?? this.refuse(name, wanted));
  }

  duration<Otherwise>(names: Names, otherwise: Otherwise): number | Otherwise {
    return this.read(names, otherwise, "a time such as '10 s' or 'PT10S'", durationMs);
  }

  integer<Otherwise>(names: Names, otherwise: Otherwise, least = Number.NEGATIVE_INFINITY): number | Otherwise {
    const wanted = Number.isFinite(least) ? `an integer of at least ${least}` : "an integer";
    return this.read(names, otherwise, wanted, (text) => (Number.isInteger(+text) && +text >= least ? +text : null));
  }

  /** Reads one of several words; the first is the default. Case does not matter, and `-` counts like `_`. */
  choice<const Word extends string>(names: Names, words: readonly Word[]): Word {
    const normal = (text: string): string => text.trim().toUpperCase().replaceAll("-", "_");
    const wanted = words.join(words.length === 2 ? " or " : ", ");
    return this.read(names, words[0]!, wanted, (text) => words.find((word) => normal(word) === normal(text)) ?? null);
  }

  flag(names: Names, otherwise: boolean): boolean {
    return this.choice(names, otherwise ? ["true", "false"] : ["false", "true"]) === "true";
  }

  refuse(name: string, wanted: string, text = this.#settings.get(name)): never {
    const subject = this.#hint === undefined ? name : `${name} of ${this.#hint.name}`;
    throw new SqlError("validate", `${subject} is '${text}': it must be ${wanted}`, this.#hint?.at);
  }
}
