// Topics whose sizes and rates differ by 100 times, and a producer that writes to them at a steady pace.
import { type Admin, Producer } from "@blumfeld/client";

export const partitionCount = 12;
const value = Buffer.alloc(1_000, "x");
const tickMs = 10;

/** `records` and `perSecond` are for each partition. */
export const topics = [
  { name: "archive", records: 20_000, perSecond: 1 },
  { name: "orders", records: 6_000, perSecond: 20 },
  { name: "clicks", records: 2_000, perSecond: 100 },
  { name: "sensors", records: 200, perSecond: 30 },
  { name: "audit", records: 200, perSecond: 1 },
];

export class UnevenLoad implements AsyncDisposable {
  acknowledgedCount = 0;
  readonly #producer: Producer;
  #latenciesMs: number[] = [];
  #failure: unknown = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(bootstrapServers: string) {
    this.#producer = new Producer({ bootstrapServers, acks: "all", lingerMs: 0 });
  }

  async fill(admin: Admin): Promise<void> {
    for (const { name: topic, records } of topics) {
      await admin.createTopic({ name: topic, partitions: partitionCount, replicationFactor: 3 });
      const some = Array.from({ length: 200 * partitionCount }, (_, at) => ({
        topic,
        partition: at % partitionCount,
        value,
      }));
      for (let sent = 0; sent < records; sent += 200) await this.#producer.send(some);
      this.acknowledgedCount += records * partitionCount;
    }
  }

  start(): void {
    const beganMs = performance.now();
    const sent = topics.map(() => 0);
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      const onAcknowledged = (): void => {
        this.acknowledgedCount++;
        this.#latenciesMs.push(performance.now() - nowMs);
      };
      for (const [at, { name: topic, perSecond }] of topics.entries())
        while (sent[at]! < ((nowMs - beganMs) / 1000) * perSecond * partitionCount)
          this.#producer
            .send({ topic, partition: sent[at]!++ % partitionCount, value })
            .then(onAcknowledged, (error) => {
              this.#failure ??= error;
            });
    }, tickMs);
  }

  get latencyCount(): number {
    return this.#latenciesMs.length;
  }

  /** Of the acknowledgements between two values of `latencyCount`. */
  p99Ms(from: number, to = this.latencyCount): number {
    if (this.#failure !== null) throw this.#failure;
    const sorted = Float64Array.from(this.#latenciesMs.slice(from, to)).sort();
    return sorted[Math.floor(0.99 * sorted.length)] ?? Number.NaN;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#producer.close();
  }
}
