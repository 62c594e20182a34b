// Decides what a persistent query does with a record that it cannot read, process or write. It skips the record and
// raises a notice, or it fails and remembers the record, so that a user can look at it and have it skipped.

import { createHash } from "node:crypto";
import { isRefusedRecord, KafkaError } from "@blumfeld/client";
import { isRecordsFault } from "@blumfeld/core/base";
import { RegistryCallError, type RegistryClient } from "@blumfeld/registry/client";
import { isKeptByKsqldb } from "@blumfeld/sql/ksql-formats";
import type { ErrorDecision, FailedRecord, StreamsOptions, UnreadableRecord } from "@blumfeld/streams";
import { errorText } from "../../base/errors.ts";
import type { QuerySettings } from "../../base/query-settings.ts";
import type { Source } from "../../catalog/source.ts";
import type { FailedRecordFacts } from "../../client/entities.ts";
import { InvalidTime, UnwritableRecord } from "../../plan/index.ts";
import type { PendingNotices } from "./pending-notices.ts";
import { textLengthMax } from "./processing-log.ts";
import { placeText, type QueryReport, rowText } from "./query-report.ts";

export type ErrorHandlers = Pick<
  StreamsOptions,
  "deserializationErrorHandler" | "processingErrorHandler" | "productionErrorHandler"
>;

export interface RecordFailuresOptions {
  readonly queryId: string;
  readonly sources: readonly Source[];
  readonly settings: QuerySettings;
  readonly report: QueryReport;
  readonly notices: PendingNotices;
  /** The ids of the records that a user has had skipped. */
  readonly skips: readonly string[];
}

/**
 * Whether the next record may succeed. All results of a query have one schema, so what the registry refuses, such as an
 * incompatible schema, it refuses for all of them.
 */
function maySkip(error: unknown): boolean {
  if (!isRecordsFault(error) || error instanceof RegistryCallError) return false;
  return !(error instanceof Error) || maySkip(error.cause);
}

type Failure = UnreadableRecord | FailedRecord;

export class RecordFailures {
  /** The record for which the query was told to fail. */
  failed: FailedRecordFacts | null = null;
  readonly #options: RecordFailuresOptions;

  constructor(options: RecordFailuresOptions) {
    this.#options = options;
  }

  handlersWith(registry: RegistryClient | null): ErrorHandlers {
    return {
      deserializationErrorHandler: (record) => this.#onUnreadable(record, registry),
      processingErrorHandler: (record) => this.#onUnprocessed(record),
      productionErrorHandler: (record) => this.#onUnwritten(record),
    };
  }

  /**
   * Handles a record that Streams could not deserialize, or from which it could not extract a time. A source's record
   * that cannot be deserialized is skipped, unless `ksql.fail.on.deserialization.error` is set. Even with `mustFail`, a
   * record that a user has named in RESUME … SKIP is skipped.
   */
  #onUnreadable(record: UnreadableRecord, registry: RegistryClient | null): ErrorDecision {
    const { report, settings, sources } = this.#options;
    const { error, topic } = record;
    if (!isRecordsFault(error)) return "fail";
    // The record has a time that the brokers would refuse in its results.
    if (error instanceof UnwritableRecord) return this.#onUnwritten(record);
    const source = sources.find((each) => each.topic === topic);
    // A record of an internal topic was readable when it was written, so only a user may decide to lose it.
    if (source === undefined || error instanceof InvalidTime)
      return this.#failOrSkip(record, "unreadable", { mustFail: true });
    report.logUnreadable(record, source, registry);
    if (settings.get("ksql.fail.on.deserialization.error"))
      return this.#failOrSkip(record, "unreadable", { mustFail: true });
    if (isKeptByKsqldb(error)) this.#skip(record, "unreadable");
    else report.count("unreadable", error, placeOf(record));
    return "continue";
  }

  /**
   * Handles a record for which a step of the query has thrown. An error of the registry fails the query, because it
   * would hit every record. UnwritableRecord means that the sink's topic would refuse the result.
   */
  #onUnprocessed(record: FailedRecord): ErrorDecision {
    const { report, settings } = this.#options;
    const { error, processor } = record;
    if (!maySkip(error)) return "fail";
    if (error instanceof UnwritableRecord) return this.#onUnwritten(record);
    report.logUnprocessed(processor, placeOf(record), error);
    const mustFail = error instanceof InvalidTime || settings.get("blumfeld.ksql.fail.on.processing.error");
    return this.#failOrSkip(record, "failed record", { mustFail });
  }

  /** Handles a result that a serde or a broker has refused. It can be skipped only if the cause lies in this record. */
  #onUnwritten(record: Failure): ErrorDecision {
    const { report, settings } = this.#options;
    const { error } = record;
    report.logUnwritten(error);
    const isOfTopic = error instanceof KafkaError && !isRefusedRecord(error) && error.code !== "CORRUPT_MESSAGE";
    if (isOfTopic || !maySkip(error)) return "fail";
    return this.#failOrSkip(record, "unwritable", { mustFail: settings.get("ksql.fail.on.production.error") });
  }

  /**
   * Either fails the query and remembers the record, or skips the record and raises a notice (a stored warning). It
   * fails with `mustFail`, and also if our additions to ksqlDB are switched off. But a record that a user has named in
   * RESUME … SKIP is always skipped.
   */
  #failOrSkip(record: Failure, reason: string, { mustFail }: { readonly mustFail: boolean }): ErrorDecision {
    const { settings, skips } = this.#options;
    const place = placeOf(record);
    const failsByDefault = mustFail || !settings.get("blumfeld.ksql.extensions");
    if (failsByDefault && !skips.includes(recordIdOf(record))) {
      const error = errorText(record.error).slice(0, textLengthMax);
      this.failed ??= {
        id: recordIdOf(record),
        place,
        key: keyOrValueText(record.key),
        value: keyOrValueText(record.value),
        error,
      };
      return "fail";
    }
    this.#skip(record, reason);
    return "continue";
  }

  #skip(record: Failure, reason: string): void {
    const { notices, queryId, report, settings } = this.#options;
    const place = placeOf(record);
    report.count(reason, record.error, place);
    const topic = settings.get("blumfeld.ksql.dead.letter.topic");
    // The error may quote the record, and those who see a notice need not be allowed to read that.
    notices.add({
      subject: "skipped",
      kind: "missing",
      text:
        `Results are missing: the query has skipped records that it could not process or write, most recently ${place}. ` +
        `EXPLAIN ${queryId} shows why${topic ? `, and the topic ${topic} has the records` : ""}. ` +
        "Remove the cause and rebuild the query, or dismiss this notice.",
    });
  }
}

/** Says where a failed record is, for messages. A result that a broker has refused has no offset. */
const placeOf = (record: Failure): string =>
  record.topic === null ? `a result for ${(record as FailedRecord).processor}` : placeText(record);

/**
 * Returns the id by which RESUME … SKIP names a record. It must be the same after a restart, so a record without an
 * offset is identified by a hash of its contents.
 */
function recordIdOf(record: Failure): string {
  const { key, offset, partition, topic, value } = record;
  if (topic !== null) return `${topic}-${partition}@${offset}`;
  const hash = createHash("sha256").update(
    JSON.stringify([keyOrValueText(key), keyOrValueText(value), (value as Buffer | null)?.length]),
  );
  return `result#${hash.digest("hex").slice(0, 16)}`;
}

function keyOrValueText(part: unknown): string | null {
  if (typeof part === "string") return part.slice(0, textLengthMax);
  return Buffer.isBuffer(part) ? part.toString("utf8", 0, textLengthMax) : rowText(part ?? null);
}
