// Connects the registry's state with the topic that stores it, such as `_schemas`: every instance reads the topic, and the leader writes to it. A write is
// complete when this instance has read it back, so that the next request sees its effect.
import { type ClientOptions, KafkaError, Producer } from "@blumfeld/client";
import { TopicTable } from "@blumfeld/service";
import type { AnyRecord } from "../decisions/registry.ts";
import { writeKeyRecord } from "../keys/key-record.ts";
import { OtherKeys } from "../state/other-keys.ts";
import { type KeyAndValue, writeKey, writeRecord } from "../state/record-codec.ts";

export interface RecordStoreOptions {
  readonly client: ClientOptions;
  readonly topic: string;
  readonly replicationFactor: number;
  /** Further settings of the topic, if it has to be created. */
  readonly configs?: Readonly<Record<string, string>>;
  /** The transactional id with which records are written. Among the writers with this id, only the latest can write. */
  readonly transactionalId: string;
  /** Applies a record to the state. Returns it decoded, or null if it is not a record that a registry writes. */
  readonly apply: (key: Buffer | null, value: Buffer | null, timestampMs: number) => AnyRecord | null;
  /** Called where the topic lacks lost records, with the offset behind them. */
  readonly onGivenUp?: (nextOffset: number) => void;
  /** A record without an effect. A new leader writes it to learn where the topic ends. Null if the topic's format has no such record. */
  readonly noOp: AnyRecord | null;
  /** Called when the store gets no more records from the topic, for example because the registry's Kafka user may no longer read it. */
  readonly onError: (error: unknown) => void;
}

export class RecordStore {
  readonly #table: TopicTable;
  readonly #options: RecordStoreOptions;
  readonly #otherKeys: OtherKeys;
  /** The producer that writes the records if the service's Kafka user may not use transactions. Null: the `TopicTable` writes them, in transactions. */
  #plain: Producer | null = null;
  /** True while a write may be in the topic but not yet in this instance's state, because its outcome is unknown. `settle` then reads the topic to its end. */
  #isBehind = false;
  /**
   * The signal with which `leadFor` last made this instance the only writer; null if it has never done so. Each time this instance becomes the leader, it gets
   * a new signal. So if `leadFor` gets the same signal again, it has nothing to do.
   */
  #leading: AbortSignal | null = null;

  private constructor(table: TopicTable, otherKeys: OtherKeys, options: RecordStoreOptions) {
    this.#otherKeys = otherKeys;
    this.#table = table;
    this.#options = options;
  }

  /** Resolves when the state contains everything that is in the topic. */
  static async open(options: RecordStoreOptions): Promise<RecordStore> {
    const { apply, client, configs = {}, onError, replicationFactor, topic, transactionalId } = options;
    let skippedCount = 0;
    const otherKeys = new OtherKeys();
    const table = await TopicTable.open({
      client,
      topic,
      replicationFactor,
      configs,
      replicationFactorMin: 1,
      transactionalId,
      onError,
      onGivenUp: ({ nextOffset }) => options.onGivenUp?.(nextOffset),
      onRecord: ({ key, offset, timestamp, value }) => {
        const record = apply(key, value, timestamp);
        if (record?.type === "no-op") return;
        if (record !== null) return otherKeys.note({ key: key!, value }, keyOf(record));
        skippedCount++;
        client.logger?.warn({ topic, offset, skippedCount }, "skipped a record that is not one of a schema registry");
      },
    });
    return new RecordStore(table, otherKeys, options);
  }

  /** Makes this instance the only writer, and reads everything that earlier writers have written. */
  async lead(): Promise<void> {
    const { client, noOp, topic, transactionalId } = this.#options;
    try {
      await this.#table.claimWrites();
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== "TRANSACTIONAL_ID_AUTHORIZATION_FAILED") throw error;
      client.logger?.warn(
        { transactionalId, topic },
        "writes without transactions: allow this user Write and Describe on the transactional id, so that a former leader can never write again",
      );
      this.#plain ??= new Producer({ ...client, acks: "all", durable: true, allowAutoTopicCreation: false });
      // This record comes after all records that a former leader has sent. When `write` resolves, this instance has read this record, and so all of the former
      // leader's records too.
      if (noOp !== null) await this.write([noOp]);
      else await this.#table.readToEnd();
    }
    this.#isBehind = false;
    await this.#send(this.#otherKeys.missingTombstones());
  }

  /**
   * Makes this instance the only writer, like `lead`, but only once for each time that this instance becomes the leader. `leading`: the signal that this
   * instance got when it became the leader. For a topic that is rarely written to, call this before each write, instead of calling `lead` whenever the leader
   * changes.
   */
  async leadFor(leading: AbortSignal): Promise<void> {
    if (this.#leading === leading) return;
    await this.lead();
    this.#leading = leading;
  }

  /** If the outcome of an earlier write is unknown, for example after a timeout, reads the topic to its end. Call this before handling the next write. */
  async settle(signal: AbortSignal): Promise<void> {
    if (!this.#isBehind) return;
    await this.#table.readToEnd({ signal });
    this.#isBehind = false;
  }

  readToEnd(signal: AbortSignal): Promise<void> {
    return this.#table.readToEnd({ signal });
  }

  write(records: readonly AnyRecord[], signal?: AbortSignal): Promise<void> {
    const written = records.flatMap((record) => this.#otherKeys.withTombstones(keyAndValueOf(record)));
    return this.#send(written, signal);
  }

  async #send(written: readonly KeyAndValue[], signal?: AbortSignal): Promise<void> {
    if (written.length === 0) return;
    this.#isBehind = true;
    if (this.#plain === null) await this.#table.write(written, { signal });
    else {
      await this.#plain.send(written.map((record) => ({ ...record, topic: this.#options.topic })));
      await this.#table.readToEnd({ signal });
    }
    this.#isBehind = false;
  }

  async close(): Promise<void> {
    await Promise.all([this.#table.close(), this.#plain?.close()]);
  }
}

const keyAndValueOf = (record: AnyRecord): KeyAndValue =>
  record.type === "kek" || record.type === "dek" ? writeKeyRecord(record) : writeRecord(record);

const keyOf = (record: AnyRecord): Buffer =>
  record.type === "kek" || record.type === "dek" ? writeKeyRecord(record).key : writeKey(record);
