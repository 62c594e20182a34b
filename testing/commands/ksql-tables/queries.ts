// Random persistent queries, each with the query that computes its result in SQLite from the records so far.
import type { Choices } from "../compat/sql/random/choices.ts";
import { randomAggregate, randomTotal, type Selected } from "./aggregates.ts";
import { common, Expressions, type Term, term } from "./expressions.ts";
import { isAmong, type Relation, randomRelation } from "./joins.ts";
import { randomWindow, type Window } from "./windows.ts";

export interface Query {
  readonly relation: Relation;
  readonly kind: "STREAM" | "TABLE";
  /** The query after AS. Its key columns are named K0, K1 and so on, and its value columns V0, V1 and so on. */
  readonly ksql: string;
  /** Gives the key columns, the window's bounds if there are any, the values, and for a stream `gone` and the time. */
  readonly sqlite: string;
  readonly keyCount: number;
  readonly values: readonly Selected[];
  readonly window: Window | null;
  /** For an aggregate over a table: gives the values of a group that has lost all its rows, if HAVING lets it stay. */
  readonly emptyGroup: string | null;
}

interface Parts {
  readonly choice: Choices;
  readonly relation: Relation;
  readonly expressions: Expressions;
  readonly where: Term | null;
}

const several = <Item>(choice: Choices, countMax: number, make: () => Item): Item[] =>
  Array.from({ length: 1 + choice.below(countMax) }, make);

const clause = (words: string, terms: readonly (Term | null)[], side: keyof Term): string =>
  terms.length === 0 || terms[0] === null ? "" : ` ${words} ${terms.map((each) => each![side]).join(", ")}`;

function selectList(keys: readonly Term[], values: readonly Term[]): string {
  const named = (prefix: string, terms: readonly Term[]) =>
    terms.map(({ ksql }, index) => `${ksql} AS ${prefix}${index}`);
  return [...named("K", keys), ...named("V", values)].join(", ");
}

/** Expressions for GROUP BY or PARTITION BY. Often they are the present key, which needs no repartition topic. */
function randomKeys({ choice, expressions, relation }: Parts): Term[] {
  const present = relation.key.flatMap((aliases) => (aliases.length === 0 ? [] : [choice.of(aliases)]));
  if (present.length > 0 && choice.is(4)) return present;
  const keys = several(choice, 3, () => expressions.key()).filter((key) => !isAmong(relation.nullableKey.flat(), key));
  const distinct = [...new Map(keys.map((key) => [key.ksql, key])).values()];
  return distinct.length > 0 ? distinct : [expressions.column("B")];
}

/** The names by which SELECT takes over the present key. Where no column has a part of it, that part is ROWKEY. */
function presentKey({ choice, relation }: Parts): Term[] {
  let madeCount = 0;
  return relation.key.map((aliases, index) => {
    const names = [...aliases, ...relation.nullableKey[index]!].map(({ ksql }) => ksql);
    const plain = names.filter((name) => /^\w+\.\w+$/.test(name));
    if (plain.length > 0) return term(choice.of(plain), `key${index}`);
    madeCount++;
    return term(madeCount === 1 ? "ROWKEY" : `ROWKEY_${madeCount - 1}`, `key${index}`);
  });
}

/** A record without a value gets its new key only from the columns of its old key. */
function withoutValue(key: Term, { sources }: Relation): Term {
  const used = [...key.ksql.matchAll(/\bL\.(\w+)/g)].map(([, name]) => name!);
  const needsValue = used.some((name) => !sources[0]!.key.includes(name));
  return needsValue ? term("$0", "IIF(gone, NULL, $0)", key) : key;
}

function projection(parts: Parts): Query {
  const { choice, expressions, relation, where } = parts;
  const { kind } = relation.sources[0]!;
  const partitionBy = kind === "STREAM" && choice.is(3) ? randomKeys(parts) : [];
  const keys = partitionBy.length > 0 ? partitionBy.map((key) => withoutValue(key, relation)) : presentKey(parts);
  // AS_VALUE keeps a value from being taken for a key column.
  const keyNames = [...keys, ...relation.key.flat(), ...relation.nullableKey.flat()];
  const values = several(choice, 4, () => expressions.value()).map((value) =>
    isAmong(keyNames, value) ? term("AS_VALUE($0)", "$0", value) : value,
  );
  const selected = [...keys.map(({ sqlite }) => sqlite), ...values.map(({ sqlite }) => `IIF(gone, NULL, ${sqlite})`)];
  const clauses = `${clause("WHERE", [where], "ksql")}${clause("PARTITION BY", partitionBy, "ksql")}`;
  const filter = clause("WHERE NOT gone AND", [where], "sqlite");
  return {
    relation,
    kind,
    ksql: `SELECT ${selectList(keys, values)} FROM ${relation.ksql}${clauses}`,
    sqlite: `SELECT ${selected.join(", ")}${kind === "STREAM" ? ", gone, t" : ""} FROM (${relation.sqlite})${filter}`,
    keyCount: keys.length,
    values,
    window: null,
    emptyGroup: null,
  };
}

function aggregation(parts: Parts): Query {
  const { choice, expressions, relation, where } = parts;
  const { isOrdered } = relation;
  const isTable = relation.sources[0]!.kind === "TABLE";
  const keys = randomKeys(parts);
  const window = !isTable && choice.is(2) ? randomWindow(choice, isOrdered) : null;
  const grouped = { expressions, isTable, isOrdered, isMerged: window?.sizeMs === null };
  const values = [
    // Only a group that has lost all its rows has the count 0.
    ...(isTable ? [common("COUNT(1)")] : []),
    ...several(choice, 4, () => randomAggregate(choice, grouped)),
    ...(window !== null && choice.is(3) ? [term("WINDOWSTART", "window_start"), term("WINDOWEND", "window_end")] : []),
  ];
  const having = choice.is(3) ? expressions.compared(randomTotal(choice, expressions), common("2")) : null;
  const keyColumns = keys.map((_, index) => `group${index}`);
  const conditions = ["NOT gone", where?.sqlite ?? "TRUE", ...keyColumns.map((name) => `${name} IS NOT NULL`)];
  const computed = keys.map(({ sqlite }, index) => `${sqlite} AS ${keyColumns[index]}`).join(", ");
  const rows = `SELECT *, ${computed} FROM (${relation.sqlite}) WHERE ${conditions.join(" AND ")}`;
  const windowed = window?.sqlite(rows, keyColumns.join(", ")) ?? rows;
  const groups = [...keyColumns, ...(window === null ? [] : ["window_start", "window_end"])].join(", ");
  const results = values.map(({ sqlite }) => sqlite).join(", ");
  const kept = clause("HAVING", [having], "sqlite");
  const clauses = [
    window === null ? "" : ` WINDOW ${window.ksql}`,
    clause("WHERE", [where], "ksql"),
    clause("GROUP BY", keys, "ksql"),
    clause("HAVING", [having], "ksql"),
    window?.isFinal ? " EMIT FINAL" : "",
  ];
  return {
    relation,
    kind: "TABLE",
    ksql: `SELECT ${selectList(keys, values)} FROM ${relation.ksql}${clauses.join("")}`,
    sqlite: `SELECT ${groups}, ${results} FROM (${windowed}) GROUP BY ${groups}${kept}`,
    keyCount: keys.length,
    values,
    window,
    emptyGroup: isTable ? `SELECT ${results} FROM (${rows}) WHERE FALSE${kept}` : null,
  };
}

export function randomQuery(choice: Choices): Query {
  const relation = randomRelation(choice);
  const names = relation.sources.map(({ name }) => name);
  const expressions = new Expressions(choice, names);
  const parts = { choice, relation, expressions, where: choice.is(3) ? expressions.condition() : null };
  const aggregates = names.length === 1 ? !choice.is(5) : choice.is(3);
  return aggregates ? aggregation(parts) : projection(parts);
}
