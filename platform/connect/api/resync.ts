// What a source of change records offers for reading one of its tables again, and what it must know of its topics.
import type { Config } from "./connector.ts";
import type { SourceRecord } from "./record.ts";

export interface ResyncRequest {
  /** As in the connector's settings, such as `public.orders`. */
  readonly table: string;
  /** Sends the rows without a truncate record before them. Rows that are gone then stay in the table's copies. */
  readonly isRowsOnly: boolean;
}

export interface ResyncProgress extends ResyncRequest {
  readonly id: string;
  /** `done`: Kafka has all records of the reading. */
  readonly state: "waiting" | "reading" | "done" | "failed";
  readonly rows: number;
  /** How many rows the database thinks that the table has; null if it is not known. */
  readonly rowsEstimate: number | null;
  /** Why the reading has failed, with the next step. */
  readonly error: string | null;
}

/** Why a request is not carried out. The message has the next step. */
export interface ResyncRefusal {
  /** `unknown`: the connector does not read this table. `not now`: a later request may succeed. */
  readonly reason: "unknown" | "impossible" | "not now";
  readonly message: string;
}

/** The worker calls these methods at any time, also during a `poll`. */
export interface TableResyncs {
  /** Resolves when the request is stored with the task's offsets, so that it survives a crash. */
  request(request: ResyncRequest): Promise<ResyncProgress | ResyncRefusal>;
  /** The readings that have not ended, and the last ones that have. */
  list(): readonly ResyncProgress[];
}

/**
 * The largest record of a change, 96 MiB. An update has its row twice, and JSON may double a string, so this holds rows
 * of 16 MiB. It stays below the 100 MiB that a broker takes in one request by default.
 */
export const changeBytesMax = 100_663_296;

/** A record that is too large for Kafka, and the setting of its topic or of the producer that says so. */
export interface Oversize {
  readonly topic: string;
  readonly bytes: number;
  readonly setting: "max.message.bytes" | "max.request.size" | "buffer.memory";
  readonly bytesMax: number;
}

/** Tells a source task where its records end up. */
export interface SourceDestinations {
  /** The record's topic after the connector's transforms; null if one of them drops the record. */
  topicOf(record: SourceRecord): string | null;
  /** Whether Kafka refuses records without a key in this topic. A missing topic is created, as for a first record. */
  isCompacted(topic: string): Promise<boolean>;
  /** The worker's settings for the key's and the value's converter, where the connector names none of its own. */
  readonly workerConverters?: Config;
}
