// Applies the transforms of a sink that keeps copies of tables. Such a sink needs what the transforms take out of a
// change record: its position in the database's log, and the truncates.
import type { SinkRecord } from "../api/record.ts";
import { StageError } from "./pipeline.ts";
import { applyTransform, applyTransforms, type TransformStep } from "./transform-chain.ts";

const unwrapping = /ExtractNew(Record|Document)State$/;

export function transformChange(steps: readonly TransformStep[], record: SinkRecord): SinkRecord | null {
  const { op, source } = (record.value ?? {}) as { readonly op?: unknown; readonly source?: unknown };
  if (typeof op !== "string" || typeof source !== "object" || source === null) return applyTransforms(steps, record);
  const result = op === "t" ? transformTruncate(steps, record) : applyTransforms(steps, record);
  if (result === null) return null;
  const { headers, key, keySchema, offset, original, partition, timestamp, timestampType, topic, value, valueSchema } =
    result;
  return {
    topic,
    partition,
    offset,
    timestamp,
    timestampType,
    keySchema,
    key,
    valueSchema,
    value,
    headers,
    original,
    untransformed: record,
  };
}

/** A truncate passes the transforms to get its topic, and a filter may drop it. */
function transformTruncate(steps: readonly TransformStep[], record: SinkRecord): SinkRecord | null {
  let current = record;
  for (const step of steps) {
    try {
      const next = applyTransform(step, current);
      if (next === null && !unwrapping.test(step.className)) return null;
      current = next ?? { ...current, value: null, valueSchema: null };
    } catch (error) {
      // After unwrapping, it has neither a key nor a row, so a transform that needs them has nothing to do.
      if (!(error instanceof StageError) || current.value !== null) throw error;
    }
  }
  return current;
}
