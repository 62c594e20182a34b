// Sends the rows of a batch to the job, without the records that the job skips.
import type { MessageBatch } from "@blumfeld/client";
import type { RowInput } from "../../operators/index.ts";
import type { ConnectorHost } from "../connector.ts";
import { failedRecordOf, noteContent, positionText } from "./failed-record.ts";
import type { BatchReader } from "./record-reader.ts";

const skippedReason = "the job fails at this record, so it was skipped";

/** Reads the records from the offset `start` up to `end`. Returns the promises of the notices that it has raised. */
export function readBatch(
  reader: BatchReader,
  batch: MessageBatch,
  [start, end]: readonly [start: number, end: number],
  input: RowInput,
  { dropped, skips }: Pick<ConnectorHost, "dropped" | "skips">,
): Promise<void>[] {
  const { partition, topic } = batch;
  const skipped = (skips?.records ?? []).filter((one) => one.topic === topic && one.partition === partition);
  const notices: Promise<void>[] = [];
  const watched = skips?.onUnreadable === undefined ? null : watching(input);
  for (let from = start; from < end;) {
    let offset = skipped.reduce((first, one) => (one.offset >= from ? Math.min(first, one.offset) : first), end);
    try {
      reader.read(batch, from, offset, watched ?? input);
    } catch (error) {
      const record = failedRecordOf(error);
      if (record === null) throw error;
      noteContent(error as Error, record, batch);
      // The operators may have taken a part of the row, so the job has to return to its last checkpoint.
      if (watched === null || watched.isInside || record.offset < from) throw error;
      notices.push(skips!.onUnreadable!(record, error as Error));
      offset = record.offset;
    }
    if (offset >= end || reader.stopIn?.(batch)) break;
    dropped(skippedReason, positionText({ topic, partition, offset }));
    from = offset + 1;
  }
  return notices;
}

/** The same input, which also tells whether an error came out of it. */
function watching(input: RowInput): RowInput & { isInside: boolean } {
  const watched: RowInput & { isInside: boolean } = {
    isInside: false,
    kept: input.kept,
    onRow(kind, row) {
      watched.isInside = true;
      input.onRow(kind, row);
      watched.isInside = false;
    },
    onWatermark: (time) => input.onWatermark(time),
    onIdle: (isIdle) => input.onIdle(isIdle),
  };
  return watched;
}
