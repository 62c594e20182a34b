// npm run bench [-- MEASURE…] [--against kafka] [--rounds N] [--gigabytes N] [--quick] [--json]
// Measures how fast Blumfeld is and what it costs, and with `--against kafka` the same for Apache Kafka. Tests never assert speed: on shared machines only the
// ratios within one run mean something.
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { parseArgs } from "node:util";
import { brokerMeasures, measuredOnce } from "./broker-measures.ts";
import { type ClientName, clientNames, measureClients } from "./clients/client-measures.ts";
import { clusterRows } from "./cluster-measures.ts";
import { connectMeasureNames, connectRows } from "./connect/connect-measures.ts";
import { consoleFigures, measureConsole } from "./console/console-measures.ts";
import { controllerFigures, idleFigures, measureController, measureIdle } from "./controller-measures.ts";
import {
  coordinatorMeasuredAlone,
  coordinatorMeasures,
  coordinatorProperties,
  coordinatorsMeasuredOnce,
} from "./coordinator-measures.ts";
import { ksqlNames, ksqlRows } from "./ksql/ksql-measures.ts";
import { logFigures, makeSegments, measureLog } from "./log-measures.ts";
import { type Figure, judge, type Measure, promisedRatio, type Row } from "./measure.ts";
import { measureMqtt, mqttFigures } from "./mqtt/mqtt-measures.ts";
import { settlePageCache } from "./page-cache.ts";
import { measureRegistry, registryFigures } from "./registry/registry-measures.ts";
import { measureService, serviceFigures } from "./registry/service-measures.ts";
import { measureValidation, validationFigures } from "./registry/validation-measure.ts";
import { measureRest, restFigures } from "./rest/rest-measures.ts";
import {
  entryFigures,
  measureEntries,
  measureScrape,
  scrapeFigures,
  securityMeasures,
  startSecureSubjects,
} from "./security-measures.ts";
import { measureSqlCheckpoint, sqlCheckpointFigures } from "./sql/checkpoint-measure.ts";
import { sqlNames, sqlRows } from "./sql/sql-measures.ts";
import { measureSqlState, sqlStateFigures } from "./sql/state-measure.ts";
import { measureStart, startFigures } from "./start-measures.ts";
import { measureState, stateFigures } from "./state-measures.ts";
import { streamsNames, streamsRows } from "./streams/streams-measures.ts";
import { type PeerName, type Subject, type SubjectName, startSubject } from "./subject.ts";
import { tansuGaps, tansuSizes } from "./tansu-gaps.ts";

const usage = `npm run bench -- [MEASURE…] [options]
  MEASURE           start produce-64k produce-16k produce-single fetch latency catch-up memory partitions (all of these by default),
                    idle-groups offset-commit rebalance-classic rebalance-consumer transactions share-group load-offsets
                    (coordinators: all of these), cluster (three nodes),
                    clients: this project's client beside kafkajs, @platformatic/kafka, node-rdkafka, librdkafka (Python) and Java's tools; one by name too:
                    clients-blumfeld, clients-kafkajs …; with --against kafka the broker is Apache Kafka,
                    security: TLS, log-ins, access control entries, a scrape of the metrics,
                    controller (a million partitions in simulation), idle-partitions (20,000 on each of three nodes),
                    registry: Avro and Protobuf beside other libraries, the service beside a bare HTTP server, 100,000 schemas,
                    and producers whose records the broker checks by their schemas; the last alone: validation,
                    mqtt: the MQTT gateway beside Mosquitto, which keeps nothing on disk,
                    rest: the REST proxy, on JSON records with keys and headers,
                    log: compaction, recovery, a start with many partitions, group commit,
                    connect: a Connect worker that copies files through a topic; its mirror; its sinks for Elasticsearch and S3
                    beside bare scripts; its memory and start with ten connectors,
                    cdc: changes of PostgreSQL, MariaDB and MySQL through a Connect worker: snapshot, log, delay, memory;
                    one of them: cdc-postgresql, cdc-mariadb, cdc-mysql,
                    console: the web console in a browser (Chromium has to be on the PATH), beside 10,000 topics,
                    sql: the queries of the nexmark benchmark on a topic, and the wait for a first row; one by name too: sql-q4, sql-first-row,
                    sql-state: a job with more state than memory; sql-checkpoint: the memory and the pauses of a large checkpoint,
                    state: the state store on disk by itself, with ten million keys; state-large: with a hundred million,
                    streams: applications of Kafka Streams' API; one by name too: streams-filter, streams-count, streams-windows, streams-join,
                    streams-restore, streams-threads (two threads beside one),
                    ksql: ksqlDB's queries beside the same work in Streams, pull queries, idle queries; one by name too: ksql-filter, ksql-count,
                    ksql-join, ksql-pull, ksql-idle
  --against kafka   run the same work on Apache Kafka (fetched with Maven) and print the ratios
  --against tansu   run what it can do of the same work on tansu, a broker in Rust that keeps records in memory (built by cargo)
  --against flink   only with sql: run the same queries on Apache Flink too
  --against java    only with connect, streams or ksql: run the same connectors on Apache Kafka's Connect worker too, or the same applications with Java's
                    Kafka Streams
  --against debezium  only with cdc: run Debezium on Apache Kafka's Connect worker too
  --rounds N        rounds of each measure, in turn on each side; the median counts (default 3)
  --gigabytes N     size of one produce round (default 1; against tansu 0.25)
  --events N        only with sql: the events on which each query is timed, after a warm-up on half as many (default 1,000,000)
  --parallelism N   only with sql: Blumfeld's parallelism.default, and the partitions of the topic (default 1)
  --quick           one short round: does it run, not how fast
  --broker COMMAND  start our broker by this command line, {props} being its properties file
  --json            rows for a program`;

function format(value: number | undefined): string {
  if (value === undefined) return "";
  if (value >= 1000) return Math.round(value).toLocaleString("en-US");
  return value >= 100 ? value.toFixed(0) : value >= 1 ? value.toFixed(2) : value.toFixed(3);
}

function verdict({ met, missing, notCompared }: Row): string {
  if (missing !== undefined) return `not measured: ${missing}`;
  const parts = met === null ? [] : [met ? "met" : "MISSED"];
  if (notCompared !== undefined) parts.push(`not compared: ${notCompared}`);
  return parts.join("; ");
}

function table(rows: readonly Row[], otherName: string): string {
  const lines = rows.map((row) => {
    const promise: string[] = [];
    const ratio = promisedRatio(row.figure, otherName);
    if (ratio !== undefined) promise.push(`${row.figure.better === "higher" ? "≥" : "≤"} ${ratio} ×`);
    if (row.figure.bound !== undefined) promise.push(`≤ ${row.figure.bound} ${row.figure.unit}`.trim());
    if (row.figure.least !== undefined) promise.push(`≥ ${format(row.figure.least)} ${row.figure.unit}`);
    return [
      row.measure,
      row.figure.name,
      row.figure.unit,
      format(row.values.blumfeld),
      format(row.values.kafka ?? row.values.tansu),
      row.ratio === null ? "" : row.ratio.toFixed(2),
      promise.join(", "),
      verdict(row),
    ];
  });
  const all = [["measure", "figure", "unit", "blumfeld", otherName, "ratio", "promised", ""], ...lines];
  const widths = all[0]!.map((_, column) => Math.max(...all.map((line) => line[column]!.length)));
  const numeric = new Set([3, 4, 5]);
  return all
    .map((line) =>
      line
        .map((cell, column) => (numeric.has(column) ? cell.padStart(widths[column]!) : cell.padEnd(widths[column]!)))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/**
 * Returns how many bytes a measurement writes to disk at most if it produces `bytes`. The warm-up adds a quarter of `bytes`, and the indexes need some room
 * too.
 */
const cacheBytesOf = (bytes: number): number => 1.5 * bytes;

/** Runs one benchmark on each of the brokers in turn, and repeats that `rounds` times. */
async function runMeasure(
  measure: Measure,
  subjects: readonly Subject[],
  rounds: number,
  pageCacheBytes: number,
): Promise<Row[]> {
  const samples = measure.figures.map(() => new Map<SubjectName, number[]>(subjects.map((each) => [each.name, []])));
  const gap = subjects.some(({ name }) => name === "tansu") ? tansuGaps[measure.name] : undefined;
  let withoutTansu: Pick<Row, "missing" | "notCompared"> | null = gap === undefined ? null : { notCompared: gap };
  for (let round = 0; round < rounds; round++) {
    for (const subject of subjects) {
      if (subject.name === "tansu" && withoutTansu !== null) continue;
      await settlePageCache(pageCacheBytes);
      process.stderr.write(`${measure.title}: ${subject.name}, round ${round + 1} of ${rounds}\n`);
      try {
        const values = await measure.run(subject);
        for (const [index, value] of values.entries()) samples[index]!.get(subject.name)!.push(value);
      } catch (error) {
        // A failure of tansu is shown in the table, and the other measures still run.
        if (subject.name !== "tansu") throw error;
        withoutTansu = { missing: `tansu: ${(error as Error).message}` };
      }
    }
  }
  return measure.figures.map((figure, index) => ({ ...judge(measure.name, figure, samples[index]!), ...withoutTansu }));
}

async function logRows(isAgainstKafka: boolean, rounds: number, isQuick: boolean): Promise<Row[]> {
  const sizes = isQuick
    ? { bytes: 100e6, partitions: 1000, commitSeconds: 2 }
    : { bytes: 600e6, partitions: 10_000, commitSeconds: 5 };
  const subjects: SubjectName[] = isAgainstKafka ? ["blumfeld", "kafka"] : ["blumfeld"];
  const samples = logFigures.map(() => new Map<SubjectName, number[]>(subjects.map((name) => [name, []])));
  const segments = await makeSegments(sizes.bytes);
  try {
    for (let round = 0; round < rounds; round++)
      for (const name of subjects) {
        process.stderr.write(`log: ${name}, round ${round + 1} of ${rounds}\n`);
        const values = await measureLog(name, segments, sizes);
        for (const [index, value] of values.entries())
          if (Number.isFinite(value)) samples[index]!.get(name)!.push(value);
      }
  } finally {
    rmSync(dirname(segments), { recursive: true, force: true });
  }
  return logFigures.map((figure, index) => judge("log", figure, samples[index]!));
}

/** The clients that the command line names; null if it names none. Clients are measured alone and have a table of their own. */
function chosenClients(positionals: readonly string[]): readonly ClientName[] | null {
  if (!positionals.some((name) => name.startsWith("clients"))) return null;
  if (positionals.includes("clients")) return clientNames;
  return clientNames.filter((name) => positionals.includes(`clients-${name}`));
}

/** Repeats a measure `rounds` times. Only for measures that start everything they need by themselves, and that measure Blumfeld but not Apache Kafka. */
async function ownRows(
  name: string,
  figures: readonly Figure[],
  rounds: number,
  measure: () => Promise<number[]>,
): Promise<Row[]> {
  const samples = figures.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    process.stderr.write(`${name}, round ${round + 1} of ${rounds}\n`);
    for (const [index, value] of (await measure()).entries()) samples[index]!.push(value);
  }
  return figures.map((figure, index) => judge(name, figure, new Map([["blumfeld", samples[index]!]])));
}

function countOf(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${option} ${text}: it must be an integer of at least 1`);
  return Number(text);
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      against: { type: "string" },
      rounds: { type: "string", default: "3" },
      gigabytes: { type: "string" },
      events: { type: "string" },
      parallelism: { type: "string", default: "1" },
      quick: { type: "boolean", default: false },
      broker: { type: "string" },
      json: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) return void process.stdout.write(`${usage}\n`);
  const ownPeers: Readonly<Record<string, string>> = {
    connect: "java",
    cdc: "debezium",
    sql: "flink",
    streams: "java",
    ksql: "java",
  };
  const peerOf = (name = ""): string | undefined => ownPeers[name.replace(/^(streams|cdc|sql|ksql)-.*/, "$1")];
  const ownPeer = positionals.every((name) => peerOf(name) === peerOf(positionals[0]))
    ? peerOf(positionals[0])
    : undefined;
  const others = ownPeer === undefined ? ["kafka", "tansu"] : [ownPeer];
  const other = values.against ?? others[0]!;
  if (!others.includes(other))
    throw new Error(`--against ${other}: only ${others.join(" and ")} can be compared with by these measures`);
  const rounds = values.quick ? 1 : Number(values.rounds);
  const usualSizes = other === "tansu" ? tansuSizes : { bytes: 1e9, warmUpSeconds: 6, latencySeconds: 15 };
  const sizes = values.quick
    ? { bytes: 0.2e9, warmUpSeconds: 1, latencySeconds: 3 }
    : { ...usualSizes, bytes: values.gigabytes === undefined ? usualSizes.bytes : Number(values.gigabytes) * 1e9 };
  const coordinatorSizes = values.quick
    ? { seconds: 2, memberCount: 50, groupCount: 500, offsetCount: 20_000, shareRecordCount: 20_000 }
    : { seconds: 6, memberCount: 500, groupCount: 10_000, offsetCount: 1_000_000, shareRecordCount: 400_000 };
  const measures = brokerMeasures(sizes);
  const ofCoordinators = coordinatorMeasures(coordinatorSizes);
  const sets: Record<string, string[]> = { coordinators: ofCoordinators.map((each) => each.name) };
  const byDefault = ["start", ...measures.map((each) => each.name)];
  const ofClients = chosenClients(positionals);
  if (ofClients !== null) {
    if (other === "tansu") throw new Error("--against tansu: it runs no clients");
    const { results, table: lines } = await measureClients({
      broker: values.against === "kafka" ? "kafka" : "blumfeld",
      clients: ofClients,
      rounds,
      isQuick: values.quick,
      command: values.broker,
    });
    return void process.stdout.write(`${values.json ? JSON.stringify(results) : lines}\n`);
  }
  const names = [
    ...byDefault,
    ...ofCoordinators.map((each) => each.name),
    "log",
    "security",
    "cluster",
    "controller",
    "idle-partitions",
    "registry",
    "validation",
    ...connectMeasureNames,
    "rest",
    "mqtt",
    "console",
    "state",
    "state-large",
    "sql",
    ...sqlNames.map((name) => `sql-${name}`),
    "sql-state",
    "sql-checkpoint",
    "streams",
    ...streamsNames.map((name) => `streams-${name}`),
    "ksql",
    ...ksqlNames.map((name) => `ksql-${name}`),
  ];
  const chosen = positionals.length === 0 ? byDefault : positionals.flatMap((name) => sets[name] ?? [name]);
  const unknown = chosen.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`no measure is called ${unknown}; known are ${names.join(", ")}`);
  const onOneBroker = [...byDefault, ...sets.coordinators!];
  const notOnTansu = chosen.find((name) => !onOneBroker.includes(name));
  if (other === "tansu" && notOnTansu !== undefined) throw new Error(`--against tansu: it cannot run ${notOnTansu}`);
  const wanted = (name: string): boolean => chosen.includes(name);

  const rows: Row[] = [];
  if (wanted("start"))
    rows.push(...(await ownRows("start", startFigures, rounds, () => measureStart(values.quick ? 2 : 10))));
  if (wanted("controller")) {
    const partitionCount = values.quick ? 50_000 : 1_000_000;
    rows.push(...(await ownRows("controller", controllerFigures, rounds, () => measureController(partitionCount))));
  }
  if (wanted("idle-partitions")) {
    const [partitionCount, seconds] = values.quick ? [1_000, 2] : [20_000, 20];
    const measure = (): Promise<number[]> => measureIdle(partitionCount!, seconds!, values.broker);
    rows.push(...(await ownRows("idle-partitions", idleFigures, 1, measure)));
  }
  if (wanted("registry"))
    rows.push(
      ...(await ownRows("registry", registryFigures, rounds, () => measureRegistry(values.quick ? 100 : 1000))),
      ...(await ownRows("registry", serviceFigures(values.quick), rounds, () =>
        measureService(values.quick, values.broker),
      )),
    );
  if (wanted("registry") || wanted("validation")) {
    const measure = (): Promise<number[]> => measureValidation(values.quick ? 2 : 20, values.broker);
    rows.push(...(await ownRows("validation", validationFigures, 1, measure)));
  }
  if (wanted("mqtt")) rows.push(...(await ownRows("mqtt", mqttFigures, rounds, () => measureMqtt(values.quick))));
  if (wanted("rest"))
    rows.push(...(await ownRows("rest", restFigures, rounds, () => measureRest(values.quick ? 50_000 : 500_000))));
  if (wanted("console")) {
    const measure = (): Promise<number[]> => measureConsole(values.quick ? 1000 : 10_000, values.quick ? 5 : 60);
    rows.push(...(await ownRows("console", consoleFigures, 1, measure)));
  }
  if (wanted("state")) {
    const entryCount = values.quick ? 1_000_000 : 10_000_000;
    rows.push(...(await ownRows("state", stateFigures, rounds, () => measureState(entryCount))));
  }
  if (wanted("state-large")) {
    const entryCount = values.quick ? 2_000_000 : 100_000_000;
    rows.push(...(await ownRows("state-large", stateFigures, 1, () => measureState(entryCount, true))));
  }
  const ofWholeSql = values.quick ? sqlNames.slice(0, 2) : sqlNames;
  const ofSql = wanted("sql") ? ofWholeSql : sqlNames.filter((name) => wanted(`sql-${name}`));
  if (ofSql.length > 0) {
    const eventCount = countOf("--events", values.events ?? (values.quick ? "200000" : "1000000"));
    const parallelism = countOf("--parallelism", values.parallelism);
    const isAgainstFlink = values.against === "flink";
    rows.push(...(await sqlRows({ eventCount, isAgainstFlink, names: ofSql, parallelism, rounds })));
  }
  if (wanted("sql-state")) {
    const keyCount = values.quick ? 500_000 : 10_000_000;
    rows.push(...(await ownRows("sql-state", sqlStateFigures, 1, () => measureSqlState(keyCount))));
  }
  if (wanted("sql-checkpoint")) {
    const measure = (): Promise<number[]> => measureSqlCheckpoint(values.quick ? 500_000 : 1_000_000);
    rows.push(...(await ownRows("sql-checkpoint", sqlCheckpointFigures, rounds, measure)));
  }
  const ofStreams = wanted("streams") ? streamsNames : streamsNames.filter((name) => wanted(`streams-${name}`));
  const ofKsql = ksqlNames.filter((name) => wanted("ksql") || wanted(`ksql-${name}`));
  const beside = { isAgainstJava: values.against === "java", rounds, isQuick: values.quick, command: values.broker };
  if (ofStreams.length > 0) rows.push(...(await streamsRows({ ...beside, names: ofStreams })));
  if (ofKsql.length > 0) rows.push(...(await ksqlRows({ ...beside, names: ofKsql })));
  for (const name of connectMeasureNames)
    if (wanted(name)) {
      const isAgainstJava = values.against !== undefined;
      rows.push(...(await connectRows({ name, isAgainstJava, rounds, isQuick: values.quick, command: values.broker })));
    }
  if (wanted("cluster")) {
    const clusterSizes = values.quick
      ? { bytes: 50e6, warmUpBytes: 10e6, paceSeconds: 5, kills: 1 }
      : { bytes: 500e6, warmUpBytes: 200e6, paceSeconds: 20, kills: 3 };
    const subjects: SubjectName[] = values.against === "kafka" ? ["blumfeld", "kafka"] : ["blumfeld"];
    rows.push(...(await clusterRows(subjects, rounds, clusterSizes, values.broker)));
  }
  if (wanted("security")) {
    const securitySizes = values.quick
      ? { bytes: 50e6, seconds: 2, entryCount: 1_000, partitionCount: 1_000 }
      : { bytes: 1e9, seconds: 5, entryCount: 10_000, partitionCount: 10_000 };
    const names: SubjectName[] = values.against === "kafka" ? ["blumfeld", "kafka"] : ["blumfeld"];
    const subjects = await startSecureSubjects(names, values.broker);
    try {
      for (const measure of securityMeasures(securitySizes))
        rows.push(...(await runMeasure(measure, subjects, rounds, cacheBytesOf(securitySizes.bytes))));
    } finally {
      for (const subject of subjects) await subject.stop();
    }
    const entries = (): Promise<number[]> => measureEntries(securitySizes, values.broker);
    rows.push(...(await ownRows("entries", entryFigures, rounds, entries)));
    rows.push(...(await ownRows("scrape", scrapeFigures, 1, () => measureScrape(securitySizes, values.broker))));
  }
  if (wanted("log")) rows.push(...(await logRows(values.against === "kafka", values.quick ? 1 : rounds, values.quick)));
  /** Starts new brokers and runs the benchmarks `some` on them. `cacheBytes` is how much of the page cache one repetition fills. */
  const measureAll = async (
    some: readonly Measure[],
    once: ReadonlySet<string>,
    cacheBytes: number,
    properties: Readonly<Record<string, string | number>>,
  ): Promise<void> => {
    if (some.length === 0) return;
    const subjects: Subject[] = [await startSubject("blumfeld", { properties, command: values.broker })];
    try {
      if (values.against !== undefined) subjects.push(await startSubject(values.against as PeerName, { properties }));
      for (const measure of some)
        rows.push(...(await runMeasure(measure, subjects, once.has(measure.name) ? 1 : rounds, cacheBytes)));
    } finally {
      for (const subject of subjects) await subject.stop();
    }
  };
  const of = (some: readonly Measure[]): Measure[] => some.filter((each) => wanted(each.name));
  await measureAll(of(measures), measuredOnce, cacheBytesOf(sizes.bytes), {});
  const isAlone = (each: Measure): boolean => each.name === coordinatorMeasuredAlone;
  for (const some of [ofCoordinators.filter((each) => !isAlone(each)), ofCoordinators.filter(isAlone)])
    await measureAll(of(some), coordinatorsMeasuredOnce, 0, coordinatorProperties);
  process.stdout.write(values.json ? `${JSON.stringify(rows, null, 2)}\n` : `${table(rows, other)}\n`);
  if (rows.some((row) => row.missing !== undefined)) process.exitCode = 1;
}

await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
