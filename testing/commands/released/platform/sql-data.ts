// The input of the stored SQL jobs in two rounds, their queries, and each query's result, computed without SQL. The
// second round updates and deletes rows of the first, so only a job that has kept its state gets the right result.
export interface Order {
  readonly id: number;
  readonly customer: string;
  readonly cents: number;
}

export interface Change {
  readonly before: Order | null;
  readonly after: Order | null;
  readonly op: "c" | "u" | "d";
}

const orderCount = 20;
/** Order 1 is placed at 100 ms, order 2 at 200 ms, and so on. */
export const orderGapMs = 100;
const windowMs = 1000;

const upTo = <Item>(round: number, of: (round: number) => readonly Item[]): Item[] =>
  Array.from({ length: round + 1 }, (_, each) => of(each)).flat();
const sum = (orders: readonly Order[]): number => orders.reduce((total, { cents }) => total + cents, 0);

/** The last order of a round has a customer of its own. Its result shows that a job has read the whole round. */
export function ordersOf(round: number): Order[] {
  return Array.from({ length: orderCount }, (_, i) => {
    const id = round * orderCount + i + 1;
    return { id, customer: i === orderCount - 1 ? `last${round}` : `c${id % 3}`, cents: id * 101 };
  });
}

/** The customer `c2` arrives in the second round, and `c0` moves then. */
export function customersOf(round: number): { readonly name: string; readonly city: string }[] {
  const cities = round === 0 ? { c0: "Köln", c1: "Oslo", last0: "Rome" } : { c0: "Bern", c2: "Lima", last1: "Kyiv" };
  return Object.entries(cities).map(([name, city]) => ({ name, city }));
}

export function changesOf(round: number): Change[] {
  const [moved, raised, deleted] = ordersOf(0) as [Order, Order, Order];
  const ofOldRows: Change[] = [
    { op: "u", before: moved, after: { ...moved, customer: "c0" } },
    { op: "u", before: raised, after: { ...raised, cents: 99_999 } },
    { op: "d", before: deleted, after: null },
  ];
  return [
    ...(round === 0 ? [] : ofOldRows),
    ...ordersOf(round).map((after): Change => ({ op: "c", before: null, after })),
  ];
}

function changedOrders(round: number): Order[] {
  const orders = new Map<number, Order>();
  for (const { after, before } of upTo(round, changesOf))
    if (after === null) orders.delete(before!.id);
    else orders.set(after.id, after);
  return [...orders.values()];
}

type Rows = readonly (readonly [key: string, value: string])[];

const totals = (table: string): string =>
  `SELECT customer, CONCAT_WS(' ', CAST(COUNT(*) AS STRING), CAST(SUM(cents) AS STRING), CAST(MIN(cents) AS STRING))
   FROM ${table} GROUP BY customer`;
function totalsOf(orders: readonly Order[]): Rows {
  return [...new Set(orders.map(({ customer }) => customer))].map((name) => {
    const own = orders.filter(({ customer }) => customer === name);
    return [name, `${own.length} ${sum(own)} ${Math.min(...own.map(({ cents }) => cents))}`];
  });
}

const joined = (table: string): string =>
  `SELECT CAST(id AS STRING), city || ' ' || CAST(cents AS STRING) FROM ${table} JOIN customers ON customer = name
   ON CONFLICT DO DEDUPLICATE`;
function joinedOf(orders: readonly Order[], round: number): Rows {
  const cities = new Map(upTo(round, customersOf).map(({ city, name }) => [name, city]));
  return orders.flatMap(({ cents, customer, id }) =>
    cities.has(customer) ? [[`${id}`, `${cities.get(customer)} ${cents}`]] : [],
  );
}

/** The watermark is one window behind, so the last window of a round stays open. */
function windowsOf(round: number): Rows {
  const orders = upTo(round, ordersOf);
  return Array.from({ length: (orders.length * orderGapMs) / windowMs - 1 }, (_, second) => {
    const own = orders.filter(({ id }) => Math.floor((id * orderGapMs) / windowMs) === second);
    return [`${second}`, `${own.length} ${sum(own)}`];
  });
}

export interface Query {
  readonly text: string;
  /** The result after this round. Its last row is the last one that the job writes. */
  result(round: number): Rows;
  /** Whether rows are only appended. They are then written exactly once. */
  readonly isAppended?: boolean;
}

export const queries: Readonly<Record<string, Query>> = {
  aggregate: { text: totals("orders"), result: (round) => totalsOf(upTo(round, ordersOf)) },
  join: { text: joined("orders"), result: (round) => joinedOf(upTo(round, ordersOf), round) },
  window: {
    text: `SELECT CAST(SECOND(window_start) AS STRING), CAST(COUNT(*) AS STRING) || ' ' || CAST(SUM(cents) AS STRING)
           FROM TUMBLE(TABLE orders, DESCRIPTOR(placed), INTERVAL '1' SECOND) GROUP BY window_start, window_end`,
    result: windowsOf,
    isAppended: true,
  },
  // A topic as a table, without CREATE TABLE.
  topic: { text: totals("`order-events`"), result: (round) => totalsOf(upTo(round, ordersOf)) },
  "json-changes": { text: totals("json_changes"), result: (round) => totalsOf(changedOrders(round)) },
  "keyless-changes": { text: totals("keyless_changes"), result: (round) => totalsOf(changedOrders(round)) },
  "avro-changes": { text: joined("avro_changes"), result: (round) => joinedOf(changedOrders(round), round) },
};
