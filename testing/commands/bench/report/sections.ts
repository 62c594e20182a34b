// The measured sections of docs/reference/performance.md: their text, and which figures they show. The text describes only the
// set-up, so that it stays true whatever a run finds.
import type { Result } from "./result.ts";

export type Section = {
  readonly title: string;
  /** Its measures as the command line names them. */
  readonly names: RegExp;
  /** Its measures as their rows name them, if that differs. */
  readonly measures?: RegExp;
  /** The other product: its name in the table, and the value of `--against` if it needs one. */
  readonly peer?: { readonly title: string; readonly against?: string };
  readonly text: string;
  /**
   * Whether each figure is called `ROW: COLUMN` after its place in the table. Such figures have no peer, and one round
   * is enough for them.
   */
  readonly isGrid?: boolean;
  /** Returns the label of a figure's row, or undefined if the page omits the figure. */
  labelOf(result: Pick<Result, "figure" | "measure">): string | undefined;
};

type Labels = Readonly<Record<string, string>>;

const kafka = { title: "Apache Kafka 4.4", against: "kafka" };
const byFigure =
  (labels: Labels): Section["labelOf"] =>
  ({ figure }) =>
    labels[figure];
const allFigures: Section["labelOf"] = ({ figure }) => figure;

const coreLoads: Labels = {
  "core-plain": "produce, batches of 16 KiB",
  "core-tls": "produce over TLS",
  "core-zstd": "produce with zstd",
  "core-partitions": "produce to 1,000 partitions",
  "core-fetch": "fetch, responses of 1 MiB",
};

const clusterLabels: Labels = {
  "RSS of the three": "memory of the three brokers",
  "brokers' CPU": "CPU use of the brokers",
  "load generator CPU": "CPU use of the clients",
  "JVM compilers' CPU, not counted": "CPU use of the JVMs' compilers, which is not counted",
};

export const sections: readonly Section[] = [
  {
    title: "A replicated cluster, for each core",
    names: /^headline$/,
    peer: kafka,
    text: `Three brokers share one core, and the clients have another. The topic has 100 partitions with three replicas, and
clients and replicas connect with TLS and SCRAM. Java's idempotent producer sends 5,000 JSON records of 300 bytes a second,
20 for each key, with \`acks=all\`, zstd and \`linger.ms=100\`. A group of three Java consumers reads and verifies them.
The benchmark fails unless both products hold that rate with all replicas in sync.

At this rate the batches are small. Both products need less CPU time for a record at higher rates, so the first row is
not the most that a core can handle.`,
    labelOf: byFigure({
      "records for each CPU second of the brokers": "**records for each CPU second of the brokers**",
      "end-to-end p99": "p99 from producer to consumer, including the linger",
      ...clusterLabels,
    }),
  },
  {
    title: "One broker on one core",
    names: /^core-(?!limit)/,
    peer: kafka,
    text: `The load generator has another core, and sends prepared requests with \`acks=1\` as fast as the broker responds. The zstd
batches hold 16 KiB of JSON, and count with that size. A request for the 1,000 partitions has 50 batches of 1 KiB. A
round takes a few seconds, so the data goes to the page cache, and the disk's speed is not measured. The JVM's compilers
may still take up to a tenth of Kafka's core. That lowers its throughput, but is not in its CPU time.`,
    labelOf: ({ figure, measure }) =>
      ({ throughput: coreLoads[measure], "broker CPU": "– CPU time", RSS: "– memory" })[figure],
  },
  {
    title: "The limit of one core",
    names: /^core-limit$/,
    text: `A bare C program gets the same unencrypted batches of 16 KiB. It only receives them, writes them to files and responds,
without a checksum or an index. So it shows how much of a broker's cost is the kernel's. The load generator cannot
keep it busy, so its rate is calculated from its CPU time.`,
    labelOf: byFigure({
      "throughput of a bare program": "receive and write",
      "CPU of a bare program": "– CPU time",
    }),
  },
  {
    title: "Capacity of a very small machine",
    names: /^capacity$/,
    peer: kafka,
    text: `Three brokers and Java's clients all compete for the same cores. They use TLS, SCRAM, zstd, \`acks=all\` and 1,000
partitions with three replicas, and a group reads the records of 300 bytes. The benchmark searches,
to within 9 %, for the highest rate at which for ten seconds the producer keeps up, all replicas stay in sync, and 99 %
of the records arrive within 500 ms. Do not expect this ratio on a larger machine, where each of Kafka's brokers can use
several cores. The benchmark does not suit such a machine, because it sizes each JVM for one core.`,
    labelOf: byFigure({ "highest rate with an end-to-end p99 under 500 ms": "records in a second", ...clusterLabels }),
  },
  {
    title: "A saturated disk",
    names: /^busy-disk$/,
    peer: kafka,
    text: `Three brokers share ext4 on an emulated disk that transfers 50 MB/s and may have 128 MiB of dirty pages. Another writer
keeps it saturated, while producers send 5 MB/s with \`acks=all\`. A round fails unless the disk ran within 5 % of its
speed. The times of acknowledgements vary so widely that either product can be ahead in a run. The JVMs may still be
compiling after their warm-up of a minute. The benchmark needs root, Linux 6.2, FUSE and loop devices.`,
    labelOf: byFigure({
      "ack p50": "median time to an acknowledgement",
      "ack p99": "– p99",
      "Metadata p99": "p99 of a Metadata request, which needs no disk",
      "elections of a controller": "elections of a controller",
      "the disk's throughput": "the disk's throughput",
      "background writer": "the other writer's throughput",
    }),
  },
  {
    title: "Failover",
    names: /^failover$/,
    peer: kafka,
    text: `A leader's process is killed in a cluster of three brokers with default settings. If its whole machine fails instead,
both products [wait for a timeout](../limits/durability.md).`,
    labelOf: allFigures,
  },
  {
    title: "Adding a broker",
    names: /^balance-tail$/,
    text: `A fourth broker joins three that receive 1.8 MB/s with \`acks=all\`, and [the balancer](../run/balancer.md) moves about 120
replicas to it with its default throttle. The four brokers, the balancer and the load share the cores, so part of the
latency is waiting for a CPU.`,
    labelOf: allFigures,
  },
  {
    title: "Starting a broker",
    names: /^start$/,
    text: "The broker starts without data.",
    labelOf: byFigure({
      "start to ready": "`blum start`, until it accepts connections",
      "idle RSS": "– memory while it is idle",
      "startBroker, warm": "`startBroker` in memory, in a program that has started one before",
    }),
  },
  {
    title: "Clients",
    names: /^client-cpu$/,
    peer: { title: "the other client" },
    text: `This is the CPU time for a record of 1 KiB, beside kafkajs and @platformatic/kafka. Of the awaited sends, 1,000 are in
flight at a time. node-rdkafka, which wraps a C library, is a closer competitor for producing; \`bench clients\` includes it.`,
    labelOf: allFigures,
  },
  {
    title: "SQL",
    names: /^sql-q\d+$/,
    measures: /^sql q\d+$/,
    peer: { title: "Apache Flink 2.3", against: "flink" },
    text: `These are queries of the nexmark benchmark; \`bench sql\` runs all 23. Among them, q1 computes a column, q17 aggregates
by key, and q23 joins three tables. Joins that keep many rows, as q23 does, are Blumfeld's weakest case. Both engines
have the parallelism 1, keep their state in memory, and write one checkpoint at the end, which is timed. Flink's heap
may grow to 1 GB, or to 2 GB for queries that keep all bids. Blumfeld also
[copies the checkpoint into the cluster](../sql/failover.md). For q23, the checkpoint and its copy take over half of the time.`,
    labelOf: ({ figure, measure }) =>
      ({ "events in a second of CPU time": `${measure.replace("sql ", "")}: ${figure}`, memory: "– peak memory" })[
        figure
      ],
  },
  {
    title: "Tested sizes",
    names: /^sizes-/,
    isGrid: true,
    text: `Each process has default settings and a heap of 256 MB, and each workload checks its result. The SQL jobs keep all rows
in their state until the input ends. The third figure shows how the CPU time for a row has grown from a tenth of the
rows, which for most queries still fit into memory. A pause is a time in which the process responds to nothing. Larger
sizes were not tested.

One job uses one machine's disk, and a takeover reads its whole state. [Move a job to Flink](../sql/flink-cluster.md) if its
state outgrows that disk, if its takeover would take longer than you can wait, or if its input arrives faster than
the CPU time for a row allows.`,
    labelOf: allFigures,
  },
  {
    title: "From a database to a sum",
    names: /^pipeline-/,
    peer: { title: "the Java stack", against: "java" },
    text: `Capture reads a table of orders from PostgreSQL, and a query sums them by shop. The Java stack is Apache Kafka,
Debezium and Kafka Streams. Both sides work exactly once, write JSON without schemas, and have their defaults otherwise.
The figures are for all processes except PostgreSQL, and each round checks the sums. The backlog has 100,000 rows.`,
    labelOf: ({ figure }) => (figure.includes("packets") ? undefined : figure),
  },
  {
    title: "Distant peers",
    names: /^distance-/,
    text: `A round trip takes 2 ms to the database, 50 ms to the bucket, and 80 ms from the command line to the broker. A database
that [vanishes](../run/network.md) drops all packets, and its name leads to another address. All settings are the defaults,
except for the backup's interval and retention.`,
    labelOf: allFigures,
  },
  {
    title: "Pull queries",
    names: /^ksql-pull$/,
    measures: /^ksql$/,
    text: `A [ksqlDB server](../sql/ksql/README.md) on its own core looks up keys in a table of 61,500 rows, over up to 32 HTTP/1.1
connections or one HTTP/2 connection, without TLS or a login. The table does not change meanwhile. A server that has
just started cannot hold this rate for its first seconds. The p99 over HTTP/2 varies widely between runs.`,
    labelOf: allFigures,
  },
  {
    title: "Change data capture",
    names: /^cdc-postgresql$/,
    peer: { title: "Debezium 3.5", against: "debezium" },
    text: `Blumfeld's worker, and Debezium on Apache Kafka's worker, get the same configuration. Each reads a snapshot of 200,000
rows of PostgreSQL as JSON, and then as many changes from its log. With that configuration, Blumfeld writes exactly once,
in transactions, and Debezium at least once. The delay with default settings is
[in the pipeline's table](#from-a-database-to-a-sum).`,
    labelOf: ({ figure }) => (figure.endsWith("p99") ? undefined : figure.replace(/^.*?: /, "")),
  },
];

export const sectionOf = (measure: string): Section | undefined =>
  sections.find(({ measures, names }) => (measures ?? names).test(measure));
