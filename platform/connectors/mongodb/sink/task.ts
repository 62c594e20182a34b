// The task of the sink. When `put` returns, MongoDB has acknowledged every write.

import { RetriableError, type SinkRecord, type SinkTask, type SinkTaskContext } from "@blumfeld/connect";
import { mebibyte, RecentMap } from "@blumfeld/core/base";
import { outgoingOptions } from "@blumfeld/host/transport";
import { BSON, MongoClient, MongoServerError } from "mongodb";
import { refuse } from "../../base/records.ts";
import type { Doc } from "../base/documents.ts";
import { mongoFailureClass } from "../base/failure-class.ts";
import { defaultUri } from "../base/settings.ts";
import { settingsOfTopic, type sinkSettings } from "./settings.ts";
import { type Write, writePlanner } from "./writes.ts";

const commandBytesMax = 16 * mebibyte;
const statementsMax = 1000;
const duplicateKeyCode = 11_000;
/** The field in which each command has its statements. */
const listNames = { insert: "documents", update: "updates", delete: "deletes" };

/** How the records of one topic are written. */
interface Plan {
  readonly settings: Batch["settings"];
  readonly writesOf: (record: SinkRecord) => Write[];
}

/** Consecutive statements for one topic, which are sent in one command. `items` has those that are not written yet. */
interface Batch {
  readonly topic: string;
  readonly settings: ReturnType<typeof settingsOfTopic>;
  readonly command: Write["command"];
  readonly items: { record: SinkRecord; statement: Write["statement"] }[];
  bytes: number;
  /** Whether MongoDB may have carried out a command of this batch whose response was lost. */
  isInDoubt?: boolean;
}

export class MongoSinkTask implements SinkTask {
  readonly #context: SinkTaskContext<typeof sinkSettings>;
  readonly #client: MongoClient;
  /** What is left of a `put` that will be repeated. Generated ids then stay the same. */
  readonly #unwritten = new WeakMap<readonly SinkRecord[], Batch[]>();
  readonly #plans = new RecentMap<string, Plan>(1000);
  #isStopped = false;
  #isLoginDue = true;

  constructor(context: SinkTaskContext<typeof sinkSettings>) {
    this.#context = context;
    this.#client = new MongoClient((context.config["connection.uri"] ?? defaultUri).trim(), outgoingOptions);
  }

  /**
   * Writes the records in their order. After a RetriableError the worker calls this again with the same array. The
   * batches are kept for that call, so it continues with the unwritten statements, and generated ids stay the same.
   */
  async put(records: readonly SinkRecord[]): Promise<void> {
    const batches = this.#unwritten.get(records) ?? (await this.#batchesOf(records));
    this.#unwritten.set(records, batches);
    try {
      // A sink that has never connected must not look current, so it tries its login even without records.
      if (this.#isLoginDue && records.length === 0 && !this.#isStopped) await this.#client.connect();
      this.#isLoginDue = false;
      for (const batch of batches) await this.#write(batch);
    } catch (cause) {
      throw mongoFailureClass(cause) === "unavailable"
        ? new RetriableError(`MongoDB is unavailable: ${(cause as Error).message}`, { cause })
        : cause;
    }
    this.#unwritten.delete(records);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#client.close();
  }

  /** Returns the settings for a topic, which `topic.override.*` may change, and the function that makes its writes. */
  #planOf(topic: string): Plan {
    const cached = this.#plans.get(topic);
    if (cached !== undefined) return cached;
    const settings = settingsOfTopic(this.#context.config, topic);
    const plan = { settings, writesOf: writePlanner(settings) };
    this.#plans.set(topic, plan);
    return plan;
  }

  /**
   * Turns the records into MongoDB statements, and groups consecutive ones of the same topic and command into batches
   * that fit into one request. A record that cannot become a statement is refused: the `errors.*` settings decide
   * whether it goes to the dead letter queue, is skipped, or fails the task.
   */
  async #batchesOf(records: readonly SinkRecord[]): Promise<Batch[]> {
    const batches: Batch[] = [];
    for (const record of records) {
      const { topic } = record;
      let openBatch = batches.at(-1);
      const { settings, writesOf } = this.#planOf(topic);
      const itemsMax = Math.min(settings.get("max.batch.size") || statementsMax, statementsMax);
      try {
        for (const { command, statement } of writesOf(record)) {
          const bytes = BSON.serialize(statement).length;
          if (bytes > commandBytesMax)
            throw new RangeError(`the document has ${bytes} bytes and may have ${commandBytesMax}; remove fields`);
          const fits = (batch: Batch): boolean =>
            batch.topic === topic &&
            batch.command === command &&
            batch.items.length < itemsMax &&
            batch.bytes + bytes <= commandBytesMax;
          if (openBatch === undefined || !fits(openBatch)) {
            openBatch = { topic, settings, command, items: [], bytes: 0 };
            batches.push(openBatch);
          }
          openBatch.items.push({ record, statement });
          openBatch.bytes += bytes;
        }
      } catch (error) {
        await refuse(this.#context, record, (error as Error).message);
      }
    }
    return batches;
  }

  /**
   * Writes a batch, and removes each statement that is done from it. MongoDB stops at the first statement that fails.
   * Its record is refused, and the rest is sent again.
   */
  async #write(batch: Batch): Promise<void> {
    const { command, items, settings, topic } = batch;
    // `isInDoubt` means that an earlier call has sent this batch, and MongoDB may have carried out a part of it.
    const isRepeatedInsert = batch.isInDoubt === true && command === "insert";
    const { journal: j, w = "majority", wtimeoutMS: wtimeout } = this.#client.writeConcern ?? {};
    // The driver connects by itself only once. If MongoDB was unavailable then, all later commands would fail.
    // `connect` also opens a closed client, and a task that the worker has given up must write no more.
    if (!this.#isStopped) await this.#client.connect();
    batch.isInDoubt = true;
    while (items.length > 0) {
      const request = {
        [command]: settings.get("collection") || topic,
        [listNames[command]]: items.map(({ statement }) => statement),
        writeConcern: { w, j, wtimeout },
      };
      const reply = await this.#client
        .db(settings.get("database"))
        .command(request, { ignoreUndefined: true, readPreference: "primary" });
      if (reply.writeConcernError) throw new MongoServerError(reply.writeConcernError);
      const [failure] = reply.writeErrors ?? [];
      if (failure !== undefined) {
        const error = new MongoServerError(failure);
        if (mongoFailureClass(error) !== "record") throw error;
        const { record, statement } = items[failure.index]!;
        // A duplicate key is no failure if an earlier attempt, whose response was lost, has inserted the document.
        const mayBeOwnInsert = isRepeatedInsert && failure.code === duplicateKeyCode;
        const isWritten = mayBeOwnInsert && (await this.#isStored(batch, statement as Doc));
        if (!isWritten) await refuse(this.#context, record, failure.errmsg);
      }
      items.splice(0, failure === undefined ? items.length : failure.index + 1);
    }
  }

  /** Whether the collection has exactly this document. MongoDB stores `_id` as the first field. */
  async #isStored({ settings, topic }: Batch, document: Doc): Promise<boolean> {
    const id = document.get("_id");
    const stored = await this.#client
      .db(settings.get("database"))
      .collection(settings.get("collection") || topic)
      .findOne({ _id: { $eq: id as never } }, { raw: true, readPreference: "primary" });
    const wanted = BSON.serialize(new Map([["_id", id], ...document]), { ignoreUndefined: true });
    return stored instanceof Uint8Array && Buffer.compare(stored, wanted) === 0;
  }
}
