// The statements that a release's ksqlDB stores, their input in two rounds, and the results that follow from that input.

/** The start of an hour in the year 2100. */
const startMs = Date.UTC(2100, 0, 1);
const secondMs = 1000;

const json = (topic: string): string => `WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON', PARTITIONS=1)`;
const totals = `SELECT customer, COUNT(*) n, SUM(cents) total, AVG(cents) mean, MIN(cents) low, MAX(cents) high,
  COUNT_DISTINCT(cents) prices, COLLECT_LIST(id) ids, TOPK(cents, 2) top, EARLIEST_BY_OFFSET(id) oldest
  FROM orders GROUP BY customer`;
const windowed = (window: string): string =>
  `SELECT customer, COUNT(*) n, SUM(cents) total FROM orders WINDOW ${window} GROUP BY customer`;

export const statements = [
  "CREATE TYPE address AS STRUCT<city STRING, floor INT>",
  `CREATE STREAM orders (customer STRING KEY, id INT, cents INT) ${json("orders")}`,
  `CREATE STREAM payments (id INT, way STRING) ${json("payments")}`,
  `CREATE TABLE customers (name STRING PRIMARY KEY, home address) ${json("customers")}`,
  `CREATE TABLE totals AS ${totals}`,
  `CREATE TABLE restored AS ${totals}`,
  `CREATE TABLE slots AS ${windowed("TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 1 HOUR)")}`,
  `CREATE TABLE visits AS ${windowed("SESSION (30 SECONDS, GRACE PERIOD 1 HOUR)")}`,
  "CREATE TABLE cities AS SELECT home->city city, COUNT(*) n FROM customers GROUP BY home->city",
  `CREATE STREAM paid AS SELECT o.id, o.cents, p.way FROM orders o
     JOIN payments p WITHIN 1 HOUR GRACE PERIOD 1 HOUR ON o.id = p.id`,
  "CREATE STREAM paused AS SELECT customer, id FROM orders WHERE cents < 0",
  "CREATE OR REPLACE STREAM paused AS SELECT customer, id FROM orders WHERE cents > 0",
  `CREATE STREAM dropped (id INT) ${json("dropped")}`,
  "DROP STREAM dropped",
  "ALTER SYSTEM 'ksql.functions.collect_set.limit'='77'",
];

type Order = readonly [id: number, customer: string, cents: number, second: number];
const orders: readonly (readonly Order[])[] = [
  [
    [1, "a", 100, 0],
    [2, "b", 250, 10],
    [3, "a", 300, 20],
    [4, "c", 70, 65],
    [5, "a", 100, 70],
  ],
  // Order 6 falls into a stored window and joins two stored sessions. Its price is one that was counted before.
  [
    [6, "a", 300, 45],
    [7, "b", 50, 80],
    [8, "d", 10, 130],
  ],
];
/** Order 2 is paid after the upgrade and order 7 before it, so the join needs both of its stores. */
const payments: readonly (readonly (readonly [id: number, way: string])[])[] = [
  [
    [1, "card"],
    [7, "advance"],
  ],
  [[2, "cash"]],
];
/** A customer who moves or leaves is subtracted from the city that the table has stored. */
const homes: readonly Readonly<Record<string, string | null>>[] = [
  { a: "Oslo", b: "Oslo", c: "Bern", d: "Bern" },
  { a: "Riga", c: null },
];

export function inputOf(round: number) {
  return [
    ...orders[round]!.map(([id, key, cents, second]) => ({
      topic: "orders",
      key,
      value: JSON.stringify({ id, cents }),
      timestamp: startMs + second * secondMs,
    })),
    ...payments[round]!.map(([id, way]) => ({
      topic: "payments",
      value: JSON.stringify({ id, way }),
      timestamp: startMs,
    })),
    ...Object.entries(homes[round]!).map(([key, city]) => ({
      topic: "customers",
      key,
      value: city === null ? null : JSON.stringify({ home: { city, floor: 1 } }),
      timestamp: startMs + round,
    })),
  ];
}

export interface Pull {
  readonly query: string;
  /** The rows after each round, as JSON. */
  readonly rows: readonly (readonly string[])[];
}

const totalRows = [
  [
    '["a",3,500,166.66666666666666,100,300,2,[1,3,5],[300,100],1]',
    '["b",1,250,250,250,250,1,[2],[250],2]',
    '["c",1,70,70,70,70,1,[4],[70],4]',
  ],
  [
    '["a",4,800,200,100,300,2,[1,3,5,6],[300,300],1]',
    '["b",2,300,150,50,250,2,[2,7],[250,50],2]',
    '["c",1,70,70,70,70,1,[4],[70],4]',
    '["d",1,10,10,10,10,1,[8],[10],8]',
  ],
];
const windowsOf = (table: string): string =>
  `SELECT customer, (WINDOWSTART - ${startMs}) / ${secondMs} s, (WINDOWEND - ${startMs}) / ${secondMs} e, n, total FROM ${table}`;

export const pulls: Readonly<Record<string, Pull>> = {
  totals: { query: "SELECT * FROM totals", rows: totalRows },
  restored: { query: "SELECT * FROM restored", rows: totalRows },
  "one key": { query: "SELECT total FROM totals WHERE customer = 'a'", rows: [["[500]"], ["[800]"]] },
  slots: {
    query: windowsOf("slots"),
    rows: [
      ['["a",0,60,2,400]', '["a",60,120,1,100]', '["b",0,60,1,250]', '["c",60,120,1,70]'],
      [
        '["a",0,60,3,700]',
        '["a",60,120,1,100]',
        '["b",0,60,1,250]',
        '["b",60,120,1,50]',
        '["c",60,120,1,70]',
        '["d",120,180,1,10]',
      ],
    ],
  },
  visits: {
    query: windowsOf("visits"),
    rows: [
      ['["a",0,20,2,400]', '["a",70,70,1,100]', '["b",10,10,1,250]', '["c",65,65,1,70]'],
      ['["a",0,70,4,800]', '["b",10,10,1,250]', '["b",80,80,1,50]', '["c",65,65,1,70]', '["d",130,130,1,10]'],
    ],
  },
  cities: {
    query: "SELECT * FROM cities",
    rows: [
      ['["Oslo",2]', '["Bern",2]'],
      ['["Oslo",1]', '["Bern",1]', '["Riga",1]'],
    ],
  },
  paid: {
    query: "SELECT * FROM paid",
    rows: [['[1,100,"card"]'], ['[1,100,"card"]', '[2,250,"cash"]', '[7,50,"advance"]']],
  },
  paused: {
    query: "SELECT id FROM paused",
    rows: orders.map((_, round) =>
      orders
        .slice(0, round + 1)
        .flat()
        .map(([id]) => `[${id}]`),
    ),
  },
};
