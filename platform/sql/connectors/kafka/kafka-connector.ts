// The connectors `kafka` and `upsert-kafka`: topics as tables.

import { SqlError } from "../../errors.ts";
import type { Format, FormatTable } from "../../formats/format.ts";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import type { Abilities, ConnectedTable, Connector, MetadataColumn } from "../connector.ts";
import { type FormatChoice, type KafkaTableOptions, kafkaTableOptions } from "./kafka-options.ts";
import { KafkaSink } from "./kafka-sink.ts";
import { KafkaSource } from "./kafka-source.ts";
import { columnPlaces, formatTable, recordMetadata } from "./record-columns.ts";
import { RecordReader } from "./record-reader.ts";

export type FindFormat = (name: string) => Format;

interface Formats {
  readonly key: Format | null;
  readonly value: Format;
}

/** The row changes that come when an `upsert-kafka` table is read: for an update only the new row, and for a deletion only the row's key. */
const upserts: readonly RowKind[] = [rowKinds.updateAfter, rowKinds.delete];
const upsertsTaken: readonly RowKind[] = [rowKinds.insert, rowKinds.updateAfter, rowKinds.delete];

function obstacleToWriting(
  { columns }: ConnectedTable,
  { delivery, partitioner, topics }: KafkaTableOptions,
): string | null {
  if (topics.length !== 1 && !columns.some(({ metadata }) => metadata === "topic"))
    return "the table has several topics, so each row must name its own: add a column STRING METADATA FROM 'topic'";
  const needsList = [delivery, partitioner].find((each) => each === "exactly-once" || each === "round-robin");
  if (topics.length > 0 || needsList === undefined) return null;
  return `${needsList} cannot write to a 'topic-pattern': list the topics in 'topic', with semicolons between them`;
}

export function kafkaConnector(findFormat: FindFormat, isUpsert: boolean): Connector {
  const name = isUpsert ? "upsert-kafka" : "kafka";
  const formatsOf = (options: KafkaTableOptions): Formats => ({
    key: options.key === null ? null : findFormat(options.key.name),
    value: findFormat(options.value.name),
  });
  const check = (table: ConnectedTable, options: KafkaTableOptions, formats: Formats): void => {
    const places = columnPlaces(table, options, formats.value);
    const checkOne = (format: Format, { options: own }: FormatChoice, isKey: boolean): void => {
      const rest: Pick<FormatTable, "dropped" | "isKey" | "timeZone" | "topic"> = {
        isKey,
        topic: options.topics[0] ?? null,
        timeZone: "UTC",
        dropped: () => {},
      };
      format.check(formatTable(isKey ? places.keyColumns : places.valueColumns, own, rest));
    };
    if (formats.key !== null) checkOne(formats.key, options.key!, true);
    checkOne(formats.value, options.value, false);
    for (const [format, isKey] of [
      [formats.key, true],
      [formats.value, false],
    ] as const)
      if (format !== null && format.kinds.length > 1 && (isKey || isUpsert))
        throw new SqlError(
          "validate",
          `the format '${format.name}' has updates of its own, so '${name}' cannot use it for ${isKey ? "keys" : "values"}`,
        );
  };
  return {
    name,
    readsInParallel: true,
    abilities(table): Abilities {
      const options = kafkaTableOptions(table, isUpsert);
      const formats = formatsOf(options);
      check(table, options, formats);
      const metadata = new Map<string, MetadataColumn>(recordMetadata);
      for (const [key, type] of formats.value.metadata)
        metadata.set(metadata.has(key) ? `value.${key}` : key, { type, isReadOnly: true });
      if (options.topics.length !== 1) metadata.set("topic", { ...metadata.get("topic")!, isReadOnly: false });
      const whyNotWritten = obstacleToWriting(table, options);
      const canWrite = formats.value.writer !== null && formats.key?.writer !== null && whyNotWritten === null;
      return {
        sends: isUpsert ? upserts : formats.value.kinds,
        deletesByKey: isUpsert,
        ...(isUpsert && { upsertOrigin: ["timestamp", "topic", "partition"] }),
        ...(formats.value.mayRepeat && { repeats: { readsFromBeginning: options.start.at === "earliest" } }),
        isBounded: options.end !== null,
        accepts: canWrite ? (isUpsert ? upsertsTaken : formats.value.kinds) : null,
        ...(whyNotWritten !== null && { whyNotWritten }),
        canReplaceRows: isUpsert && options.topics.length === 1,
        hasLookUp: false,
        metadata,
      };
    },
    source(table, columns, host) {
      const options = kafkaTableOptions(table, isUpsert);
      return new KafkaSource(options, new RecordReader(table, columns, options, formatsOf(options), host), host);
    },
    kafkaOptions: (table) => kafkaTableOptions(table, isUpsert),
    sink(table, host) {
      const options = kafkaTableOptions(table, isUpsert);
      return new KafkaSink(table, options, formatsOf(options), host);
    },
  };
}
