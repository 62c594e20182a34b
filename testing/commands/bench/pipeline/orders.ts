// Inserts orders of one cent into PostgreSQL, and watches when the sums by shop show each of them.
import { setTimeout as delay } from "node:timers/promises";
import { Consumer } from "@blumfeld/client";
import pg from "pg";
import { databasePassword } from "../../compat/connect/databases.ts";

const shopCount = 10;
const sumsMsMax = 300_000;
/** A higher rate has several rows in a transaction. */
const commitsPerSecondMax = 200;

export class Orders {
  readonly #database: pg.Client;
  /** For each shop, when each of its orders was sent to the database. */
  readonly #sentMs = Array.from({ length: shopCount }, (): number[] => []);
  /** The newest sum of each shop in each output. */
  readonly #sums = new Map<string, number[]>();
  #count = 0;
  #delaysMs: number[] = [];
  #consumer: Consumer | null = null;
  #failure: unknown = null;

  private constructor(database: pg.Client) {
    this.#database = database;
  }

  /** Creates the table. It gets an order of no cents for each shop, so that capture creates its topic. */
  static async create(port: number): Promise<Orders> {
    const database = new pg.Client({ host: "127.0.0.1", port, user: "postgres", password: databasePassword });
    await database.connect();
    await database.query("CREATE TABLE orders (id serial PRIMARY KEY, shop text, cents int)");
    await database.query(`INSERT INTO orders (shop, cents) SELECT i, 0 FROM generate_series(0, ${shopCount - 1}) i`);
    return new Orders(database);
  }

  async watch(bootstrap: string, outputs: readonly string[]): Promise<void> {
    for (const output of outputs) this.#sums.set(output, new Array<number>(shopCount).fill(-1));
    this.#consumer = new Consumer({ bootstrapServers: bootstrap, isolationLevel: "read_committed" });
    await this.#consumer.assignTopics(outputs, "beginning");
    this.#read(this.#consumer).catch((error: unknown) => {
      this.#failure = error;
    });
    await this.summed();
  }

  /** Inserts this many orders in one transaction. */
  async insert(count: number): Promise<void> {
    const first = this.#count;
    const nowMs = performance.now();
    for (; this.#count < first + count; this.#count++) this.#sentMs[this.#count % shopCount]!.push(nowMs);
    const text = `INSERT INTO orders (shop, cents) SELECT i % ${shopCount}, 1 FROM generate_series($1::int, $2::int) i`;
    await this.#database.query({ name: "insert", text, values: [first, this.#count - 1] });
  }

  async insertSteadily(rowsPerSecond: number, seconds: number): Promise<void> {
    const step = Math.ceil(rowsPerSecond / commitsPerSecondMax);
    const beganMs = performance.now();
    for (let done = 0; done < rowsPerSecond * seconds; done += step) {
      await delay(Math.max(0, beganMs + (done * 1000) / rowsPerSecond - performance.now()));
      await this.insert(step);
    }
  }

  /** Resolves when every sum is right, with the delays of the orders since the last call, in ascending order. */
  async summed(): Promise<number[]> {
    const isRight = (sums: readonly number[]) => sums.every((sum, shop) => sum === this.#sentMs[shop]!.length);
    const endMs = performance.now() + sumsMsMax;
    while (![...this.#sums.values()].every(isRight)) {
      if (this.#failure !== null) throw this.#failure;
      if (performance.now() > endMs) throw new Error(`the sums of ${this.#count} orders are still too low`);
      await delay(20);
    }
    return this.#delaysMs.splice(0).sort((one, other) => one - other);
  }

  async close(): Promise<void> {
    await this.#consumer?.close();
    await this.#database.end();
  }

  async #read(consumer: Consumer): Promise<void> {
    for await (const message of consumer.messages()) {
      const shop = Number(message.keyText());
      const { cents } = JSON.parse(message.valueText()!) as { cents: number };
      const sums = this.#sums.get(message.topic)!;
      const sentMs = this.#sentMs[shop]!;
      if (cents > sentMs.length || cents < sums[shop]!)
        throw new Error(`${message.topic} has ${cents} after ${sums[shop]} for a shop with ${sentMs.length} orders`);
      const nowMs = performance.now();
      for (let at = Math.max(0, sums[shop]!); at < cents; at++) this.#delaysMs.push(nowMs - sentMs[at]!);
      sums[shop] = cents;
    }
  }
}
