// Where data streams can come from: topics, files, and anything else that a program can read.

import type { MessageBatch, Topic, TypedMessage } from "@blumfeld/client";
import { copied, errorMessage, unlessAborted } from "@blumfeld/core/base";
import type { ConnectedTable, ConnectorHost, Source } from "../../connectors/connector.ts";
import { FileSource } from "../../connectors/files/file-source.ts";
import { fileTable } from "../../connectors/files/file-table.ts";
import { lineReading } from "../../connectors/files/line-files.ts";
import { BatchPreparation } from "../../connectors/kafka/batch-preparation.ts";
import { notePosition, positionText } from "../../connectors/kafka/failed-record.ts";
import { kafkaTableOptions } from "../../connectors/kafka/kafka-options.ts";
import { KafkaSource } from "../../connectors/kafka/kafka-source.ts";
import type { BatchReader } from "../../connectors/kafka/record-reader.ts";
import { utf8Text } from "../../formats/base/records.ts";
import type { Awaitable } from "../../operators/elements/index.ts";
import { type RowInput, rowKinds } from "../../operators/index.ts";

/** Something from which `fromSource` of the environment can make a stream. */
export interface StreamSource<T> {
  readonly name: string;
  readonly open: (host: ConnectorHost) => Source;
  /** Whether the source has an end, and needs no other system. Default: false. */
  readonly isFixed?: boolean;
  /** Exists only for the TypeScript compiler: at run time, no source has this property. */
  readonly type?: T;
}

/** Describes a stream's source or sink as a table with these options, because the connectors of SQL read their options from a table. */
export const optionsTable = (name: string, options: Readonly<Record<string, string>>): ConnectedTable => ({
  path: ["streams", "program", name],
  table: {
    kind: "table",
    columns: [],
    watermark: null,
    primaryKey: null,
    partitionKeys: [],
    distribution: null,
    options: new Map(Object.entries(options)),
    comment: null,
  },
  columns: [],
  primaryKey: [],
});

export interface KafkaSourceOptions<Key, Value, T> {
  readonly bootstrapServers: string;
  /** Where a job begins to read when it is started for the first time. "committed": at the offsets of the group `groupId`. Default: "earliest". */
  readonly startingOffsets?: "earliest" | "latest" | "committed" | { readonly timestamp: number };
  /** Whether the stream ends with the records that are in the topic when the job begins. Default: it never ends. */
  readonly isBounded?: boolean;
  /** The consumer group for which each checkpoint commits the offsets, so that tools show how far the job has read. */
  readonly groupId?: string;
  /** Further settings of Kafka's consumer, such as `security.protocol`. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Makes the stream's element from a record. Default: the record's value. */
  readonly elementOf?: (record: TypedMessage<Key, Value>) => Awaitable<T>;
}

/** Reads a topic as a stream. Each partition has its own watermark, and the event time of an element is the timestamp of its record. */
export function kafkaSource<Key, Value, T = Value>(
  topic: Topic<Key, Value>,
  options: KafkaSourceOptions<Key, Value, T>,
): StreamSource<T> {
  const {
    bootstrapServers,
    elementOf,
    groupId,
    isBounded = false,
    properties = {},
    startingOffsets = "earliest",
  } = options;
  const start: Record<string, string> =
    typeof startingOffsets === "object"
      ? { "scan.startup.mode": "timestamp", "scan.startup.timestamp-millis": String(startingOffsets.timestamp) }
      : {
          "scan.startup.mode": `${startingOffsets === "committed" ? "group" : startingOffsets}-offset${startingOffsets === "committed" ? "s" : ""}`,
        };
  const table = optionsTable(topic.name, {
    connector: "kafka",
    topic: topic.name,
    format: "raw",
    "properties.bootstrap.servers": bootstrapServers,
    ...(groupId === undefined ? {} : { "properties.group.id": groupId }),
    ...(isBounded ? { "scan.bounded.mode": "latest-offset" } : {}),
    ...start,
    ...Object.fromEntries(Object.entries(properties).map(([name, value]) => [`properties.${name}`, value])),
  });
  const read = kafkaTableOptions(table, false);
  return {
    name: topic.name,
    open: (host) =>
      new KafkaSource(read, new TopicReader(topic, elementOf ?? (({ value }) => value as never), host), host),
  };
}

/** Decodes the records of a topic with its serdes. */
class TopicReader<Key, Value> implements BatchReader {
  readonly #topic: Topic<Key, Value>;
  readonly #elementOf: (record: TypedMessage<Key, Value>) => unknown;
  readonly #host: ConnectorHost;
  readonly #preparations = new WeakMap<MessageBatch, BatchPreparation>();

  constructor(topic: Topic<Key, Value>, elementOf: (record: TypedMessage<Key, Value>) => unknown, host: ConnectorHost) {
    this.#topic = topic;
    this.#elementOf = elementOf;
    this.#host = host;
  }

  prepare(batch: MessageBatch, until: number): Promise<unknown> | null {
    const { key, value } = this.#topic;
    if (key.prepareRead === undefined && value.prepareRead === undefined) return null;
    const preparation = new BatchPreparation();
    this.#preparations.set(batch, preparation);
    for (const message of batch)
      if (message.offset < until) preparation.add(message.offset, () => this.#topic.read(message).prepare());
    return preparation.ended();
  }

  read(batch: MessageBatch, from: number, until: number, input: RowInput): void {
    const failures = this.#preparations.get(batch)?.failures;
    for (const message of batch) {
      if (message.offset < from) continue;
      if (message.offset >= until) return;
      if (failures?.has(message.offset)) {
        const cause = failures.get(message.offset);
        throw new Error(`${positionText(message)}: ${errorMessage(cause)}`, { cause });
      }
      if (message.valueLength < 0 && this.#topic.value.isNullable !== true) {
        const place = `${message.topic}-${message.partition}, offset ${message.offset}`;
        this.#host.dropped("a record without a value", place);
        continue;
      }
      try {
        input.onRow(rowKinds.insert, [this.#elementOf(this.#topic.read(message)), message.timestamp]);
      } catch (error) {
        notePosition(error, message);
        throw error;
      }
    }
  }
}

export interface FileSourceOptions {
  /** How often the folder is searched for new files, in milliseconds. 0: only once, and the stream ends after the last file. Default: 0. */
  readonly monitorMs?: number;
}

/** Reads the lines of a file, or of all files in a folder. */
export function fileSource(path: string, { monitorMs = 0 }: FileSourceOptions = {}): StreamSource<string> {
  const files = fileTable(
    optionsTable(path, { connector: "filesystem", format: "raw", path, "source.monitor-interval": `${monitorMs} ms` }),
  );
  return {
    name: path,
    isFixed: monitorMs === 0,
    open: (host) =>
      new FileSource(
        files,
        {
          read: lineReading({
            style: "raw",
            isBinary: false,
            toleratesBytes: true,
            isSkipped: (line) => line.length === 0,
            open: () => ({
              reader: { read: (bytes, take) => take(rowKinds.insert, [utf8Text(bytes!, host)]) },
              isHeader: false,
            }),
            advice: () => null,
          }),
          toRow: ([line]) => [line!, null],
          constantsOf: async () => [],
        },
        host,
      ),
  };
}

/** How many elements of a list are delivered at once. */
const chunkLength = 1_000;

/** Makes a source of the values in a list. */
export const collectionSource = <T>(values: readonly T[]): StreamSource<T> => ({
  name: "collection",
  isFixed: true,
  open: () => ({
    async run(output, signal) {
      let position = output.open("elements") ?? 0;
      while (position < values.length && !signal.aborted) {
        const chunk = values.slice(position, position + chunkLength);
        position += chunk.length;
        await output.deliver("elements", position, (input) => {
          // A restart, or another job, reads the same list again.
          for (const value of chunk) input.onRow(rowKinds.insert, [copied(value), null]);
        });
      }
    },
  }),
});

/**
 * Makes a source from a function of the program. `read` is called at the beginning of each run of the job, with the position in the last checkpoint, or 0. It
 * yields each element with the position from which a restarted job must read on after this element.
 */
export const customSource = <T>(
  name: string,
  read: (position: number, signal: AbortSignal) => AsyncIterable<readonly [value: T, position: number]>,
): StreamSource<T> => ({
  name,
  open: () => ({
    async run(output, signal) {
      const elements = read(output.open("elements") ?? 0, signal)[Symbol.asyncIterator]();
      try {
        for (;;) {
          // If the job ends while the program waits for its next element, this wait must end too.
          const { done, value } = await unlessAborted(elements.next(), signal);
          if (done === true) return;
          await output.deliver("elements", value[1], (input) => input.onRow(rowKinds.insert, [copied(value[0]), null]));
        }
      } finally {
        elements.return?.().catch(() => {});
      }
    },
  }),
});
