// Decides from the settings which columns of a table appear in records, and how their values and schemas are changed.
import type { Config } from "@blumfeld/connect";
import { type Column, type TableId, tableText } from "../table.ts";
import { type TextRule, textRuleOf } from "./masks.ts";
import { NamePatterns } from "./patterns.ts";

export interface ColumnRule {
  readonly isIncluded: boolean;
  readonly texts: readonly TextRule[];
  /** Parameters that the settings add to the schema of the column. */
  readonly parameters: Readonly<Record<string, string>>;
}

export class ColumnRules {
  readonly #included: NamePatterns;
  readonly #excluded: NamePatterns;
  readonly #described: NamePatterns;
  readonly #describedTypes: NamePatterns;
  readonly #hasComments: boolean;
  readonly #masks: readonly { readonly setting: string; readonly columns: NamePatterns }[];

  constructor(config: Config) {
    this.#included = NamePatterns.of(config["column.include.list"]);
    this.#excluded = NamePatterns.of(config["column.exclude.list"]);
    this.#described = NamePatterns.of(config["column.propagate.source.type"]);
    this.#describedTypes = NamePatterns.of(config["datatype.propagate.source.type"]);
    this.#hasComments = config["include.schema.comments"]?.trim().toLowerCase() === "true";
    this.#masks = Object.keys(config)
      .filter((setting) => /^column\.(mask|truncate)\./.test(setting))
      .map((setting) => ({ setting, columns: NamePatterns.of(config[setting]) }));
  }

  includes(table: TableId, column: string): boolean {
    const name = `${tableText(table)}.${column}`;
    return (this.#included.isEmpty || this.#included.matches(name)) && !this.#excluded.matches(name);
  }

  /** The names of the settings that mask or truncate a column. */
  masksOf(table: TableId, column: string): string[] {
    const name = `${tableText(table)}.${column}`;
    return this.#masks.filter(({ columns }) => columns.matches(name)).map(({ setting }) => setting);
  }

  of(table: TableId, column: Column): ColumnRule {
    const name = `${tableText(table)}.${column.name}`;
    const texts = this.masksOf(table, column.name).flatMap((setting) => {
      const rule = textRuleOf(setting, column.length ?? 0);
      return rule === null || typeof rule === "string" ? [] : [rule];
    });
    const isDescribed =
      this.#described.matches(name) ||
      this.#describedTypes.matches(`${table.namespace}.${table.name}.${column.typeName}`) ||
      this.#describedTypes.matches(column.typeName);
    return {
      isIncluded: this.includes(table, column.name),
      texts,
      parameters: Object.assign(
        {},
        ...texts.map(({ parameters }) => parameters),
        isDescribed ? descriptionOf(column, this.#hasComments) : {},
      ) as Readonly<Record<string, string>>,
    };
  }
}

/** What `column.propagate.source.type` adds to a column's schema, so that a sink can create the same column. */
function descriptionOf(
  { comment, length, name, scale, typeName }: Column,
  hasComments: boolean,
): Readonly<Record<string, string>> {
  const start = "__debezium.source.column.";
  return {
    [`${start}type`]: typeName,
    ...(length === undefined ? {} : { [`${start}length`]: String(length) }),
    ...(scale === undefined ? {} : { [`${start}scale`]: String(scale) }),
    [`${start}name`]: name,
    ...(hasComments && comment !== undefined ? { [`${start}comment`]: comment } : {}),
  };
}
