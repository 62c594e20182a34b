// Random FROM clauses, each with the query that gives its rows in SQLite. There, each source is a table of all its
// records: `n` is a record's place in the order of arrival, `t` is its time, and `gone` says that it has no value.
import type { Choices } from "../compat/sql/random/choices.ts";
import { column, common, type Term } from "./expressions.ts";
import { closingTime, columns, columnTypes, disorderMsMax, randomSource, type Source } from "./sources.ts";

export interface Relation {
  readonly sources: readonly Source[];
  readonly ksql: string;
  /** Has the columns `n`, `t`, `gone`, `key0` and so on, and those of all sources. */
  readonly sqlite: string;
  /** For each key column, the expressions that have its value in every row. Empty after a full join. */
  readonly key: readonly (readonly Term[])[];
  /**
   * For each key column, the expressions of ON that name it, but that an outer join can leave null. No rule says which
   * of the two values a later ON, GROUP BY or PARTITION BY sees, so these do not use them.
   */
  readonly nullableKey: readonly (readonly Term[])[];
  /** False after a join of streams, where one record gives several rows. */
  readonly isOrdered: boolean;
  /** Whether rows without a partner wait until their window has closed. */
  readonly waits: boolean;
}

type JoinKind = "INNER" | "LEFT" | "RIGHT" | "FULL";

interface Join {
  readonly left: Relation;
  readonly right: Source;
  readonly kind: JoinKind;
  readonly pairs: readonly (readonly [left: Term, right: Term])[];
}

const joinKinds: readonly JoinKind[] = ["INNER", "LEFT", "RIGHT", "FULL"];
const keys = [["K"], ["K"], ["J"], ["J"], ["K", "J"], ["J", "K"]];

const columnsOf = (sources: readonly Source[]): string[] =>
  sources.flatMap(({ name }) => [...columns, "ROWTIME"].map((each) => `${name}_${each}`));

function recordsOf({ key, name }: Source): string {
  const own = columns.map((each) => `${each} AS ${name}_${each}`).join(", ");
  const keyColumns = key.map((each, index) => `${each} AS key${index}`).join(", ");
  return `SELECT n, t, gone, ${keyColumns}, t AS ${name}_ROWTIME, ${own} FROM ${name}`;
}

/** A table has the last record of each key, whatever its time is. */
function rowsOf(source: Source): string {
  if (source.kind === "STREAM") return recordsOf(source);
  const last = `SELECT MAX(n) FROM ${source.name} WHERE ${source.key[0]} IS NOT NULL GROUP BY ${source.key.join(", ")}`;
  return `${recordsOf(source)} WHERE NOT gone AND n IN (${last})`;
}

const relationOf = (source: Source): Relation => ({
  sources: [source],
  ksql: source.name,
  sqlite: rowsOf(source),
  key: source.key.map((name) => [column(source.name, name)]),
  nullableKey: source.key.map(() => []),
  isOrdered: source.kind === "STREAM",
  waits: false,
});

export const isAmong = (terms: readonly Term[], { ksql }: Term): boolean => terms.some((each) => each.ksql === ksql);

/** An expression over one of the relation's sources that has the type of the column `like`. */
function sideOf(choice: Choices, { nullableKey, sources }: Relation, like: string, avoided = nullableKey.flat()): Term {
  const isInt = columnTypes[like] === "INT";
  const plain = sources.flatMap(({ name }) => (isInt ? ["K", "A"] : ["J", "S"]).map((each) => column(name, each)));
  const chosen = choice.of(plain.filter((each) => !isAmong(avoided, each)));
  if (!choice.is(5)) return chosen;
  const computed = common(isInt ? choice.of(["($0 + 1)", "($0 % 2)", "(3 / $0)"]) : "COALESCE($0, 'y')", chosen);
  return isAmong(avoided, computed) ? chosen : computed;
}

const equalities = ({ pairs }: Join): string =>
  pairs.map(([left, right]) => `${left.sqlite} = ${right.sqlite}`).join(" AND ");

/** The names that the left side gives the join's key. If that is its own key, all names of its key stay valid. */
function leftNamesOf({ left, pairs }: Join): Pick<Relation, "key" | "nullableKey"> {
  const places = pairs.map(([side]) => left.key.findIndex((aliases) => isAmong(aliases, side)));
  const isKeyed = places.length === left.key.length && places.every((place, index) => place === index);
  return isKeyed ? left : { key: pairs.map(([side]) => [side]), nullableKey: pairs.map(() => []) };
}

function joined(choice: Choices, join: Join, within: string, sqlite: string): Relation {
  const { kind, left, pairs, right } = join;
  const on = pairs.map((pair) => choice.shuffled(pair.map(({ ksql }) => ksql)).join(" = "));
  const { key, nullableKey } = leftNamesOf(join);
  const names = pairs.map(([, own], index) => {
    const sure = key[index]!;
    const nullable = nullableKey[index]!;
    if (kind === "INNER") return { sure: [...sure, own], nullable };
    if (kind === "LEFT") return { sure, nullable: [...nullable, own] };
    return kind === "RIGHT" ? { sure: [own], nullable: [...sure, ...nullable] } : { sure: [], nullable: [] };
  });
  return {
    ...left,
    sources: [...left.sources, right],
    ksql: `${left.ksql} ${kind} JOIN ${right.name}${within} ON ${on.join(" AND ")}`,
    sqlite,
    key: names.map(({ sure }) => sure),
    nullableKey: names.map(({ nullable }) => nullable),
  };
}

/** The columns of a joined row. `origin` gives its `n` and its `t`. The sides are named `one` and `other`. */
function selectOf({ left, pairs, right }: Join, origin: string, key: readonly string[] | null = null): string {
  // An expression such as COALESCE has a value even for a side that is missing.
  const compared = pairs.map(([one, other]) => `IIF(one.n IS NULL, ${other.sqlite}, ${one.sqlite})`);
  // The key of ON is null as a whole if a part of it is.
  const hasNull = compared.map((each) => `${each} IS NULL`).join(" OR ");
  const parts = key ?? compared.map((each) => `IIF(${hasNull}, NULL, ${each})`);
  const keyColumns = parts.map((each, index) => `${each} AS key${index}`);
  return `SELECT ${[origin, "0 AS gone", ...keyColumns, ...columnsOf([...left.sources, right])].join(", ")}`;
}

const withValues = (rows: string): string => `(SELECT * FROM (${rows}) WHERE NOT gone)`;

/** ON may compare a whole key in any order, and the result's key has the order of that key. */
function inKeyOrder(pairs: Join["pairs"], left: Relation, right: Source): Join["pairs"] {
  const ofRight = right.key.map((name) => pairs.find(([, { ksql }]) => ksql === column(right.name, name).ksql));
  const ofLeft = left.key.map((aliases) => pairs.find(([side]) => isAmong(aliases, side)));
  const isWhole = (found: typeof ofLeft) => found.length === pairs.length && !found.includes(undefined);
  return ([ofRight, ofLeft].find(isWhole) as Join["pairs"] | undefined) ?? pairs;
}

function joinStream(choice: Choices, left: Relation, name: string, isLast: boolean): Relation {
  const right = randomSource(choice, name, "STREAM", choice.of(keys));
  const written = choice.of(keys).map((like) => [sideOf(choice, left, like), sideOf(choice, relationOf(right), like)]);
  const pairs = inKeyOrder(written as [Term, Term][], left, right);
  const kind = choice.of(joinKinds);
  const join = { left, right, kind, pairs };
  const first = choice.of([0, 3, 8, 20]);
  const second = choice.is(2) ? first : choice.of([0, 5, 14]);
  // No record is late with this grace period. A row that has waited for a partner would be late for the next join.
  const hasGrace = choice.is(2) && (isLast || kind === "INNER");
  const grace = hasGrace ? ` GRACE PERIOD ${disorderMsMax + 1} MILLISECONDS` : "";
  const window = first === second ? `${first} MILLISECONDS` : `(${first} MILLISECONDS, ${second} MILLISECONDS)`;
  // A right join is a left join with the sides exchanged, and so with the bounds exchanged.
  const bounds = kind === "RIGHT" ? `${second} AND one.t + ${first}` : `${first} AND one.t + ${second}`;
  const matches = `${equalities(join)} AND other.t BETWEEN one.t - ${bounds}`;
  const sides = `${withValues(left.sqlite)} AS one # JOIN ${withValues(recordsOf(right))} AS other ON ${matches}`;
  const parts = [
    `${selectOf(join, "MAX(one.n, other.n) AS n, MAX(one.t, other.t) AS t")} FROM ${sides.replace("#", "")}`,
  ];
  for (const [outer, own, partner] of [["LEFT", "one", "other"] as const, ["RIGHT", "other", "one"] as const]) {
    if (kind !== outer && kind !== "FULL") continue;
    // Without a grace period, a record is sent alone if no partner has come before it. With one, only the closing
    // records still wait at the end, unless they have no key to wait with.
    const earlier = hasGrace ? "" : ` AND ${partner}.n < ${own}.n`;
    const hasNoKey = pairs.map((pair) => `${pair[own === "one" ? 0 : 1].sqlite} IS NULL`).join(" OR ");
    const isSent = hasGrace ? ` AND (${own}.t < ${closingTime} OR ${hasNoKey})` : "";
    const from = `${sides.replace("#", outer)}${earlier} WHERE ${partner}.n IS NULL${isSent}`;
    parts.push(`${selectOf(join, `${own}.n AS n, ${own}.t AS t`)} FROM ${from}`);
  }
  const result = joined(choice, join, ` WITHIN ${window}${grace}`, parts.join(" UNION ALL "));
  return { ...result, isOrdered: false, waits: hasGrace && kind !== "INNER" };
}

/** A stream's record meets the table's row as it was when the record arrived. */
function lookUpTable(choice: Choices, left: Relation, name: string): Relation {
  const right = randomSource(choice, name, "TABLE", choice.of(keys));
  const pairs = right.key.map((like) => [sideOf(choice, left, like), column(name, like)] as const);
  const join: Join = { left, right, kind: choice.of(["INNER", "LEFT"]), pairs };
  const version = `SELECT MAX(n) FROM (${recordsOf(right)}) WHERE n < one.n AND ${equalities(join)}`;
  const other = `${withValues(recordsOf(right))} AS other ON other.n = (${version})`;
  const from = `${withValues(left.sqlite)} AS one ${join.kind} JOIN ${other}`;
  return joined(choice, join, "", `${selectOf(join, "one.n AS n, one.t AS t")} FROM ${from}`);
}

const bothTables = (join: Join): string =>
  `(${join.left.sqlite}) AS one ${join.kind} JOIN (${rowsOf(join.right)}) AS other ON ${equalities(join)}`;
const tableOrigin = "0 AS n, 0 AS t";

function joinTable(choice: Choices, left: Relation, name: string, isLast: boolean): Relation {
  const { key } = left.sources[0]!;
  const right = randomSource(choice, name, "TABLE", key);
  const pairs = key.map((like, index) => [choice.of(left.key[index]!), column(name, like)] as const);
  // After a full join, no column has the key, so no table can be joined by it.
  const join = { left, right, kind: choice.of(isLast ? joinKinds : joinKinds.slice(0, -1)), pairs };
  return joined(choice, join, "", `${selectOf(join, tableOrigin)} FROM ${bothTables(join)}`);
}

function joinByForeignKey(choice: Choices, left: Relation, name: string): Relation {
  const right = randomSource(choice, name, "TABLE", choice.of(keys));
  // With the left table's own key, this would be a join of primary keys.
  const pairs = right.key.map((like) => [sideOf(choice, left, like, left.key.flat()), column(name, like)] as const);
  const join: Join = { left, right, kind: choice.of(["INNER", "LEFT"]), pairs };
  const ownKey = left.key.map((_, index) => `one.key${index}`);
  const sqlite = `${selectOf(join, tableOrigin, ownKey)} FROM ${bothTables(join)}`;
  return { ...joined(choice, join, "", sqlite), key: left.key, nullableKey: left.nullableKey };
}

export function randomRelation(choice: Choices): Relation {
  const kind = choice.is(3) ? "TABLE" : "STREAM";
  const names = ["R", "X", "Y"].slice(0, choice.of([0, 0, 0, 1, 1, 1, 1, 2, 2, 3]));
  let relation = relationOf(randomSource(choice, "L", kind, choice.of(keys)));
  for (const [index, name] of names.entries()) {
    const isLast = index === names.length - 1;
    if (kind === "STREAM")
      relation = choice.is(2) ? joinStream(choice, relation, name, isLast) : lookUpTable(choice, relation, name);
    else if (index === 0 && choice.is(2)) relation = joinByForeignKey(choice, relation, name);
    else relation = joinTable(choice, relation, name, isLast);
  }
  return relation;
}
