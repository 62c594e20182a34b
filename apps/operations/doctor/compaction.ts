// Checks whether compaction keeps tombstones and transaction markers for a replica. If it does not, there is no finding.
import { groupBy, someOf } from "@blumfeld/core/base";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import type { LogDirState } from "./log-dir-states.ts";

const check = "compaction";

export function checkCompaction(states: readonly Pick<LogDirState, "compactionWaits">[]): Finding[] {
  const waits = states.flatMap(({ compactionWaits }) => compactionWaits);
  return [...groupBy(waits, ({ brokerId }) => brokerId)].map(([brokerId, ofBroker]) => {
    const names = [...new Set(ofBroker.flatMap(({ partitions }) => partitions))].sort();
    const paused = `the removal of tombstones and transaction markers is paused in ${someOf(names)}`;
    if (ofBroker.some(({ isAbsent }) => isAbsent))
      return warning(
        check,
        `${paused}, because the replica on broker ${brokerId} is absent`,
        `start broker ${brokerId}; if it is gone for good, move its replicas with blum cluster reassign`,
      );
    return warning(
      check,
      `${paused}, because broker ${brokerId} has not compacted that far`,
      "check that broker's log and its log.cleaner.enable; for a quiet topic, lower segment.ms and max.compaction.lag.ms",
    );
  });
}
