// A load for topics that forget within a second: a compacted one, whose keys are deleted or written in aborted
// transactions, and one with a short retention. No key is used again, so whatever an absent replica brings back stays
// visible.
import { type Admin, type ClientOptions, Producer } from "@blumfeld/client";

export const accountsTopic = "accounts";
export const visitsTopic = "visits";
const deliveryMsMax = 900_000;
const openAccountsMax = 4;

export const quickCompaction = {
  "cleanup.policy": "compact",
  "delete.retention.ms": "100",
  "segment.ms": "100",
  "min.cleanable.dirty.ratio": "0",
};

/** For clusters whose only compacted topics are the accounts and the coordinators' logs. */
export const isCompactedFolder = (folder: string): boolean =>
  /^(accounts|__consumer_offsets|__transaction_state)-/.test(folder);

type Sleep = (ms: number) => Promise<void>;

export class AccountBook {
  confirmedCount = 0;
  isFinishing = false;
  readonly #below: (bound: number) => number;
  /** What became of each key. A key whose last write has an unknown outcome is missing. */
  readonly #fates = new Map<string, "stored" | "deleted" | "aborted">();
  #keyCount = 0;

  constructor(below: (bound: number) => number) {
    this.#below = below;
  }

  createTopics(admin: Admin): Promise<unknown> {
    const shape = { partitions: 1, replicationFactor: 3 };
    return admin.createTopics([
      { ...shape, name: accountsTopic, configs: quickCompaction },
      { ...shape, name: visitsTopic, configs: { "retention.ms": "500", "segment.ms": "500" } },
    ]);
  }

  async storeAndDelete(options: ClientOptions, sleep: Sleep): Promise<void> {
    await using producer = new Producer({ ...options, deliveryTimeoutMs: deliveryMsMax, blockMsMax: deliveryMsMax });
    const open: string[] = [];
    while (!this.isFinishing) {
      const isDeletion = open.length >= openAccountsMax;
      const key = isDeletion ? open.splice(this.#below(open.length), 1)[0]! : `account${this.#keyCount++}`;
      this.#fates.delete(key);
      await producer.send([
        { topic: accountsTopic, key, value: isDeletion ? null : "open" },
        { topic: visitsTopic, value: key },
      ]);
      this.#fates.set(key, isDeletion ? "deleted" : "stored");
      if (!isDeletion) open.push(key);
      this.confirmedCount++;
      await sleep(200 + this.#below(400));
    }
  }

  /** Rejects if a transaction fails. The caller then calls it again. */
  async commitAndAbort(options: ClientOptions, sleep: Sleep): Promise<void> {
    await using producer = new Producer({ ...options, transactionalId: "cashier" });
    await producer.initTransactions();
    const reason = new Error("aborted on purpose");
    while (!this.isFinishing) {
      const key = `payment${this.#keyCount++}`;
      const isAborted = this.#below(2) === 0;
      if (isAborted) this.#fates.set(key, "aborted");
      try {
        await producer.transaction(async (transaction) => {
          await transaction.send({ topic: accountsTopic, key, value: "paid" });
          await sleep(200 + this.#below(700));
          if (isAborted) throw reason;
        });
        this.#fates.set(key, "stored");
      } catch (error) {
        if (error !== reason) throw error;
      }
    }
  }

  /** The keys for which the topic's committed records contradict what the producers were told. */
  wrongKeys(records: readonly { readonly key: Buffer | null; readonly value: Buffer | null }[]): string[] {
    const table = new Map(records.map(({ key, value }) => [String(key), value]));
    return [...this.#fates]
      .filter(([key, fate]) => (table.get(key) != null) !== (fate === "stored"))
      .map(([key, fate]) => `${key} was ${fate}, but is ${fate === "stored" ? "missing" : "back"}`);
  }
}
