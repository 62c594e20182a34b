// An Admin whose brokers give scripted reports of damage.
import type { DamagedRange, DamageReport, DamageState } from "@blumfeld/client";
import type { ScrubPorts } from "../scrub-now.ts";

/** Null is the response of a broker without a scrubber. */
export type Scripted = Partial<DamageReport> | Error | null;

const sound: DamageReport = {
  isScrubbing: false,
  checkedBytes: 0,
  totalBytes: 0,
  lastPassMs: null,
  ranges: [],
  strayFolders: [],
  failedMoves: [],
};

export const denial = Object.assign(new Error("not allowed"), { code: "CLUSTER_AUTHORIZATION_FAILED" });

export function range(state: DamageState, more: Partial<DamagedRange> = {}): DamagedRange {
  return { topic: "orders", partition: 0, startOffset: 10, endOffset: 20, state, sinceMs: 0, detail: "why", ...more };
}

/** Brokers count from 1. Each gives its responses in turn, and repeats the last. One without responses is stopped. */
export function damageAdmin(scripts: Scripted[][], settings: Record<string, string> | Error = {}): ScrubPorts["admin"] {
  const nodes = scripts.map((script, index) => ({ nodeId: index + 1, isFenced: script.length === 0 })).reverse();
  return {
    describeCluster: async () => ({ nodes }) as never,
    async describeConfigs() {
      if (settings instanceof Error) throw settings;
      return [{ entries: Object.entries(settings).map(([name, value]) => ({ name, value })) }] as never;
    },
    async describeDamage(brokerId) {
      const script = scripts[brokerId - 1]!;
      const next = script.length > 1 ? script.shift() : script[0];
      if (next instanceof Error) throw next;
      return next ? { ...sound, ...next } : null;
    },
    scrub: async () => {},
  };
}
