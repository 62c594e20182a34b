// Writes the answer to one record of a v3 produce request.
import type { RecordMetadata } from "@blumfeld/client";
import { restErrorOf, streamCodeOf } from "../base/errors.ts";
import { timeText } from "../base/time-text.ts";
import type { EncodedPart } from "./part-encoder.ts";

/**
 * The JSON with which the proxy answers a record that Kafka has stored. The opening brace is missing, so that `records:batch` can put the record's id in front.
 */
export function storedText(clusterId: string, stored: RecordMetadata, key: EncodedPart, value: EncodedPart): string {
  const { offset, partition, timestamp, topic } = stored;
  // The names of Kafka topics have no characters that JSON must escape.
  const position = `"topic_name":"${topic}","partition_id":${partition},"offset":${offset}`;
  const keyText = key.report === null ? "" : `,"key":${key.report}`;
  const valueText = value.report === null ? "" : `,"value":${value.report}`;
  return `"error_code":200,"cluster_id":"${clusterId}",${position},"timestamp":"${timeText(timestamp)}"${keyText}${valueText}}`;
}

/** The JSON with which the proxy answers a record that was refused. The opening brace is missing, so that `records:batch` can put the record's id in front. */
export function refusedText(error: unknown): string {
  const told = restErrorOf(error);
  return `"error_code":${streamCodeOf(told)},"message":${JSON.stringify(told.message)}}`;
}
