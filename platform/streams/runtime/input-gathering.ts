// Decides for how long the consumer of an application's inputs lets a steady stream gather.
import { fetchGatherMs } from "@blumfeld/core/base";
import { consumerSettings } from "./client-settings.ts";
import { settingAgainstTransactions } from "./default-guarantee.ts";
import { inputTopics, type TaskPart } from "./group-topology.ts";
import type { KafkaStreamsOptions } from "./options.ts";

export function inputGatherMs(
  streams: Partial<KafkaStreamsOptions>,
  parts: readonly TaskPart[],
  hasPattern: boolean,
): number {
  const { commitIntervalMs = Number.POSITIVE_INFINITY, ports, processingGuarantee } = streams;
  // Without transactions, results are visible at once, which may be why the program has none.
  const isAtLeastOnce =
    processingGuarantee === undefined
      ? settingAgainstTransactions(streams) !== null
      : processingGuarantee === "at_least_once";
  // A join would take an input whose records are gathering for empty, and miss a row that its broker has already.
  const hasSeveralInputs = hasPattern || parts.some((part) => inputTopics(part).length > 1);
  // The timers of a test may stand still.
  if (isAtLeastOnce || hasSeveralInputs || ports?.timers !== undefined) return 0;
  return Math.min(commitIntervalMs, fetchGatherMs(consumerSettings(streams, "mainConsumer")));
}
