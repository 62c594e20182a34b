// A seeded write load on the tables of docs/start/pipeline.md. Its changes move rows between groups, empty groups, change
// keys and set columns to NULL.
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, seededRandom } from "@blumfeld/core/base";
import type { Pool } from "pg";

const cities = ["Prague", "Wien", "Łódź", null];
/** A leap day, a day before 1970, and a day on which clocks are changed in Europe. */
const days = ["2024-02-29", "1969-12-31", "2026-10-25"];
const customerCount = 8;
const orderCount = 300;
/** A load that nobody pauses ends after this many changes. */
const changeCountMax = 50_000;
const pauseMs = 10;

export class ShopLoad {
  changeCount = 0;
  readonly #database: Pool;
  readonly #random: Random;
  #running: Promise<void> = Promise.resolve();
  #isOn = false;

  constructor(database: Pool, seed: number) {
    this.#database = database;
    this.#random = seededRandom(seed);
  }

  /** Makes this many changes at once. */
  async change(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.#database.query(...this.#next());
      this.changeCount++;
    }
  }

  resume(): void {
    this.#isOn = true;
    this.#running = (async () => {
      for (; this.#isOn && this.changeCount < changeCountMax; await sleep(pauseMs)) await this.change(1);
    })();
    // `pause` reports a failure.
    this.#running.catch(() => {});
  }

  async pause(): Promise<void> {
    this.#isOn = false;
    await this.#running;
  }

  #next(): [sql: string, values: unknown[]] {
    const below = (bound: number): number => this.#random.uint32() % bound;
    const oneOf = <Value>(values: readonly Value[]): Value => values[below(values.length)]!;
    const order = 1 + below(orderCount);
    const customer = 1 + below(customerCount);
    const day = oneOf(days);
    const time = `${day} ${below(24)}:${below(60)}:${below(60)}.${String(below(1_000_000)).padStart(6, "0")}`;
    const total = below(8) === 0 ? null : `${below(10) === 0 ? "-" : ""}${below(100_000)}.${below(10)}${below(10)}`;
    const insert: [string, unknown[]] = [
      "INSERT INTO orders VALUES ($1, $2, $3, $4, NULL, $5) ON CONFLICT DO NOTHING",
      [order, customer, day, time, total],
    ];
    const upsertCustomer: [string, unknown[]] = [
      "INSERT INTO customers VALUES ($1, 'a name', $2) ON CONFLICT (id) DO UPDATE SET city = $2",
      [customer, oneOf(cities)],
    ];
    return oneOf<[string, unknown[]]>([
      ...Array.from({ length: 6 }, () => insert),
      ...Array.from({ length: 3 }, () => upsertCustomer),
      ["UPDATE orders SET total = $2, changed_at = $3 WHERE id = $1", [order, total, time]],
      ["UPDATE orders SET paid_at = $2 WHERE id BETWEEN $1 AND $1 + 3", [order, oneOf([`${time}+02`, null])]],
      ["UPDATE orders SET customer_id = $2 WHERE id = $1", [order, customer]],
      ["UPDATE orders SET placed_on = $2 WHERE id = $1", [order, day]],
      [
        "UPDATE orders SET id = $2 WHERE id = $1 AND NOT EXISTS (SELECT FROM orders WHERE id = $2)",
        [order, 1 + below(orderCount)],
      ],
      ["DELETE FROM orders WHERE id BETWEEN $1 AND $1 + 2", [order]],
      ["DELETE FROM customers WHERE id = $1 AND id > 2", [customer]],
    ]);
  }
}
