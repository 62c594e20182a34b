// Runs a test case that was recorded with Kafka Streams, and compares the outcome with the recorded one.
import { isDeepStrictEqual } from "node:util";
import type { GoldenCase } from "./golden-case.ts";
import { comparable, runCase } from "./run-case.ts";
import { isBuilt } from "./unbuilt.ts";

/**
 * Returns the names of the parts in which the case's outcome differs from that of Kafka Streams. Null if the outcomes cannot be compared: the case uses what
 * this package does not support, or its recorded outcome comes from a peculiarity of Kafka Streams or of its test driver.
 */
export function differencesOfCase(given: GoldenCase): string[] | null {
  if ("endless" in given.expect || !isBuilt(given) || showsCachedWindows(given)) return null;
  const ours = plain(comparable(runCase(given)));
  const theirs = plain(comparable(given.expect));
  if (failsToOptimize(given) && ours.error === undefined) return null;
  const parts = [...new Set([...Object.keys(ours), ...Object.keys(theirs)])].filter(
    (part) => !isDeepStrictEqual(ours[part], theirs[part]),
  );
  return parts.filter(
    (part) => !(part === "dropped" && joinsByChosenKey(given)) && !(part === "stores" && hasStoresWithHeaders(given)),
  );
}

/** Converts the outcome to JSON and back, so that a missing field and an undefined one are equal. */
const plain = (outcome: unknown): Record<string, unknown> => JSON.parse(JSON.stringify(outcome));

/**
 * Whether the recorded outcome may contain windows that are older than the retention. Kafka Streams can still read and send such windows while they are in a
 * cache.
 */
function showsCachedWindows({ config = {}, topology }: GoldenCase): boolean {
  return Number(config["statestore.cache.max.bytes"] ?? 0) > 0 && topology.some(({ op }) => op === "window");
}

/**
 * Whether Kafka Streams may handle this case wrongly because of the setting `topology.optimization`. With this setting, it cannot build some topologies. And
 * when a stream is joined with itself, it joins each record with itself too, even if the join's windows exclude records of the same time.
 */
function failsToOptimize({ config = {}, expect, topology }: GoldenCase): boolean {
  if (config["topology.optimization"] === undefined) return false;
  const excludesItself = ({ window }: (typeof topology)[number]) => {
    const { after = 0, before = 0 } = (window ?? {}) as { readonly after?: number; readonly before?: number };
    return after < 0 || before < 0;
  };
  return expect.error?.at === "build" || topology.some(excludesItself);
}

/**
 * Whether the test case has a foreign-key join of two tables. For such a join, the two tables send each other messages. Kafka Streams counts some of these
 * messages as dropped although the result lacks nothing, such as an answer to an earlier version of a row. This package does not count them, so the numbers
 * differ.
 */
function joinsByChosenKey({ topology }: GoldenCase): boolean {
  return topology.some(({ on, op }) => on !== undefined && String(op).toLowerCase().endsWith("join"));
}

/**
 * Whether stores may have headers in Kafka Streams and none here. Only stores on disk have headers, and Kafka Streams keeps some stores on disk even if
 * `default.dsl.store` is `in_memory`.
 */
function hasStoresWithHeaders({ config = {} }: GoldenCase): boolean {
  return config["default.dsl.store"] === "in_memory" && config["dsl.store.format"] === "headers";
}
