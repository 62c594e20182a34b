// What the diagnoses of topics and groups share: their options, the wait between two samples, and offset lookups.

import type { Admin } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { Place } from "../groups/offsets.ts";

export interface SampleOptions {
  /** The time between the two samples. With 0, only what is stored is judged. */
  readonly sampleMs: number;
  /** Called about twice a second while waiting, last with `sampleMs`. */
  readonly onProgress?: (elapsedMs: number) => void | Promise<void>;
  /** Whether the keys of a topic must not be shown. */
  readonly isMasked?: (topic: string) => boolean;
  readonly signal?: AbortSignal;
}

export const sampleMsDefault = 10_000;
export const briefly = { timeoutMs: 5_000 } as const;
export const nameOf = ({ partition, topic }: Place): string => `${topic}-${partition}`;

export async function waitForSample(options: SampleOptions, look?: () => Promise<void>): Promise<void> {
  const { onProgress, sampleMs, signal } = options;
  const steps = Math.ceil(sampleMs / 500);
  for (let step = 1; step <= steps; step++) {
    await sleep(systemTimers, Math.ceil(sampleMs / steps), signal);
    signal?.throwIfAborted();
    await onProgress?.((sampleMs * step) / steps);
    await look?.();
  }
}

/** Offsets by `nameOf`. Partitions that are gone, hidden or without a leader are missing. */
export async function offsetsByName(
  admin: Admin,
  places: readonly Place[],
  which: "earliest" | "earliest-local" | "latest" | "stable",
): Promise<Map<string, number>> {
  const spec = which === "stable" ? "latest" : which;
  const asked = new Map(places.map((one) => [nameOf(one), { topic: one.topic, partition: one.partition, spec }]));
  if (asked.size === 0) return new Map();
  const found = await admin.findOffsets([...asked.values()], { ...briefly, isReadCommitted: which === "stable" });
  return new Map(found.filter(({ error }) => error === null).map((one) => [nameOf(one), one.offset]));
}
