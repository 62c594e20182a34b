// The command line of `npm run check -- bench`.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { blumPath } from "../../support/started-process.ts";

export const usage = `npm run check -- bench [MEASURE…] [options]
  MEASURE           start produce-64k produce-16k produce-single fetch latency catch-up memory partitions (plain: all of these),
                    produce-lz4 produce-snappy produce-zstd produce-gzip produce-idempotent produce-tls fetch-tls
                    produce-tls-small-records (needs kcat) produce-partitions tail-consumers produce-partitions-10k
                    (workloads: all of these). The default is plain and workloads,
                    core-plain core-tls core-zstd core-fetch core-partitions core-limit (needs cc)
                    (per-core: all of these, with one core for the broker and one for the load),
                    idle-groups offset-commit rebalance-classic rebalance-consumer transactions share-group load-offsets
                    (coordinators: all of these),
                    replication followers failover production headline capacity (these four need Java)
                    busy-disk (needs root on Linux 6.2 or newer, FUSE and loop devices)
                    (cluster: all of these, each on three nodes; headline is production on 100 partitions and one core),
                    balance-join (a fourth broker joins and is drained), balance-plan, balance-idle (balance: all of these),
                    balance-tail (balance-join up to the last move, for the latency during the moves),
                    cores: several brokers of blum start --cores beside one,
                    clients: this project's client beside kafkajs, @platformatic/kafka, node-rdkafka, librdkafka (Python) and Java's tools; one by name too:
                    clients-blumfeld, clients-kafkajs …; with --against kafka the broker is Apache Kafka,
                    client-cpu: a short comparison of the CPU time of the clients that are written in JavaScript,
                    security: TLS, log-ins, access control entries, a scrape of the metrics,
                    scrub (the scrubber's CPU share, in one round of a minute),
                    controller (a million partitions in simulation), idle-partitions (20,000 on each of three nodes),
                    registry: Avro and Protobuf beside other libraries, the service beside a bare HTTP server, 100,000 schemas,
                    and producers whose records the broker checks by their schemas; the last alone: validation,
                    fixtures: a test's first record in pytest and JUnit, beside Spring's @EmbeddedKafka,
                    mqtt: the MQTT gateway beside Mosquitto, which keeps nothing on disk,
                    rights: REST, MQTT and Connect with logins, beside the same without,
                    history: the starts of services after a long history; one by name too, such as history-mqtt,
                    repartition: the CPU time of blum topic repartition and of blum mirror for one topic,
                    quiet: the memory, writes and syncs of an idle blum start --with all (needs strace),
                    consumer-memory: what a consumer holds while it is behind; demo: the demo's memory and disk as it ages,
                    queue: workers of a share group with default settings,
                    rest: the REST proxy, on JSON records with keys and headers,
                    log: compaction, recovery, a start with many partitions, group commit,
                    connect: a Connect worker that copies files through a topic; its mirror; its sinks for Elasticsearch and S3
                    beside bare scripts; its memory and start with ten connectors,
                    cdc: changes of PostgreSQL, MariaDB and MySQL through a Connect worker: snapshot, log, delay, memory;
                    one of them: cdc-postgresql, cdc-mariadb, cdc-mysql, cdc-mongodb; cdc-outbox: from a commit to its handler; cdc-avro: PostgreSQL's changes as Avro,
                    cdc-tables: 500 quiet tables on their way into the lake; cdc-topics: the size of a database's topics,
                    lake: the Iceberg sink; one by name too: lake-appends, lake-upserts, lake-age, lake-scan,
                    lake-verify, lake-commits,
                    standby: following a cluster, a switch, a restore, a backup's memory; one by name too: standby-follow,
                    standby-switch, standby-restore, standby-memory,
                    console: the web console in a browser (Chromium has to be on the PATH), beside 10,000 topics,
                    sql: the queries of the nexmark benchmark on a topic, and the wait for a first row; one by name too: sql-q4, sql-first-row,
                    sql-state: a job with more state than memory; sql-checkpoint: the memory and the pauses of a large checkpoint,
                    sizes: large tables with a heap of 256 MB; one by name too: sizes-table, sizes-hop, sizes-lake, sizes-queue,
                    distance: work with a distant database, bucket and broker, and with peers that vanish; one by name too:
                    distance-look-ups, distance-restore, distance-commands, distance-vanished,
                    pipeline: from rows of PostgreSQL to a sum of ksqlDB or SQL, at several rates (needs ss); with one query:
                    pipeline-one; with twenty: pipeline-many,
                    live-table: reading a table by its name, after few and after many updates,
                    state: the state store on disk by itself, with ten million keys; state-large: with a hundred million,
                    streams: applications of Kafka Streams' API; one by name too: streams-filter, streams-count, streams-windows, streams-join,
                    streams-restore, streams-threads (two threads beside one),
                    ksql: ksqlDB's queries beside the same work in Streams, pull queries, idle queries; one by name too: ksql-filter, ksql-count,
                    ksql-join, ksql-pull, ksql-idle
  --against kafka   run the same work on Apache Kafka (fetched with Maven) and print the ratios
  --against tansu   run what it can do of the same work on tansu, a broker in Rust that keeps records in memory (built by cargo)
  --against flink   only with sql: run the same queries on Apache Flink too
  --against java    only with connect, lake, streams or ksql: run the same connectors on Apache Kafka's Connect worker too, or the same applications with Java's
                    Kafka Streams. With pipeline: Apache Kafka, Debezium and Kafka Streams
  --against debezium  only with cdc: run Debezium on Apache Kafka's Connect worker too
  --against mirrormaker  only with standby: let MirrorMaker 2 follow the same load too
  --against bullmq  only with queue: run the same jobs with BullMQ on Redis too (fetched with npm and micromamba)
  --node MAJOR      run Blumfeld and the load on this version of Node, such as 24 (fetched with micromamba)
  --rounds N        rounds of each measure, in turn on each side; the median counts, and the range follows it (default 3)
  --gigabytes N     size of one produce round (default 1; against tansu 0.25)
  --events N        only with sql: the events on which each query is timed (default 1,000,000)
  --parallelism N   only with sql: Blumfeld's parallelism.default, and the partitions of the topic (default 1)
  --quick           one short round: does it run, not how fast
  --broker COMMAND  start our broker by this command line, {props} being its properties file. For a profile:
                    --broker 'node --cpu-prof --cpu-prof-dir=DIRECTORY bin/blum start --config {props}'
  --blum PATH       only with pipeline: measure the program bin/blum of another built checkout
  --write           store each measure when it ends, and update the figures of docs/reference/performance.md and README.md
  --json            the machine and the rows, for a program`;

export type Options = {
  /** The measures and sets of measures that the command line names. */
  readonly names: readonly string[];
  readonly against: string | undefined;
  /** The version of Node to run on. Default: the running one. */
  readonly nodeMajor: number | undefined;
  readonly rounds: number;
  readonly bytes: number | undefined;
  readonly eventCount: number;
  readonly parallelism: number;
  readonly isQuick: boolean;
  /** The command line that starts Blumfeld's broker. */
  readonly command: string | undefined;
  /** The program that starts the pipeline. */
  readonly blum: string;
  readonly isWriting: boolean;
  readonly isJson: boolean;
  readonly isHelp: boolean;
};

function countOf(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${option} ${text}: it must be an integer of at least 1`);
  return Number(text);
}

export function readOptions(): Options {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      against: { type: "string" },
      node: { type: "string" },
      rounds: { type: "string", default: "3" },
      gigabytes: { type: "string" },
      events: { type: "string" },
      parallelism: { type: "string", default: "1" },
      quick: { type: "boolean", default: false },
      broker: { type: "string" },
      blum: { type: "string", default: blumPath },
      write: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  return {
    names: positionals,
    against: values.against,
    nodeMajor: values.node === undefined ? undefined : countOf("--node", values.node),
    rounds: values.quick ? 1 : countOf("--rounds", values.rounds),
    bytes: values.gigabytes === undefined ? undefined : Number(values.gigabytes) * 1e9,
    eventCount: countOf("--events", values.events ?? (values.quick ? "200000" : "1000000")),
    parallelism: countOf("--parallelism", values.parallelism),
    isQuick: values.quick,
    command: values.broker,
    blum: resolve(values.blum),
    isWriting: values.write,
    isJson: values.json,
    isHelp: values.help,
  };
}
