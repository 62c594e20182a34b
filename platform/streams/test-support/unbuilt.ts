// Lists what this package does not support of Kafka Streams. The golden cases (tests whose results were recorded from Kafka Streams) that use something in this
// list are left out.
import type { GoldenCase } from "./golden-case.ts";

/** Settings of Kafka Streams of which this package supports only the listed values. Test cases that use another value are skipped. */
const settings: Readonly<Record<string, readonly string[]>> = {
  "upgrade.from": [],
  // Kafka Streams looks for closed windows only once a second, to save work. This package looks for them after every record.
  "__emit.interval.ms.kstreams.windowed.aggregation__": [],
};

/**
 * Test cases that are not run. Their recorded results depend on a peculiarity of Kafka Streams' test driver or on an optimization in Kafka Streams, and not
 * only on the operation that they test.
 */
const habits: ReadonlySet<string> = new Set([
  // Kafka Streams looks for unmatched records only once a second.
  "stream-join-throttle/once-a-second",
  // Kafka's test driver skips records of a global table that cannot be decoded, whatever the application's error handler decides.
  "errors/global-bad-bytes",
  // Kafka Streams does not check how long a store keeps its windows if the program gives it a ready-made store.
  "errors/supplier-retention-too-short",
  // In these cases, the results of Kafka Streams contain windows that are older than the retention, because they are still in a cache.
  ...["generated/302", "generated/381", "generated/443", "generated/595", "generated/758"],
  ...["generated/74", "generated/409", "generated/704"],
]);

export function isBuilt({ config = {}, name }: GoldenCase): boolean {
  if (habits.has(name)) return false;
  return Object.entries(config).every(([setting, value]) => settings[setting]?.includes(value) ?? true);
}
