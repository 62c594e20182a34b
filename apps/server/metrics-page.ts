// Serves the metrics over HTTP: /metrics for Prometheus and /metrics/kminion with KMinion's names. For process supervisors it serves /health, which is 503
// until clients can connect, /in-sync, which is 503 until the node's replicas have caught up too and while it is sick, and /live, which
// answers as long as the event loop runs. Loads the HTTP server only when it is used.

import { type UnreachablePeer, unreachableText } from "@blumfeld/broker/peers";
import { counted } from "@blumfeld/core/base";
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import { type MetricRegistry, metricsContentType } from "@blumfeld/host/metrics";
import { addressRefused } from "./base/start-refused.ts";
import type { Trouble } from "./broker-health.ts";

export interface MetricsPage {
  readonly url: string;
  close(): Promise<void>;
}

interface WatchedNode {
  /** Null while the node starts. */
  readonly started: () => { replicasOutOfSync(): number; troubles(): Trouble[] } | null;
  readonly unreachable: () => readonly UnreachablePeer[];
}

export async function startMetricsPage(
  address: { readonly host: string; readonly port: number },
  { kminion, registry }: { readonly registry: MetricRegistry; readonly kminion: MetricRegistry },
  { started, unreachable }: WatchedNode,
): Promise<MetricsPage> {
  const [{ listenHttp, probePage, probePages }, { measureProcess }] = await Promise.all([
    import("@blumfeld/host/http"),
    import("@blumfeld/host/metrics"),
  ]);
  const listener = await listenHttp(address, {
    "/metrics": async () => ({ contentType: metricsContentType, body: await registry.parts() }),
    "/metrics/kminion": async () => ({ contentType: metricsContentType, body: await kminion.parts() }),
    ...probePages(() => {
      const node = started();
      const troubles = node?.troubles().map(({ text }) => text) ?? [];
      // Supervisors take a node out of service by this status. All brokers may have the same trouble, and still serve.
      if (troubles.length > 0) return probePage(null, `serving, but ${troubles.join("; ")}`);
      return probePage(node === null ? "starting" : null);
    }),
    "/in-sync": () => {
      const node = started();
      if (node === null) return probePage(["starting", ...unreachable().map(unreachableText)].join("\n"));
      const count = node.replicasOutOfSync();
      // A startup probe asks this page, and a cluster with full disks has to start so that topics can be deleted.
      // Likewise a broker has to start so that lost records can be given up.
      const troubles = node
        .troubles()
        .flatMap(({ kind, text }) => (kind === "full disk" || kind === "damage" ? [] : text));
      if (count > 0) troubles.push(`${counted(count, "replica is", "replicas are")} not in sync`);
      return probePage(troubles.length > 0 ? troubles.join("; ") : null);
    },
  }).catch((error: unknown) => {
    throw addressRefused(error, "metrics", address.host, address.port);
  });
  const stopMeasuring = measureProcess(registry);
  return {
    url: `http://${formatHostAndPort(listener.host, listener.port)}/metrics`,
    async close() {
      stopMeasuring();
      await listener.close();
    },
  };
}
