// The times that operators keep across restarts. They are committed with the offsets, in the map in which Kafka Streams
// keeps the times of its final results. An instance in Java ignores the entries that it does not know.

import { murmur3 } from "../codecs/index.ts";
import type { IdleOptions, KeptTime } from "../operators/index.ts";
import type { TaskContext } from "./context.ts";

/** Brokers accept 4,096 characters of metadata for an offset by default, which is 3,072 bytes before Base64. */
const bytesMax = 2400;
/** An entry has the length of its name and the time, beside the name. */
const entryBytes = 12;

const forgotten: KeptTime = { get: () => -1, set: () => {} };

/** `name` begins with the name of a store, so that the time stays with the state when the program changes. */
export function keptTime({ differences, sentTimes }: TaskContext, name: string): KeptTime {
  if (!differences.timesSurviveRestarts) return forgotten;
  // Generated names are long, so a hash stands for the name. No store's name has an "@".
  const key = `@${murmur3(Buffer.from(name)).toString("base64url", 0, 6)}`;
  let hasRoom: boolean | undefined;
  return {
    get: () => sentTimes.get(key) ?? -1,
    set(time) {
      hasRoom ??=
        sentTimes.has(key) || [...sentTimes.keys()].reduce((sum, each) => sum + each.length + entryBytes, 0) < bytesMax;
      if (hasRoom) sentTimes.set(key, time);
    },
  };
}

/** The options with which an operator closes windows by the wall clock. Null if it does not. */
export function idleOptions(task: TaskContext, waitMs: number | undefined): IdleOptions | null {
  if (waitMs === undefined) return null;
  return { waitMs, timers: task.wallClockTimers, isCaughtUp: () => task.isCaughtUp, hasRealClock: task.hasRealClock };
}
