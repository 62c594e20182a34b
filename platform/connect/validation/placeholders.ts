// Lets a configuration with placeholders such as `${file:/secrets:url}` be validated by its values, as Java's worker does, without showing these values in the
// answer.
import { resolvePlaceholders } from "@blumfeld/host/security";
import type { Config } from "../api/connector.ts";
import type { ConfigValidation } from "../service/parts.ts";

/** The length of the shortest value that is replaced wherever it stands in a message. To replace shorter ones would also change ordinary words. */
const valueCharactersMin = 4;

export class Placeholders {
  /** The configuration with values in place of placeholders. A placeholder that this worker cannot replace stays as it is. */
  readonly config: Config;
  readonly #written: Config;
  /** The names of the settings in which a placeholder was replaced, the one with the longest value first. */
  readonly #replaced: readonly string[];
  /** For each setting with a placeholder that cannot be replaced, the reason. */
  readonly #reasons: ReadonlyMap<string, string>;

  /** `worker` is the worker's configuration, which declares the config providers. */
  constructor(written: Config, worker: Config) {
    const options = { declarations: new Map(Object.entries(worker)), isSecret: () => true };
    const { pairs, problems } = resolvePlaceholders(new Map(Object.entries(written)), options);
    const config = Object.fromEntries(pairs);
    this.config = config;
    this.#written = written;
    this.#replaced = [...pairs.keys()]
      .filter((name) => config[name] !== written[name])
      .sort((left, right) => config[right]!.length - config[left]!.length);
    this.#reasons = new Map(problems.map(({ message, name }) => [name, message]));
  }

  /**
   * Puts the placeholders back into the result of a validation. If a setting is wrong because its placeholder cannot be replaced, its error says that. Such a
   * placeholder is no error by itself: the worker that runs the connector may have the value.
   */
  restoredIn(validation: ConfigValidation): ConfigValidation {
    const configs = validation.configs.map(({ definition, value: checked }) => {
      const { name } = checked;
      const reason = this.#reasons.get(name);
      const errors = checked.errors.map((error) => reason ?? this.#restored(error));
      const isShown = this.#replaced.includes(name) && definition.type !== "PASSWORD";
      return { definition, value: { ...checked, errors, value: isShown ? this.#written[name]! : checked.value } };
    });
    return { ...validation, configs };
  }

  #restored(message: string): string {
    let restored = message;
    for (const name of this.#replaced) {
      const [value, written] = [this.config[name]!.trim(), this.#written[name]!];
      restored =
        value.length >= valueCharactersMin
          ? restored.replaceAll(value, () => written)
          : restored.replace(`${name}=${value}`, () => `${name}=${written}`);
    }
    return restored;
  }
}
