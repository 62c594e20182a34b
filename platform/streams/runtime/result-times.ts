// Keeps the timestamps of a task's results within what their topics accept. An aggregate has the latest time of its
// inputs. So after a fast clock is corrected, the brokers would refuse each update until that time has come.
import { originalTimestampHeader } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import type { RecordCollector } from "../task/sink-operator.ts";

const warningIntervalMs = 3_600_000;

export interface ResultTimeParts {
  readonly aheadMsMax: number | undefined;
  readonly wallClockTime: () => number;
  readonly logger: Pick<Logger, "warn">;
}

/** Returns a collector that gives the present time to each record that is more than `aheadMsMax` ahead. */
export function withBoundedTimes(collector: RecordCollector, parts: ResultTimeParts): RecordCollector {
  const { aheadMsMax, logger, wallClockTime } = parts;
  if (aheadMsMax === undefined) return collector;
  let warnedMs = Number.NEGATIVE_INFINITY;
  const bounded = (topic: string, timestamp: number): number => {
    const nowMs = wallClockTime();
    if (timestamp <= nowMs + aheadMsMax) return timestamp;
    if (Math.abs(nowMs - warnedMs) >= warningIntervalMs) {
      warnedMs = nowMs;
      logger.warn(
        { topic },
        `a result's timestamp ${timestamp} is more than ${aheadMsMax} ms ahead of the clock, so such results are written with the present time; check the clocks of this machine and of the producers`,
      );
    }
    return nowMs;
  };
  return {
    ...collector,
    send: (topic, key, value, timestamp, headers, partition) => {
      const time = bounded(topic, timestamp);
      if (time === timestamp) return collector.send(topic, key, value, time, headers, partition);
      const original = { key: originalTimestampHeader, value: Buffer.from(String(timestamp)) };
      collector.send(topic, key, value, time, [...headers, original], partition);
    },
    // A store may restore the headers of its changelog, so none is added here.
    log: (topic, change) => {
      const timestamp = bounded(topic, change.timestamp);
      collector.log(topic, timestamp === change.timestamp ? change : { ...change, timestamp });
    },
  };
}
