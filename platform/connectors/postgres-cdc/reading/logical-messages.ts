// Makes records of logical messages, which programs write into the write-ahead log with pg_logical_emit_message. The records go to the topic PREFIX.message.
import { type Config, type Schema, type SourceRecord, schemaOf, struct } from "@blumfeld/connect";
import {
  type BinaryMode,
  binaryType,
  type ChangeRecords,
  type Fields,
  NamePatterns,
  optionalText,
  transactionBlockSchema,
  type ValueType,
} from "../../cdc/index.ts";

import { valueModes } from "../base/settings.ts";

const named = (name: string) => ({ name: `io.debezium.connector.postgresql.${name}`, version: 1 });
const keySchema = struct({ prefix: optionalText }, named("MessageKey"));

/** The name under which transaction metadata counts logical messages. Changes of rows are counted there under the table's name. */
const messageCollection = "message";

export class LogicalMessages {
  readonly #records: ChangeRecords;
  readonly #included: NamePatterns;
  readonly #excluded: NamePatterns;
  readonly #content: ValueType<Buffer>;
  readonly #valueSchema: Schema;

  constructor(records: ChangeRecords, config: Config, sourceSchema: Schema) {
    this.#records = records;
    this.#included = NamePatterns.of(config["message.prefix.include.list"]);
    this.#excluded = NamePatterns.of(config["message.prefix.exclude.list"]);
    this.#content = binaryType(valueModes(config).binary as BinaryMode);
    this.#valueSchema = struct(
      {
        op: schemaOf("string"),
        ts_ms: schemaOf("int64", { isOptional: true }),
        source: sourceSchema,
        transaction: transactionBlockSchema,
        message: struct(
          { prefix: optionalText, content: { ...this.#content.schema, isOptional: true } },
          named("Message"),
        ),
      },
      named("MessageValue"),
    );
  }

  has(prefix: string): boolean {
    return this.#included.isEmpty ? !this.#excluded.matches(prefix) : this.#included.matches(prefix);
  }

  record(
    message: { readonly prefix: string; readonly content: Buffer },
    source: Fields,
    offset: () => object,
  ): SourceRecord {
    const { prefix } = message;
    const transaction = this.#records.transactions?.next(messageCollection) ?? null;
    return {
      topic: this.#records.names.other("message"),
      partition: null,
      timestamp: null,
      keySchema,
      key: { prefix },
      valueSchema: this.#valueSchema,
      value: {
        op: "m",
        ts_ms: BigInt(Date.now()),
        source,
        transaction,
        message: { prefix, content: this.#content.convert(message.content) },
      },
      headers: [],
      sourcePartition: this.#records.partition,
      sourceOffset: this.#records.place(offset() as Record<string, unknown>),
    };
  }
}
