// Writes records into the outbox table, inside the program's own transaction. The row has the record's final bytes, so
// whatever a schema refuses is refused before the commit, and the relay needs no schema.
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { clientError } from "../base/errors.ts";
import { type Bytes, headerInputs, isBytes, type ProducerRecord } from "../base/records.ts";
import { checkedNumber } from "../connection/options.ts";
import { type AnyRecord, encodeTyped, isTyped, prepareTyped, type TypedRecord } from "../producer/typed-records.ts";
import { type Database, sqlStateOf } from "./database.ts";

/** The options of an `Outbox`. */
export interface OutboxOptions {
  /** The size of the largest record. Keep it below your topics' `max.message.bytes`. Default 1,000,000. */
  readonly recordBytesMax?: number;
}

const recordBytesMaxDefault = 1_000_000;
const headerFramingBytes = 10;
const readyMsDefault = 60_000;
const readyCheckMs = 100;

const insertion = `INSERT INTO public.blumfeld_outbox (topic, key, value, headers, timestamp_ms)
  SELECT $1, decode($2, 'base64'), decode($3, 'base64'), $4,
    coalesce($5::bigint, floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint)
  WHERE txid_current()::text = $6 RETURNING 1`;
const identification = "SELECT txid_current()::text AS id";
const readiness = `SELECT 1 FROM pg_class AS outbox WHERE outbox.oid = to_regclass('public.blumfeld_outbox')
  AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox.oid AND conname = 'relay_has_not_started')`;
/** PostgreSQL's codes for a missing table and a violated constraint. */
const unreadyStates = ["42P01", "23514"];
const unready = "the outbox's relay has never run on this database; declare it under `outbox`, and run `blum apply`";

/** Sends records if, and only if, a transaction of PostgreSQL commits. It needs no connection to a broker. */
export class Outbox<Transaction> {
  readonly #database: Database<Transaction>;
  readonly #recordBytesMax: number;
  /** Each transaction's latest call. A later one waits for it, or it could overtake one that fetches a schema. */
  readonly #latest = new Map<Transaction, Promise<void>>();

  /** `database` comes from `pgDatabase`, `drizzleDatabase` or `kyselyDatabase`. */
  constructor(database: Database<Transaction>, options: OutboxOptions = {}) {
    this.#database = database;
    this.#recordBytesMax = checkedNumber("recordBytesMax", options.recordBytesMax, recordBytesMaxDefault, 1);
  }

  /** Waits until the relay has started for the first time, by default for a minute. Call it outside a transaction. */
  async ready(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    const timeoutMs = checkedNumber("timeoutMs", options.timeoutMs, readyMsDefault, 0);
    const database = this.#database;
    for (let waitedMs = 0; ; waitedMs += readyCheckMs) {
      const rows = await database.transaction((transaction) => database.query(transaction, readiness, []));
      if (rows.length > 0) return;
      if (waitedMs >= timeoutMs) throw clientError("CLIENT_TIMEOUT", `after ${timeoutMs} ms, ${unready}`);
      await sleep(systemTimers, readyCheckMs);
    }
  }

  /** Adds a record of strings or bytes to the transaction. */
  send(transaction: Transaction, record: Omit<ProducerRecord, "partition">): Promise<void>;
  /** Adds a record to the transaction. Rejects with CLIENT_INVALID_ARGUMENT if it does not fit the topic's schema. */
  send<Key, Value, Written = Value>(
    transaction: Transaction,
    record: Omit<TypedRecord<Key, Value, Written>, "partition">,
  ): Promise<void>;
  async send(transaction: Transaction, record: AnyRecord): Promise<void> {
    const inserted = this.#insert(transaction, record, this.#latest.get(transaction));
    this.#latest.set(transaction, inserted);
    try {
      await inserted;
    } finally {
      if (this.#latest.get(transaction) === inserted) this.#latest.delete(transaction);
    }
  }

  async #insert(transaction: Transaction, record: AnyRecord, earlier: Promise<void> | undefined): Promise<void> {
    // The transaction may end while this call waits, and its connection may then serve another one.
    const [[current]] = await Promise.all([this.#database.query(transaction, identification, []), earlier]);
    const { id } = current as { id: string };
    const preparing = isTyped(record) ? prepareTyped(record) : null;
    if (preparing !== null) await preparing;
    const columns = this.#columnsOf(isTyped(record) ? encodeTyped(record) : record);
    const rows = await this.#database.query(transaction, insertion, [...columns, id]).catch((error: unknown) => {
      if (!unreadyStates.includes(sqlStateOf(error) ?? "")) throw error;
      throw clientError("CLIENT_INVALID_OPTION", `${unready}; outbox.ready() waits for it`, error);
    });
    if (rows.length === 0)
      throw clientError(
        "CLIENT_INVALID_ARGUMENT",
        `a record for topic ${columns[0]} was not sent, because its transaction is not open; await outbox.send() between BEGIN and COMMIT`,
      );
  }

  #columnsOf(record: ProducerRecord): (string | null)[] {
    const { key = null, partition, timestamp, topic, value = null } = record;
    const invalid = (why: string) => clientError("CLIENT_INVALID_ARGUMENT", `a record for topic ${topic} ${why}`);
    if (typeof topic !== "string" || !/^(?!\.\.?$)[\w.-]{1,249}$/.test(topic))
      throw invalid("needs a topic name of up to 249 letters, digits, dots, underscores and hyphens");
    if (partition !== undefined) throw invalid("cannot name its partition in an outbox; give it a key");
    if (timestamp !== undefined && !(Number.isSafeInteger(timestamp) && timestamp >= 0))
      throw invalid(`has the timestamp ${timestamp}, which is not an integer of 0 or more`);
    const headers = headerInputs(record.headers);
    if (headers === null || !isBytes(key) || !isBytes(value))
      throw invalid("needs strings, bytes or null as its key, value and headers");
    const parts = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
    const bytes = parts.reduce((sum, part) => sum + Buffer.byteLength(part ?? ""), headers.length * headerFramingBytes);
    if (bytes > this.#recordBytesMax)
      throw invalid(
        `has ${bytes} bytes, but recordBytesMax is ${this.#recordBytesMax}; raise it and the topic's max.message.bytes`,
      );
    const pairs = headers.map((header) => [header.key, base64Of(header.value)]);
    return [topic, base64Of(key), base64Of(value), JSON.stringify(pairs), timestamp?.toString() ?? null];
  }
}

/** The libraries differ in how they pass bytes, but not in how they pass strings. */
function base64Of(bytes: Bytes): string | null {
  return bytes === null ? null : Buffer.from(bytes as Uint8Array).toString("base64");
}
