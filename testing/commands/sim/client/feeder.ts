// The program that writes the input in transactions. It awaits no `send`, aborts some transactions, and puts a record
// that the client or the broker refuses into others.
import { KafkaError, Producer, type ProducerRecord, TransactionError } from "@blumfeld/client";
import type { ClientProcess, SimClientOptions, SimClients } from "../cluster/load/load.ts";
import type { History } from "./history.ts";
import { input, PlannedError, partitionCount } from "./plan.ts";

const requestBytesMax = 20_000;
const refusedRecords: readonly ProducerRecord[] = [
  { topic: input, value: "x".repeat(requestBytesMax) },
  { topic: input, value: "x", partition: partitionCount + 4 },
  { topic: input, value: "x", timestamp: -5 },
  { topic: input, value: 4711 as never },
];

export class Feeder {
  isFinishing = false;
  readonly #clients: SimClients;
  readonly #history: History;
  #recordCount = 0;

  constructor(clients: SimClients, history: History) {
    this.#clients = clients;
    this.#history = history;
  }

  async run(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.#clients;
    process.isKillable = false;
    const producer = new Producer({ ...options, transactionalId: "feeder", requestBytesMax, blockMsMax: 1500 });
    await producer.initTransactions();
    while (!this.isFinishing) {
      await this.#writeSome(producer);
      await this.#clients.sleep(process, world.between(50, 700));
    }
    await producer.close();
  }

  async #writeSome(producer: Producer): Promise<void> {
    const { world } = this.#clients;
    const values = Array.from({ length: world.between(1, 14) }, () => `record ${this.#recordCount++}`);
    const isAborted = world.chance(0.15);
    const refused = world.chance(0.1) ? world.pick(refusedRecords) : undefined;
    try {
      await producer.transaction(async (transaction) => {
        const sent = values.map((value) =>
          transaction.send({ topic: input, partition: world.below(partitionCount), key: `${world.below(3)}`, value }),
        );
        if (refused !== undefined) void transaction.send(refused);
        if (!isAborted) return;
        await Promise.all(sent);
        throw new PlannedError();
      });
    } catch (error) {
      if (error instanceof TransactionError && error.fate !== "abort") throw error;
      if (!(error instanceof PlannedError || error instanceof KafkaError))
        this.#history.refuse(`the feeder got ${error}`);
      for (const value of values) this.#history.aborted.add(value);
      return;
    }
    if (refused !== undefined) this.#history.refuse("a transaction was committed without a record that was refused");
    for (const value of values) this.#history.acknowledged.add(value);
  }
}
