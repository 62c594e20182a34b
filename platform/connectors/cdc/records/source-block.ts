// The field `source` of every record: where in the database a change comes from. Each database's connector adds fields of its own.
import { type Schema, schemaOf, struct } from "@blumfeld/connect";
import { sequenceIn } from "../../base/log-position.ts";
import type { Fields } from "./fields.ts";

/** The version of Debezium whose format the records have. It stands in `source.version`, which some consumers check. */
export const formatVersion = "3.5.0.Final";

/**
 * The values of `source.snapshot` in a record:
 *
 * - `false`: the record is a change from the database's log.
 * - `incremental`: an incremental snapshot has read the row.
 * - `first` and `last`: the first and the last row of an ordinary snapshot.
 * - `first_in_data_collection` and `last_in_data_collection`: the first and the last row of a table in an ordinary snapshot.
 * - `true`: any other row of an ordinary snapshot.
 */
const snapshotMarks = [
  "true",
  "first",
  "first_in_data_collection",
  "last_in_data_collection",
  "last",
  "false",
  "incremental",
] as const;
export type SnapshotMark = (typeof snapshotMarks)[number];

export interface SourceFacts {
  /** When the change was made, in microseconds since 1970. */
  readonly timeUs: bigint;
  readonly snapshot: SnapshotMark;
  /** The name of the database. */
  readonly db: string;
  /** A text by which consumers can order the records of this connector. */
  readonly sequence: string | null;
}

export interface SourceBlockOptions {
  /** The connector's short name, such as `postgresql`. */
  readonly connector: string;
  /** The value of the setting `topic.prefix`. */
  readonly prefix: string;
  /** The schemas of the fields of `source` that only this database's connector has, in order. */
  readonly fields: Readonly<Record<string, Schema>>;
}

export class SourceBlock {
  readonly schema: Schema;
  readonly connector: string;
  /** Which of the database's histories the records come from. See `nextEpoch`. */
  epoch = 0;
  readonly #prefix: string;
  #lastUs = -1n;
  #lastMs = 0n;
  #lastNs = 0n;

  constructor({ connector, fields, prefix }: SourceBlockOptions) {
    this.connector = connector;
    this.#prefix = prefix;
    const optional = { isOptional: true };
    this.schema = struct(
      {
        version: schemaOf("string"),
        connector: schemaOf("string"),
        name: schemaOf("string"),
        ts_ms: schemaOf("int64"),
        snapshot: schemaOf("string", {
          ...optional,
          name: "io.debezium.data.Enum",
          version: 1,
          parameters: { allowed: snapshotMarks.join(",") },
          defaultValue: "false",
        }),
        db: schemaOf("string"),
        sequence: schemaOf("string", optional),
        ts_us: schemaOf("int64", optional),
        ts_ns: schemaOf("int64", optional),
        ...fields,
      },
      { name: `io.debezium.connector.${connector}.Source`, version: 1 },
    );
  }

  /**
   * Completes the field `source`. `own` has the fields that only this database's connector has. The fields that all connectors share are added to `own`, which
   * is then returned.
   */
  fill(own: Fields, { db, sequence, snapshot, timeUs }: SourceFacts): Fields {
    if (timeUs !== this.#lastUs) {
      this.#lastUs = timeUs;
      this.#lastMs = BigInt(Math.floor(Number(timeUs) / 1000));
      this.#lastNs = timeUs * 1000n;
    }
    own.version = formatVersion;
    own.connector = this.connector;
    own.name = this.#prefix;
    own.ts_ms = this.#lastMs;
    own.snapshot = snapshot;
    own.db = db;
    own.sequence = sequenceIn(this.epoch, sequence);
    own.ts_us = timeUs;
    own.ts_ns = this.#lastNs;
    return own;
  }
}
