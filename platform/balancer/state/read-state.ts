// Reads the balancer's topic once, with the permissions of whoever asks.
import type { Admin } from "@blumfeld/client";
import { readTable } from "@blumfeld/service/read-table";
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

/**
 * Reads the balancer's whole topic, and asks its group whether an instance is running. The result has the topic's
 * contents, the settings in force (`tuning`), and the balancer's `presence`: "absent" if it has never run, and "hidden"
 * if the user lacks a permission.
 */
export async function readBalancer(admin: Admin): Promise<StoredBalancer> {
  const state = new BalancerState();
  const table = await readTable(admin, balancerTopic, (key, value) => state.apply(key, value));
  const resultWith = (presence: StoredBalancer["presence"]): StoredBalancer => {
    // The status has the settings with which the balancer last ran. Those that operators have stored override them.
    const tuning = tuningOf({ ...state.status.get("now")?.settings, ...Object.fromEntries(state.setting) });
    return { presence, state, tuning, damagedCount: table.damagedCount };
  };
  // Commands must still be able to repair a cluster that has lost this topic's brokers.
  if (table.presence === "offline") return resultWith("stopped");
  if (table.presence !== "present") return resultWith(table.presence);
  const group = (await admin.describeGroups([balancerGroup]))[0]!;
  if (group.error?.code === "GROUP_AUTHORIZATION_FAILED") return resultWith("hidden");
  return resultWith(group.members.length > 0 ? "running" : "stopped");
}
