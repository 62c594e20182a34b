// Two rounds of input in which one shop has nearly all rows, the queries on it, and their results, computed without SQL.
// The second round removes the extremes and moves the shop, so its results depend on rows that no result has shown.
import { sum } from "@blumfeld/core/base";

interface Item {
  readonly id: number;
  readonly shop: string;
  readonly cents: number;
}
type Change = readonly [id: number, item: Item | null];
type Row = readonly [key: string, value: string];

const firstCount = 3000;
const changedCount = 50;
const distinctMax = 2500;
const rankMax = 3;
/** A sale's id is also its time in milliseconds, so this one ends the window of all others. */
const closingId = 60_000;

/** The prices are all different, and not in the order of the ids. */
const itemOf = (id: number): Item => ({ id, shop: id % 300 === 7 ? "small" : "large", cents: (id * 7919) % 100_003 });
const itemsFrom = (first: number, length: number): Item[] => Array.from({ length }, (_, at) => itemOf(first + at));
const byPrice = (items: readonly Item[]): Item[] => items.toSorted((one, other) => other.cents - one.cents);
const first = itemsFrom(0, firstCount);
const added = itemsFrom(firstCount, changedCount);
const upsert = (item: Item): Change => [item.id, item];

const sales = [first, [...added, itemOf(closingId)]];
const changes: readonly (readonly Change[])[] = [
  first.map(upsert),
  [
    ...first.slice(1000, 1000 + changedCount).map((item) => upsert({ ...item, shop: "small" })),
    ...added.map(upsert),
    ...[first, byPrice([...first, ...added])]
      .flatMap((items) => [...items.slice(0, changedCount), ...items.slice(-changedCount)])
      .map(({ id }): Change => [id, null]),
  ],
];
const cities: readonly Readonly<Record<string, string>>[] = [{ large: "Oslo", small: "Lima" }, { large: "Bern" }];

export const inputTopics = ["items", "sales", "shops"] as const;
export type InputTopic = (typeof inputTopics)[number];

export function inputOf(round: number) {
  const record = (topic: InputTopic, key: object, value: object | null) => ({
    topic,
    key: JSON.stringify(key),
    value: value && JSON.stringify(value),
  });
  return [
    ...Object.entries(cities[round]!).map(([name, city]) => record("shops", { name }, { name, city })),
    ...changes[round]!.map(([id, item]) => record("items", { id }, item)),
    ...sales[round]!.map((sale) => record("sales", { id: sale.id }, sale)),
  ];
}

const salesAfter = (round: number): Item[] => sales.slice(0, round + 1).flat();

/** The items in the order of their last changes. */
function itemsAfter(round: number): Item[] {
  const items = new Map<number, Item>();
  for (const [id, item] of changes.slice(0, round + 1).flat()) {
    items.delete(id);
    if (item !== null) items.set(id, item);
  }
  return [...items.values()];
}

const ofEachShop = (items: readonly Item[], rowsOf: (shop: string, own: Item[]) => Row[]): Row[] =>
  ["large", "small"].flatMap((name) =>
    rowsOf(
      name,
      items.filter(({ shop }) => shop === name),
    ),
  );

/** Each aggregate in SQL, and as a function of a group's prices. */
const aggregates: Readonly<Record<string, (prices: number[]) => number>> = {
  "COUNT(*)": (prices) => prices.length,
  "SUM(cents)": (prices) => sum(prices, (cents) => cents),
  "MIN(cents)": (prices) => Math.min(...prices),
  "MAX(cents)": (prices) => Math.max(...prices),
  [`COUNT(DISTINCT MOD(cents, ${distinctMax}))`]: (prices) => new Set(prices.map((cents) => cents % distinctMax)).size,
  "FIRST_VALUE(cents)": (prices) => prices[0]!,
  "LAST_VALUE(cents)": (prices) => prices.at(-1)!,
  "CARDINALITY(ARRAY_AGG(cents))": (prices) => prices.length,
};
const allCalls = Object.keys(aggregates);
const totalCalls = ["COUNT(*)", "SUM(cents)"];

const selected = (calls: readonly string[]): string =>
  `CONCAT_WS(' ', ${calls.map((call) => `CAST(${call} AS STRING)`).join(", ")})`;
const computed = (calls: readonly string[], items: readonly Item[]): string =>
  calls.map((call) => aggregates[call]!(items.map(({ cents }) => cents))).join(" ");
const aggregated = (items: readonly Item[]): Row[] =>
  ofEachShop(items, (shop, own) => [[shop, computed(allCalls, own)]]);

export interface Query {
  readonly inputs: readonly InputTopic[];
  readonly text: string;
  result(round: number): readonly Row[];
}

const joined = (table: InputTopic, rowsAfter: (round: number) => Item[]): Query => ({
  inputs: [table, "shops"],
  text: `SELECT city, ${selected(totalCalls)} FROM ${table} JOIN shops ON shop = name GROUP BY city`,
  result: (round) =>
    ofEachShop(rowsAfter(round), (shop, own) => [
      [cities[round]![shop] ?? cities[0]![shop]!, computed(totalCalls, own)],
    ]),
});

export const queries: Readonly<Record<string, Query>> = {
  aggregates: {
    inputs: ["items"],
    text: `SELECT shop, ${selected(allCalls)} FROM items GROUP BY shop`,
    result: (round) => aggregated(itemsAfter(round)),
  },
  ranking: {
    inputs: ["items"],
    text: `SELECT shop || ' ' || CAST(place AS STRING), CAST(id AS STRING)
           FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY shop ORDER BY cents DESC) AS place FROM items)
           WHERE place <= ${rankMax} ON CONFLICT DO DEDUPLICATE`,
    result: (round) =>
      ofEachShop(itemsAfter(round), (shop, own) =>
        byPrice(own)
          .slice(0, rankMax)
          .map(({ id }, at) => [`${shop} ${at + 1}`, `${id}`]),
      ),
  },
  join: joined("items", itemsAfter),
  // A join stores rows that never change in another form.
  "appended-join": joined("sales", salesAfter),
  window: {
    inputs: ["sales"],
    text: `SELECT shop, ${selected(allCalls)} FROM TUMBLE(TABLE sales, DESCRIPTOR(sold), INTERVAL '10' SECOND)
           GROUP BY shop, window_start, window_end ON CONFLICT DO DEDUPLICATE`,
    result: (round) => (round === 0 ? [] : aggregated([...first, ...added])),
  },
};
