// Runs a query's topology on Streams' test driver, between the topics of a cluster in memory.
import { bytes, type Serde } from "@blumfeld/client";
import type { Topology } from "@blumfeld/streams";
import { TopologyTestDriver } from "@blumfeld/streams/test-driver";
import type { QuerySettings } from "../base/query-settings.ts";
import type { Source } from "../catalog/source.ts";
import { InvalidTime, offsetResetOf } from "../plan/index.ts";
import type { MemoryCluster, MemoryRecord } from "./memory-cluster.ts";

export interface MemoryQueryOptions {
  readonly id: string;
  readonly sources: readonly Source[];
  readonly sink: Source | null;
  readonly settings: QuerySettings;
  readonly skipsEarlierRecords?: boolean;
}

const raw = { key: bytes() as Serde<Buffer>, value: bytes() as Serde<Buffer> };

/** By topic: whether a query is to read the record at this index of the log. */
type Starts = ReadonlyMap<string, (record: MemoryRecord, index: number) => boolean>;

/** Returns, for each source's topic, the test of whether a query that starts now reads a record of the log. */
export function startsOf(cluster: MemoryCluster, sources: readonly Source[], settings: QuerySettings): Starts {
  const startOf = (source: Source) => {
    // A source of another type than the first is a table in which a stream looks rows up. It ignores a start time.
    const reset = offsetResetOf({ source }, settings, { isLookedUp: source.type !== sources[0]!.type });
    const first = reset === "latest" ? cluster.log.length : cluster.startOf(source.topic);
    const timeMin = typeof reset === "object" && "timestamp" in reset ? reset.timestamp : Number.NEGATIVE_INFINITY;
    return (record: MemoryRecord, index: number) => index >= first && record.timestamp >= timeMin;
  };
  return new Map(sources.map((source) => [source.topic, startOf(source)]));
}

export class MemoryQuery {
  readonly driver: TopologyTestDriver;
  readonly #cluster: MemoryCluster;
  readonly #sink: Source | null;
  readonly #starts: Starts;
  #next: number;

  constructor(
    cluster: MemoryCluster,
    topology: Topology,
    { id, settings, sink, skipsEarlierRecords, sources }: MemoryQueryOptions,
  ) {
    const mustFail = settings.get("ksql.fail.on.deserialization.error");
    this.driver = new TopologyTestDriver(topology, {
      applicationId: `_confluent-ksql-test_query_${id}`,
      cacheBytesMax: 0,
      deserializationErrorHandler: ({ error }) => (mustFail || error instanceof InvalidTime ? "fail" : "continue"),
    });
    this.#cluster = cluster;
    this.#sink = sink;
    this.#starts = startsOf(cluster, sources, settings);
    this.#next = skipsEarlierRecords === true ? cluster.log.length : 0;
  }

  reads(topic: string): boolean {
    return this.#starts.has(topic);
  }

  /** Processes a record to the end, and appends the results to the log. Rejects if the query fails. */
  async process(record: MemoryRecord): Promise<void> {
    this.driver.createInputTopic(record.topic, raw).pipeRecord(record);
    await this.driver.settled();
    if (this.#sink === null) return;
    const { topic, window } = this.#sink;
    // A windowed key ends with the window's start, or with a session's end and start. They do not affect its partition.
    const windowBytes = window === null ? 0 : window.sizeMs === null ? 16 : 8;
    for (const result of this.driver.createOutputTopic(topic, raw).readRecordsToList())
      this.#cluster.append({ ...result, topic }, windowBytes);
  }

  /** Processes the records of the log that the query has not seen. Returns whether there were any. */
  async catchUp(): Promise<boolean> {
    const { log } = this.#cluster;
    const isBehind = this.#next < log.length;
    while (this.#next < log.length) {
      const index = this.#next++;
      const record = log[index]!;
      if (this.#starts.get(record.topic)?.(record, index)) await this.process(record);
    }
    return isBehind;
  }
}
