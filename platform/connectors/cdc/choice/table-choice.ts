// Decides from the settings which tables a connector for change data capture reads.
import type { Config } from "@blumfeld/connect";
import { type TableId, tableText } from "../table.ts";
import { NamePatterns } from "./patterns.ts";

export interface TableChoiceOptions {
  readonly config: Config;
  /**
   * The word for a namespace in the names of this database's settings: `schema` in PostgreSQL, `database` in MySQL. With `schema`, the setting
   * `schema.include.list` chooses namespaces.
   */
  readonly namespaceWord: string;
  /** Whether a namespace contains the database's own system tables. These are read only with `table.ignore.builtin=false`. */
  readonly isBuiltIn: (namespace: string) => boolean;
}

export class TableChoice {
  readonly #included: NamePatterns;
  readonly #excluded: NamePatterns;
  readonly #namespacesIncluded: NamePatterns;
  readonly #namespacesExcluded: NamePatterns;
  readonly #isBuiltIn: (namespace: string) => boolean;

  constructor({ config, isBuiltIn, namespaceWord }: TableChoiceOptions) {
    this.#included = NamePatterns.of(config["table.include.list"]);
    this.#excluded = NamePatterns.of(config["table.exclude.list"]);
    this.#namespacesIncluded = NamePatterns.of(config[`${namespaceWord}.include.list`]);
    this.#namespacesExcluded = NamePatterns.of(config[`${namespaceWord}.exclude.list`]);
    this.#isBuiltIn = config["table.ignore.builtin"]?.trim().toLowerCase() === "false" ? () => false : isBuiltIn;
  }

  has(table: TableId): boolean {
    if (!this.hasNamespace(table.namespace)) return false;
    const name = tableText(table);
    return (this.#included.isEmpty || this.#included.matches(name)) && !this.#excluded.matches(name);
  }

  hasNamespace(namespace: string): boolean {
    if (this.#isBuiltIn(namespace)) return false;
    if (this.#namespacesExcluded.matches(namespace)) return false;
    return this.#namespacesIncluded.isEmpty || this.#namespacesIncluded.matches(namespace);
  }
}

/** A text that changes with the include and exclude lists of these parts, such as `table`. */
export function choiceText(config: Config, parts: readonly string[]): string {
  return JSON.stringify(
    parts.flatMap((part) => [`${part}.include.list`, `${part}.exclude.list`].map((name) => config[name] ?? "")),
  );
}
