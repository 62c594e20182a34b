// Reads the balancer's topic once, with the permissions of whoever asks.
import type { Admin, LogBatch } from "@blumfeld/client";
import { assert } from "@blumfeld/core/base";
import { type Tuning, tuningOf } from "./settings.ts";
import { BalancerState, balancerGroup, balancerTopic } from "./state.ts";

export interface StoredBalancer {
  /** "absent": no balancer has ever run on this cluster. "hidden": the user may not read its topic or see its group. */
  readonly presence: "absent" | "hidden" | "stopped" | "running";
  readonly state: BalancerState;
  readonly tuning: Tuning;
  /** The invalid records that were skipped. */
  readonly damagedCount: number;
}

const statePartition = { topic: balancerTopic, partition: 0 };
const retriesMax = 3;

/**
 * Reads the balancer's whole topic, and asks its group whether an instance is running. The result has the topic's
 * contents, the settings in force (`tuning`), and the balancer's `presence`: "absent" if it has never run, and "hidden"
 * if the user lacks a permission.
 */
export async function readBalancer(admin: Admin): Promise<StoredBalancer> {
  const state = new BalancerState();
  let damagedCount = 0;
  const resultWith = (presence: StoredBalancer["presence"]): StoredBalancer => {
    // The status has the settings with which the balancer last ran. Those that operators have stored override them.
    const tuning = tuningOf({ ...state.status.get("now")?.settings, ...Object.fromEntries(state.setting) });
    return { presence, state, tuning, damagedCount };
  };
  const { error, partitions } = first(await admin.describeTopics([balancerTopic]));
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return resultWith("absent");
  if (error?.code === "TOPIC_AUTHORIZATION_FAILED") return resultWith("hidden");
  if (error !== null) throw error;
  // Commands must still be able to repair a cluster that has lost this topic's brokers.
  if (first(partitions).leader < 0) return resultWith("stopped");
  let offset = first(await admin.listOffsets([{ ...statePartition, spec: "earliest" }])).offset;
  let retries = 0;
  while (true) {
    const fetched = first(await admin.readLogs([{ ...statePartition, offset }]));
    if (fetched.error?.code === "TOPIC_AUTHORIZATION_FAILED") return resultWith("hidden");
    if (fetched.error !== null) {
      if (!fetched.error.retriable || retries === retriesMax) throw fetched.error;
      retries++;
      // This waits until the partition has a leader again.
      await admin.listOffsets([{ ...statePartition, spec: "latest" }]);
      continue;
    }
    for (const batch of fetched.batches) damagedCount += applyBatch(state, batch);
    if (fetched.nextOffset <= offset || fetched.nextOffset >= fetched.highWatermark) break;
    offset = fetched.nextOffset;
  }
  const group = first(await admin.describeGroups([balancerGroup]));
  if (group.error?.code === "GROUP_AUTHORIZATION_FAILED") return resultWith("hidden");
  return resultWith(group.members.length > 0 ? "running" : "stopped");
}

function first<Result>([result]: readonly Result[]): Result {
  assert(result !== undefined, "what was asked for has a result");
  return result;
}

/**
 * Applies the batch's records to the state, unless it is aborted or a marker. Returns the number of invalid records.
 */
function applyBatch(state: BalancerState, batch: LogBatch): number {
  if (batch.mark !== null || batch.transactionEnd === "aborted") return 0;
  let damagedCount = 0;
  const cursor = batch.cursor();
  while (cursor.next()) {
    try {
      state.apply(cursor.key?.toString() ?? null, cursor.value?.toString() ?? null);
    } catch {
      damagedCount++;
    }
  }
  return damagedCount;
}
