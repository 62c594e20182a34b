// `kafka-producer-perf-test`: measures how fast records are produced, and prints the lines of Kafka's tool.

import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { Producer, producerOptionsFromProperties, type Transaction } from "@blumfeld/client";
import { seededRandom, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import { collect, parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import type { Command } from "commander";
import { kafkaTool, required, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { type ClientFlags, clientProperties } from "./client-properties.ts";
import { Latencies } from "./latencies.ts";
import { PrintedMetrics } from "./printed-metrics.ts";

interface PerfFlags extends ClientFlags {
  readonly topic?: string;
  readonly numRecords?: string;
  readonly throughput?: string;
  readonly recordSize?: string;
  readonly payloadFile?: string;
  readonly payloadDelimiter: string;
  readonly payloadMonotonic?: boolean;
  readonly keyDistribution: string;
  readonly recordKeyRange?: string;
  readonly randomSeed: string;
  readonly transactionalId?: string;
  readonly transactionDurationMs?: string;
  readonly printMetrics?: boolean;
  readonly warmupRecords: string;
  readonly reportingInterval: string;
}

const transactionMsDefault = "3000";
/** The most records that are sent but not acknowledged. The client's buffer limits them too. */
const unconfirmedMax = 100_000;

export function createKafkaProducerPerfTestCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-producer-perf-test", "Verify the producer performance.")
    .option("--topic <topic>", "produce records to this topic")
    .option("--num-records <count>", "so many")
    .option("--throughput <records>", "at most so many a second; -1: as fast as it goes")
    .option("--record-size <bytes>", "records of random letters")
    .option("--payload-file <file>", "records from a file, drawn at random")
    .option("--payload-delimiter <text>", "what parts them there", "\\n")
    .option("--payload-monotonic", "numbers that go up")
    .option("--key-distribution <kind>", "none: no keys; range: each key in turn; random", "none")
    .option("--record-key-range <count>", "the keys are the numbers from 0 to below this one")
    .option("--random-seed <seed>", "the seed of random keys and payloads", "0")
    .option("--command-property <name=value...>", "producer settings by their Java names", collect, [])
    .option("--transactional-id <id>", "write in transactions of this producer (default with a duration: a new one)")
    .option("--transaction-duration-ms <ms>", `so long each takes (default with an id: ${transactionMsDefault})`)
    .option("--print-metrics", "what the client has counted, at the end")
    .option("--warmup-records <count>", "the first records, which a second summary omits", "0")
    .option("--reporting-interval <ms>", "how often a line is written", "5000");
  for (const older of ["--producer-props", "--producer-property"]) withOlderName(tool, "--command-property", older);
  return withOlderName(tool, "--command-config", "--producer.config").action((flags: PerfFlags) => run(io, flags));
}

async function run(io: CliIo, flags: PerfFlags): Promise<void> {
  const topic = required(flags.topic, "topic");
  const count = parseWhole("--num-records", required(flags.numRecords, "num-records"), 1);
  const throughput = Number(required(flags.throughput, "throughput"));
  if (!Number.isFinite(throughput) || throughput === 0)
    throw usageFailure(`--throughput ${flags.throughput} is neither a number of records nor -1`);
  if (!/^-?\d+$/.test(flags.randomSeed)) throw usageFailure(`--random-seed ${flags.randomSeed} is not an integer`);
  const random = seededRandom(Number(BigInt.asUintN(32, BigInt(flags.randomSeed))));
  const below = (bound: number): number => Math.floor(random.fraction() * bound);
  const payload = payloadsOf(flags, below);
  const key = keysOf(flags, below);
  const properties = clientProperties(io, flags, "producer", { "transactional.id": flags.transactionalId });
  if (flags.transactionDurationMs !== undefined)
    properties["transactional.id"] ??= `performance-producer-${randomUUID()}`;
  properties["client.id"] ??= "perf-producer-client";
  const transactionMs =
    properties["transactional.id"] === undefined
      ? null
      : parseWhole("--transaction-duration-ms", flags.transactionDurationMs ?? transactionMsDefault, 1);
  const { options } = asUsage(() => producerOptionsFromProperties(properties));
  const metrics = flags.printMetrics === true ? new PrintedMetrics("producer", properties["client.id"]) : null;
  const producer = asUsage(() => new Producer(options));
  const report = new Report(
    io,
    parseWhole("--reporting-interval", flags.reportingInterval, 1),
    parseWhole("--warmup-records", flags.warmupRecords, 0),
  );
  try {
    const transactions = transactionMs === null ? null : new TimedTransactions(producer, transactionMs);
    if (transactions !== null) await producer.initTransactions();
    await sendAll(producer, transactions, topic, count, throughput, payload, key, report);
  } finally {
    await producer.close();
  }
  report.end();
  if (metrics !== null) io.out(metrics.end());
  if (report.failure !== null)
    throw new CliFailure(`${report.failed} of ${count} records failed: ${report.failure.message}`);
}

/** Runs transactions one after the other, and commits each when it has been open for `durationMs`. */
class TimedTransactions {
  readonly #producer: Producer;
  readonly #durationMs: number;
  #open: { readonly transaction: Transaction; readonly sinceMs: number } | null = null;

  constructor(producer: Producer, durationMs: number) {
    this.#producer = producer;
    this.#durationMs = durationMs;
  }

  /**
   * Called before each record is sent. If the current transaction has been open long enough, commits it and begins the next one, to which the record then
   * belongs.
   */
  async next(): Promise<void> {
    if (this.#open !== null && performance.now() - this.#open.sinceMs >= this.#durationMs) await this.end();
    this.#open ??= { transaction: this.#producer.beginTransaction(), sinceMs: performance.now() };
  }

  async end(): Promise<void> {
    await this.#open?.transaction.commit();
    this.#open = null;
  }
}

async function sendAll(
  producer: Producer,
  transactions: TimedTransactions | null,
  topic: string,
  count: number,
  throughput: number,
  payload: (index: number) => Uint8Array,
  key: (index: number) => string | null,
  report: Report,
): Promise<void> {
  let unconfirmed = 0;
  let wake: (() => void) | null = null;
  const startMs = performance.now();
  for (let index = 0; index < count; index++) {
    const value = payload(index);
    const sentMs = performance.now();
    unconfirmed++;
    const settled = (): void => {
      unconfirmed--;
      wake?.();
    };
    if (transactions !== null) await transactions.next();
    producer.send({ topic, key: key(index), value }).then(
      () => {
        report.add(index, value.length, performance.now() - sentMs);
        settled();
      },
      (error: Error) => {
        report.fail(error);
        settled();
      },
    );
    const aheadMs = throughput < 0 ? 0 : (index * 1000) / throughput - (performance.now() - startMs);
    if (aheadMs > 1) await sleep(systemTimers, aheadMs);
    else if (index % 500 === 499) await new Promise((resolve) => setImmediate(resolve));
    while (unconfirmed >= unconfirmedMax)
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
  }
  await (transactions === null ? producer.flush() : transactions.end());
}

function keysOf(
  { keyDistribution, recordKeyRange }: PerfFlags,
  below: (bound: number) => number,
): (index: number) => string | null {
  if (keyDistribution === "none" && recordKeyRange === undefined) return () => null;
  if (keyDistribution !== "range" && keyDistribution !== "random")
    throw usageFailure(`--key-distribution ${keyDistribution}: records with keys need range or random`);
  const count = parseWhole("--record-key-range", required(recordKeyRange, "record-key-range"), 1);
  return (index) => String(keyDistribution === "range" ? index % count : below(count));
}

function payloadsOf(flags: PerfFlags, below: (bound: number) => number): (index: number) => Uint8Array {
  const given = [flags.recordSize, flags.payloadFile, flags.payloadMonotonic].filter((one) => one !== undefined);
  if (given.length !== 1)
    throw usageFailure("Exactly one of --record-size, --payload-file and --payload-monotonic is required");
  if (flags.payloadMonotonic === true) return (index) => Buffer.from(String(index));
  if (flags.payloadFile !== undefined) {
    const lines = readFileSync(flags.payloadFile, "utf8").split(readEscapes(flags.payloadDelimiter));
    const payloads = lines.filter((line) => line !== "").map((line) => Buffer.from(line));
    if (payloads.length === 0) throw new CliFailure(`${flags.payloadFile} is empty`);
    return () => payloads[below(payloads.length)]!;
  }
  const bytes = parseWhole("--record-size", flags.recordSize!, 1);
  const letters = Buffer.from(Array.from({ length: bytes }, () => 65 + below(26)));
  return () => letters;
}

/** Prints a line for each interval and, at the end, one line for all records. If there are warm-up records, prints another line without them. */
class Report {
  readonly #io: CliIo;
  readonly #intervalMs: number;
  readonly #warmupCount: number;
  readonly #startMs = performance.now();
  readonly #all = new Latencies();
  readonly #steady = new Latencies();
  #steadyMs = 0;
  #steadyBytes = 0;
  #bytes = 0;
  #window = new Latencies();
  #windowBytes = 0;
  #windowMs = this.#startMs;
  failed = 0;
  failure: Error | null = null;

  constructor(io: CliIo, intervalMs: number, warmupCount: number) {
    this.#io = io;
    this.#intervalMs = intervalMs;
    this.#warmupCount = warmupCount;
  }

  add(index: number, bytes: number, latencyMs: number): void {
    this.#all.add(latencyMs);
    this.#window.add(latencyMs);
    this.#bytes += bytes;
    this.#windowBytes += bytes;
    const nowMs = performance.now();
    if (this.#warmupCount > 0 && index >= this.#warmupCount) {
      if (this.#steady.count === 0) this.#steadyMs = nowMs;
      this.#steady.add(latencyMs);
      this.#steadyBytes += bytes;
    }
    if (nowMs - this.#windowMs < this.#intervalMs) return;
    const seconds = (nowMs - this.#windowMs) / 1000;
    const { averageMs, count, maxMs } = this.#window;
    this.#io.out(
      `${count} records sent, ${(count / seconds).toFixed(1)} records/sec (${megabytes(this.#windowBytes, seconds)} MB/sec), ${averageMs.toFixed(1)} ms avg latency, ${maxMs.toFixed(1)} ms max latency.\n`,
    );
    this.#window = new Latencies();
    this.#windowBytes = 0;
    this.#windowMs = nowMs;
  }

  fail(error: Error): void {
    this.failed++;
    this.failure ??= error;
  }

  end(): void {
    const nowMs = performance.now();
    this.#io.out(totalLine(this.#all, this.#bytes, (nowMs - this.#startMs) / 1000, "records"));
    if (this.#steady.count > 0)
      this.#io.out(totalLine(this.#steady, this.#steadyBytes, (nowMs - this.#steadyMs) / 1000, "steady state records"));
  }
}

function totalLine(latencies: Latencies, bytes: number, seconds: number, what: string): string {
  const { averageMs, count, maxMs } = latencies;
  const percentiles = [0.5, 0.95, 0.99, 0.999].map((fraction) => latencies.percentileMs(fraction));
  const [half, most, nearly, all] = percentiles;
  return `${count} ${what} sent, ${(count / seconds).toFixed(6)} records/sec (${megabytes(bytes, seconds)} MB/sec), ${averageMs.toFixed(2)} ms avg latency, ${maxMs.toFixed(2)} ms max latency, ${half} ms 50th, ${most} ms 95th, ${nearly} ms 99th, ${all} ms 99.9th.\n`;
}

function megabytes(bytes: number, seconds: number): string {
  return (bytes / seconds / 1024 / 1024).toFixed(2);
}
