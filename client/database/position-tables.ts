// The two tables of a `run` with the option `database`: a group's position in each partition, and its failed messages.
import { assert } from "@blumfeld/core/base";
import type { TopicPartitionInput } from "../base/records.ts";
import type { Database } from "./database.ts";

export interface Position {
  readonly topicId: string;
  /** The offset of the next message. */
  readonly offset: number;
  /** The leader epoch of the record before it; -1 if unknown. */
  readonly leaderEpoch: number;
}

export interface StoredPosition extends Position {
  /** Grows with each change of the row. */
  readonly version: number;
}

/** Where a message was first read. The timestamp tells it from a message of a deleted topic with the same name. */
export interface MessageIdentity extends TopicPartitionInput {
  readonly offset: number;
  readonly timestamp: number;
}

const keyColumns = "group_id text, topic text, partition integer";
const columnsByTable = {
  blumfeld_positions: `${keyColumns}, topic_id text NOT NULL, next_offset bigint NOT NULL CHECK (next_offset >= 0),
    leader_epoch integer NOT NULL, version bigint NOT NULL DEFAULT 0, PRIMARY KEY (group_id, topic, partition)`,
  blumfeld_failures: `${keyColumns}, message_offset bigint, timestamp_ms bigint, deliveries integer NOT NULL DEFAULT 0,
    failed_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (group_id, topic, partition, message_offset, timestamp_ms)`,
};
const ofPartition = "group_id = $1 AND topic = $2 AND partition = $3";

/** The tables as one transaction sees them. */
export class PositionTables {
  readonly #query: (text: string, values?: readonly string[]) => Promise<readonly unknown[]>;
  readonly #groupId: string;

  constructor(database: Database<unknown>, transaction: unknown, groupId: string) {
    this.#query = (text, values = []) => database.query(transaction, text, values);
    this.#groupId = groupId;
  }

  async create(): Promise<void> {
    for (const [table, columns] of Object.entries(columnsByTable)) {
      // IF NOT EXISTS alone needs the permission to create tables, and fails if two members run it at once.
      if ((await this.#query("SELECT 1 WHERE to_regclass($1) IS NOT NULL", [table])).length > 0) continue;
      await this.#query("SELECT pg_advisory_xact_lock(hashtext('blumfeld_positions'))::text");
      await this.#query(`CREATE TABLE IF NOT EXISTS ${table} (${columns})`);
    }
  }

  async ping(): Promise<void> {
    await this.#query("SELECT 1");
  }

  async read(where: TopicPartitionInput): Promise<StoredPosition | null> {
    // The results have names of one word, which a library's conversion to camel case leaves alone.
    const [row] = await this.#rows(
      `SELECT topic_id AS id, next_offset AS place, leader_epoch AS epoch, version FROM blumfeld_positions WHERE ${ofPartition}`,
      where,
    );
    if (row === undefined) return null;
    const { epoch, id, place, version } = row;
    return { topicId: String(id), offset: Number(place), leaderEpoch: Number(epoch), version: Number(version) };
  }

  async readOrInsert(where: TopicPartitionInput, { leaderEpoch, offset, topicId }: Position): Promise<StoredPosition> {
    const text = `INSERT INTO blumfeld_positions (group_id, topic, partition, topic_id, next_offset, leader_epoch)
      VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING`;
    await this.#rows(text, where, [topicId, offset, leaderEpoch]);
    return (await this.read(where))!;
  }

  /** The fence: resolves with null, and changes nothing, unless the row still is `from`. */
  async move(where: TopicPartitionInput, from: StoredPosition, to: Position): Promise<StoredPosition | null> {
    assert(Number.isSafeInteger(to.offset) && to.offset >= 0, "a stored position is an offset");
    const rows = await this.#rows(
      `UPDATE blumfeld_positions SET topic_id = $4, next_offset = $5, leader_epoch = $6, version = version + 1
        WHERE ${ofPartition} AND next_offset = $7 AND version = $8 RETURNING 1`,
      where,
      [to.topicId, to.offset, to.leaderEpoch, from.offset, from.version],
    );
    return rows.length === 0 ? null : { ...to, version: from.version + 1 };
  }

  async addFailure(message: MessageIdentity): Promise<void> {
    const text = `INSERT INTO blumfeld_failures (group_id, topic, partition, message_offset, timestamp_ms)
      VALUES ($1, $2, $3, $4, $5) ON CONFLICT (group_id, topic, partition, message_offset, timestamp_ms)
      DO UPDATE SET failed_at = excluded.failed_at`;
    await this.#rows(text, message, [message.offset, message.timestamp]);
  }

  /** Forgets the messages that last failed before this time, unless the group has still to pass their originals. */
  async pruneFailures(beforeMs: number): Promise<void> {
    const text = `DELETE FROM blumfeld_failures AS failure WHERE group_id = $1 AND failed_at < $2 AND message_offset <
      (SELECT next_offset FROM blumfeld_positions AS place
        WHERE place.group_id = failure.group_id AND place.topic = failure.topic AND place.partition = failure.partition)`;
    await this.#query(text, [this.#groupId, new Date(beforeMs).toISOString()]);
  }

  /** Counts a delivery of a message that has failed before. Resolves with false if an earlier one has been committed. */
  async claim(message: MessageIdentity): Promise<boolean> {
    const [row] = await this.#rows(
      `UPDATE blumfeld_failures SET deliveries = deliveries + 1
        WHERE ${ofPartition} AND message_offset = $4 AND timestamp_ms = $5 RETURNING deliveries`,
      message,
      [message.offset, message.timestamp],
    );
    return row === undefined || Number(row.deliveries) === 1;
  }

  async #rows(text: string, { partition, topic }: TopicPartitionInput, more: readonly (string | number)[] = []) {
    const values = [this.#groupId, topic, partition, ...more].map(String);
    return (await this.#query(text, values)) as readonly Readonly<Record<string, unknown>>[];
  }
}
