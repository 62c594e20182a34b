// Builds single batches for tests.
import { controlKey, endTxnMarkerValue, RecordBatchBuilder, RecordBatchView } from "@blumfeld/core/model";

export interface BatchShape {
  readonly atMs?: number;
  readonly value?: string;
  /** With this, the batch is transactional. */
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly marker?: "commit" | "abort";
}

export function batchAt(
  baseOffset: number,
  { atMs = 0, marker, producerEpoch = 0, producerId, value = "v" }: BatchShape = {},
): RecordBatchView {
  const builder = new RecordBatchBuilder();
  if (marker === undefined) builder.append(atMs, null, Buffer.from(value));
  else builder.append(atMs, controlKey(marker), endTxnMarkerValue(0));
  const producer = producerId !== undefined && { transactional: true, producerId, producerEpoch, baseSequence: 0 };
  return new RecordBatchView(builder.build({ baseOffset, control: marker !== undefined, ...producer }), 0);
}
