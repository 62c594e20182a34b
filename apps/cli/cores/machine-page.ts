// One /metrics and one /health for all brokers of a machine.
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import { callHttp, listenHttp, probePage, probePages } from "@blumfeld/host/http";
import { metricsContentType } from "@blumfeld/host/metrics";

export interface BrokerPage {
  readonly nodeId: number;
  /** Null while the broker is not ready. */
  readonly metricsUrl: string | null;
}

const responseMsMax = 5_000;

export async function startMachinePage(address: { host: string; port: number }, brokers: () => readonly BrokerPage[]) {
  const ask = (path: string) => Promise.all(brokers().map((broker) => pageOf(broker, path)));
  const metrics = (path: string) => async () => ({
    contentType: metricsContentType,
    body: mergedMetrics(await ask(path)),
  });
  const verdict = (path: string) => async () => {
    const troubles = (await ask(path)).flatMap(({ isOk, nodeId, text }) =>
      isOk ? [] : `broker ${nodeId}: ${text.trim()}`,
    );
    return probePage(troubles.join("\n") || null);
  };
  const { close, host, port } = await listenHttp(address, {
    "/metrics": metrics("/metrics"),
    "/metrics/kminion": metrics("/metrics/kminion"),
    ...probePages(verdict("/health")),
    "/in-sync": verdict("/in-sync"),
  });
  return { url: `http://${formatHostAndPort(host, port)}/metrics`, close };
}

interface Page {
  readonly nodeId: number;
  readonly isOk: boolean;
  readonly text: string;
}

async function pageOf({ metricsUrl, nodeId }: BrokerPage, path: string): Promise<Page> {
  if (metricsUrl === null) return { nodeId, isOk: false, text: "starting" };
  try {
    const response = await callHttp(new URL(path, metricsUrl).href, { timeoutMs: responseMsMax });
    return { nodeId, isOk: response.status === 200, text: response.text() };
  } catch (error) {
    return { nodeId, isOk: false, text: (error as Error).message };
  }
}

/** Prometheus wants each metric once, with its comments and then all of its series. */
function mergedMetrics(pages: readonly Page[]): string[] {
  const up = "blumfeld_broker_up";
  const families = new Map<string, Set<string>>();
  for (const { isOk, nodeId, text } of pages) {
    const own = `# HELP ${up} Whether the broker has responded to this scrape.\n# TYPE ${up} gauge\n${up} ${Number(isOk)}\n`;
    let family = new Set<string>();
    for (const line of (own + (isOk ? text : "")).split("\n")) {
      const name = /^# \w+ (\S+)/.exec(line)?.[1];
      if (name !== undefined) {
        family = families.get(name) ?? new Set();
        families.set(name, family.add(line));
      } else if (line !== "")
        family.add(line.replace(/[{ ]/, (next) => `{broker="${nodeId}"${next === "{" ? "," : "} "}`));
    }
  }
  return [...families.values()].map((lines) => `${[...lines].join("\n")}\n`);
}
