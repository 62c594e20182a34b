// npm run bench -- rest: compares the REST proxy with this project's own client, on one broker, with the same records of 1 KiB. Each runs as a program of its
// own, and they take turns.
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin } from "@blumfeld/client";
import { mustRun } from "../../compat/runner/process.ts";
import { type BenchClient, openBlumfeld } from "../clients/client-programs.ts";
import type { Figure } from "../measure.ts";
import { cpuSeconds } from "../process-figures.ts";
import { startServiceProcess } from "../service-process.ts";
import { startSubject } from "../subject.ts";

const here = dirname(fileURLToPath(import.meta.url));
const valueBytes = 1024;

export const restFigures: readonly Figure[] = [
  { name: "produce, own client", unit: "records/s", better: "higher" },
  { name: "produce, REST v2", unit: "records/s", better: "higher" },
  { name: "– of the own client's", unit: "×", better: "higher", least: 0.8 },
  { name: "produce, REST v3 stream", unit: "records/s", better: "higher" },
  { name: "– of the own client's", unit: "×", better: "higher", least: 0.8 },
  { name: "consume, own client", unit: "records/s", better: "higher" },
  { name: "consume, REST v2", unit: "records/s", better: "higher" },
  { name: "– of the own client's", unit: "×", better: "higher", least: 0.6 },
  { name: "processor time of the own client, produce", unit: "µs/record", better: "lower" },
  { name: "processor time of the proxy, produce v2", unit: "µs/record", better: "lower" },
  { name: "processor time of the proxy, produce v3 stream", unit: "µs/record", better: "lower" },
  { name: "processor time of the own client, consume", unit: "µs/record", better: "lower" },
  { name: "processor time of the proxy, consume", unit: "µs/record", better: "lower" },
  ...["produce v2", "produce v3 stream", "consume"].map(
    (what): Figure => ({ name: `processor time of the HTTP client, ${what}`, unit: "µs/record", better: "lower" }),
  ),
];

/** `cpu` and `httpCpu`: the processor time of the proxy and of its HTTP client, in microseconds for each record. */
interface ProxyResult {
  readonly perSecond: number;
  readonly cpu: number;
  readonly httpCpu: number;
}

/** Compares the REST proxy with this project's client, with `count` records. Returns a value for each of `restFigures`. */
export async function measureRest(count: number): Promise<number[]> {
  const native: BenchClient = await openBlumfeld();
  const subject = await startSubject("blumfeld");
  const { bootstrap } = subject.broker;
  try {
    await using proxy = await startServiceProcess("rest", bootstrap);
    await using admin = new Admin({ bootstrapServers: bootstrap });
    const cluster = `/v3/clusters/${(await admin.describeCluster()).clusterId}`;
    await admin.createTopics(["native", "rest", "stream"].map((name) => ({ name, partitions: 4 })));
    const own = async (measure: "produce" | "consume"): Promise<{ perSecond: number; cpu: number }> => {
      const job = { bootstrap, topic: "native", measure, count, valueBytes, atOnce: 1, perSecond: 1 };
      const { cpuMicros, perSecond } = await native.run(job);
      return { perSecond: perSecond!, cpu: cpuMicros! };
    };
    const over = async (topic: string, measure: string): Promise<ProxyResult> => {
      const before = cpuSeconds(proxy.pid);
      const job = { url: proxy.url, cluster, topic, measure, count, valueBytes };
      const output = await mustRun(process.execPath, [join(here, "programs", "rest-client.mjs"), JSON.stringify(job)], {
        deadlineMs: 180_000,
      });
      const { cpuMicros, perSecond } = JSON.parse(output.trim().split("\n").at(-1)!) as {
        cpuMicros: number;
        perSecond: number;
      };
      // Before it measures producing, the program sends a tenth of the records to warm up.
      const handled = measure === "consume" ? count : count * 1.1;
      return { perSecond, cpu: ((cpuSeconds(proxy.pid) - before) / handled) * 1e6, httpCpu: cpuMicros };
    };
    const produced = await own("produce");
    const sent = await over("rest", "produce");
    const streamed = await over("stream", "stream");
    const consumed = await own("consume");
    const read = await over("native", "consume");
    return [
      produced.perSecond,
      sent.perSecond,
      sent.perSecond / produced.perSecond,
      streamed.perSecond,
      streamed.perSecond / produced.perSecond,
      consumed.perSecond,
      read.perSecond,
      read.perSecond / consumed.perSecond,
      produced.cpu,
      sent.cpu,
      streamed.cpu,
      consumed.cpu,
      read.cpu,
      sent.httpCpu,
      streamed.httpCpu,
      read.httpCpu,
    ];
  } finally {
    await subject.stop();
  }
}
