// The sources of a query, and what the names of columns mean in it.
import {
  type Field,
  isWindowBound,
  keyColumns,
  recordColumns,
  valueColumns,
  windowColumns,
} from "../../base/columns.ts";
import { type Place, refusal } from "../../base/errors.ts";
import { type QueryInputs, sourceNamed } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import { repeatedIn } from "../../catalog/types.ts";
import { expressionText, nameText } from "../../syntax/text.ts";
import { type Expression, type ExpressionOf, type Query, rewritten } from "../../syntax/tree.ts";
import { columnNode, type Slot } from "../base/layout.ts";

/** A source of a query, with all its columns in the order in which ksqlDB's rows have them. */
export interface QuerySource {
  readonly source: Source;
  readonly alias: string;
  readonly slots: readonly Slot[];
  readonly at: Place;
}

/** Lists all columns that a query can name in a source, with the system columns. A column is called a "slot" here. */
export function querySource(source: Source, alias: string, at: Place): QuerySource {
  const { columns, window } = source;
  const fields: readonly Field[] = [
    ...valueColumns(columns),
    ...columns.filter(({ part }) => part === "headers"),
    ...recordColumns,
    ...keyColumns(columns),
    ...(window === null ? [] : windowColumns),
  ];
  return { source, alias, at, slots: fields.map(({ name, type }) => ({ source: alias, name, type })) };
}

/** Looks up the sources of FROM and JOIN. Refuses a query that has a source, a topic or an alias twice. */
export function sourcesOf({ from, joins }: Query, catalog: QueryInputs): QuerySource[] {
  const named = [from, ...joins.map(({ source }) => source)];
  const sources = named.map(({ alias, at, name }) => querySource(sourceNamed(catalog, name, at), alias, at));
  const lastAt = named.at(-1)!.at;
  const twice = repeatedIn(named.map(({ name }) => name));
  if (twice !== undefined)
    throw refusal(`The query reads ${twice} twice. Copy it with CREATE … AS SELECT, and join the copy.`, lastAt);
  const topic = repeatedIn(sources.map(({ source }) => source.topic));
  if (topic !== undefined)
    throw refusal(`Two sources have the topic ${topic}. Copy one with CREATE … AS SELECT, and join the copy.`, lastAt);
  const alias = repeatedIn(named.map((each) => each.alias));
  if (alias !== undefined) throw refusal(`Two sources have the alias ${alias}. Rename one of them.`, lastAt);
  return sources;
}

export const keySlots = ({ alias, source }: QuerySource): Slot[] =>
  keyColumns(source.columns).map(({ name, type }) => ({ source: alias, name, type }));

export class NameResolver {
  readonly sources: readonly QuerySource[];
  /** The columns that no source has: the key of some joins. */
  readonly synthetic: readonly Slot[];
  /** Whether WINDOWSTART and WINDOWEND are the bounds of the query's own windows. */
  readonly #hasWindows: boolean;

  constructor(sources: readonly QuerySource[], synthetic: readonly Slot[] = [], hasWindows = false) {
    this.sources = sources;
    this.synthetic = synthetic;
    this.#hasWindows = hasWindows;
  }

  /** All columns that the query can name: those of its sources, the keys that joins make up, and its window bounds. */
  get slots(): Slot[] {
    const bounds = this.#hasWindows ? windowColumns.map((column) => ({ ...column, source: null })) : [];
    return [...this.sources.flatMap(({ slots }) => slots), ...this.synthetic, ...bounds];
  }

  /** Gives each column of an expression the alias of its source. Throws an SqlError for an unknown or ambiguous one. */
  qualified(expression: Expression, clause: string): Expression {
    return rewritten(expression, (node) =>
      node.kind === "column" ? columnNode(this.#find(node, clause), node.at) : null,
    );
  }

  /** Returns the source with this alias or, failing that, with this name. Throws an SqlError if there is none. */
  aliased(alias: string, at: Place): QuerySource {
    const found =
      this.sources.find((each) => each.alias === alias) ?? this.sources.find(({ source }) => source.name === alias);
    if (found !== undefined) return found;
    const aliases = this.sources.map((each) => each.alias).join(", ");
    throw refusal(
      `${alias} is not a source of this query, which has ${aliases}. For a field of a STRUCT, write ->.`,
      at,
    );
  }

  /** Whether several sources have a column of this name. */
  isShared(name: string): boolean {
    return this.sources.filter(({ slots }) => slots.some((slot) => slot.name === name)).length > 1;
  }

  /** Returns the one column that a name can mean. `clause` says where the name stands. */
  #find(node: ExpressionOf<"column">, clause: string): Pick<Slot, "source" | "name"> {
    const { at, name } = node;
    const candidates = node.source === null ? this.slots : this.aliased(node.source, at).slots;
    if (this.#hasWindows && isWindowBound(name)) {
      if (clause === "SELECT") return { source: null, name };
      throw refusal(`${name} is known only after the rows are grouped. Use it in SELECT, not in ${clause}.`, at);
    }
    const found = candidates.filter((slot) => slot.name === name);
    if (found.length === 1) return found[0]!;
    if (found.length > 1) {
      const choices = found.map((slot) => expressionText(columnNode(slot, at))).join(" or ");
      throw refusal(`Several sources have the column ${name}. Write ${choices}.`, at);
    }
    const known = [...new Set(candidates.map((slot) => nameText(slot.name)))];
    const listed = `${known.slice(0, 30).join(", ")}${known.length > 30 ? " …" : ""}`;
    const advice = newFieldAdvice(node.source === null ? this.sources : [this.aliased(node.source, at)]);
    throw refusal(
      `${clause} names the unknown column ${expressionText(node)}. The columns are ${listed}.${advice}`,
      at,
    );
  }
}

/** A source keeps the columns that its schema had when it was created. */
function newFieldAdvice(sources: readonly QuerySource[]): string {
  const statements = sources
    .map(({ source }) => source)
    .filter(({ formats, isDerived }) => !isDerived && ["AVRO", "PROTOBUF", "JSON_SR"].includes(formats.value.name))
    .map(
      ({ isSource, name, type }) =>
        `${isSource ? "DROP and CREATE SOURCE" : "CREATE OR REPLACE"} ${type} ${nameText(name)}`,
    );
  if (statements.length === 0) return "";
  return ` If the field is new in the schema, declare the source again with ${statements.join(" or ")}.`;
}

/** Makes names for the columns that a query does not name. It avoids those of the sources' columns. */
export class NameGenerator {
  readonly #taken: Set<string>;

  constructor(sources: readonly QuerySource[]) {
    this.#taken = new Set(sources.flatMap(({ source }) => source.columns.map(({ name }) => name)));
  }

  /** `base`, or else `base_1`, `base_2` and so on. */
  like(base: string): string {
    return this.#first((number) => (number === 0 ? base : `${base}_${number}`));
  }

  /** Returns a name for an expression without an alias: that of the field for `a->b`, and otherwise `KSQL_COL_<n>`. */
  for(expression: Expression): string {
    return expression.kind === "field" ? this.like(expression.name) : this.#first((number) => `KSQL_COL_${number}`);
  }

  /** Tries the names for 0, 1, 2 and so on, and takes the first that is free. */
  #first(nameOf: (number: number) => string): string {
    let number = 0;
    while (this.#taken.has(nameOf(number))) number++;
    this.#taken.add(nameOf(number));
    return nameOf(number);
  }
}
