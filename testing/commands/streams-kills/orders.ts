// Writes the orders of the check, and judges the application's results by them.
import type { Message, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { customersTopic, lastOrdersTopic, ordersTopic } from "./plan.ts";

const regionCount = 40;
const chunk = 10_000;
const regionOf = (customer: number): string => `region-${customer % regionCount}`;
const raise = (counts: Map<string, number>, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1).get(key)!;

export class Orders {
  /** What is wrong with the results so far. */
  readonly findings: string[] = [];
  readonly customerCount: number;
  /** How many orders were written. */
  count = 0;
  /** How many results were read, of both topics. */
  resultCount = 0;
  readonly #producer: Producer;
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #isExactlyOnce: boolean;
  /** For each region its number of orders, and for each customer the number of the last one. */
  readonly #expected = new Map<string, number>();
  readonly #results = new Map<string, number>();

  constructor(producer: Producer, customerCount: number, seed: number, isExactlyOnce: boolean) {
    this.#producer = producer;
    this.customerCount = customerCount;
    this.#random = seededRandom(seed);
    this.#isExactlyOnce = isExactlyOnce;
  }

  /** The sum of the regions' counts. */
  get counted(): number {
    return [...this.#results].reduce((sum, [key, count]) => sum + (key.startsWith("region") ? count : 0), 0);
  }

  /** The regions and customers whose results lack orders that were written. */
  get missing(): string[] {
    return [...this.#expected].flatMap(([key, count]) => {
      const result = this.#results.get(key) ?? 0;
      return result < count ? [`${key}: ${result} instead of ${count}`] : [];
    });
  }

  /** The customers have an earlier timestamp than all orders, so the application reads them first. */
  async writeCustomers(): Promise<void> {
    const customers = Array.from({ length: this.customerCount }, (_, customer) => customer);
    await this.#producer.send(
      customers.map((each) => ({ topic: customersTopic, key: `c${each}`, value: regionOf(each), timestamp: 1 })),
    );
  }

  /** `customerOf` gets the index of an order. Default: a random customer. */
  async write(count: number, customerOf = (_: number) => this.#random.below(this.customerCount)): Promise<void> {
    for (let done = 0; done < count; done += chunk) {
      const records = Array.from({ length: Math.min(chunk, count - done) }, (_, at) => {
        const customer = customerOf(done + at);
        const key = `c${customer}`;
        raise(this.#expected, regionOf(customer));
        return { topic: ordersTopic, key, value: String(raise(this.#expected, key)), timestamp: 2 + this.count++ };
      });
      await this.#producer.send(records);
    }
  }

  /** With exactly once, each key must have the results 1, 2, 3 and so on. With at least once, only a gap is wrong. */
  judge({ key, topic, value }: Message): void {
    const name = String(key);
    const result = Number(value!.readBigInt64BE());
    const before = this.#results.get(name) ?? 0;
    if (topic === lastOrdersTopic && result < 0) this.findings.push(`${name}: the state has lost order ${-result}`);
    else if (this.#isExactlyOnce && result !== before + 1)
      this.findings.push(`${name}: ${before} was followed by ${result}`);
    else if (this.#isExactlyOnce && result > this.#expected.get(name)!)
      this.findings.push(`${name} has another result after its last order`);
    this.#results.set(name, result);
    this.resultCount++;
  }
}
