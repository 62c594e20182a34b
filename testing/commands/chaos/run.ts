// A chaos run: three nodes with producers, a group, and copiers, which copy records to another topic in transactions. Faults happen and end, and then what the
// clients were told is compared with what the cluster holds.

import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { AccountBook, accountsTopic, visitsTopic } from "../../support/replicas/account-book.ts";
import { compareEnds, compareLogs, compareTables } from "../../support/replicas/replica-files.ts";
import { type CopierPlan, fencedAlone, groupId, makeValue, topicIn, topicOut } from "../exactly-once/plan.ts";
import { Bundles, Restarting } from "../exactly-once/processes.ts";
import { judge, type Verdict } from "../exactly-once/verdict.ts";
import { type FaultKind, Faults } from "./faults.ts";
import { chaosPartitions, chaosTopic, NumberingProducer, Reader } from "./load.ts";
import { Nodes, type NodesOptions } from "./nodes.ts";
import { judgeAccounts, judgeLog, type LogVerdict, unequalReplicas } from "./verdict.ts";

export interface ChaosOptions extends NodesOptions {
  readonly minutes: number;
  readonly seed: number;
  readonly isKept: boolean;
  readonly kinds: readonly FaultKind[];
  readonly onProgress: (progress: ChaosProgress) => void;
}

export interface ChaosProgress {
  readonly phase: "start" | "chaos" | "heal" | "judge";
  /** How much of the run is done, from 0 to 1. */
  readonly share: number;
  readonly confirmed: number;
  readonly faults: number;
}

export interface ChaosOutcome {
  readonly log: LogVerdict;
  readonly copies: Verdict;
  readonly unequal: readonly string[];
  /** Deleted or aborted keys that are back, and stored ones that are missing. */
  readonly wrongKeys: readonly string[];
  readonly failures: readonly string[];
  /** Transactional clients that were fenced although no other producer took their transactional id. There must be none. */
  readonly fencedAlone: readonly string[];
  readonly story: readonly string[];
  readonly confirmed: number;
}

const producerCount = 6;
const readerCount = 3;
const copierCount = 2;
const copyPartitions = 3;
const copyBatch = 20;
const healMsMax = 180_000;
const sessionTimeoutMs = 6_000;
const allTopics = [
  chaosTopic,
  topicIn,
  topicOut,
  accountsTopic,
  visitsTopic,
  "__consumer_offsets",
  "__transaction_state",
];

export class ChaosRun {
  private readonly options: ChaosOptions;
  private readonly failures: string[] = [];
  private readonly fencedAlone: string[] = [];
  private readonly copySent = Array.from({ length: copyPartitions }, () => 0);
  private isFilling = true;
  private producers: NumberingProducer[] = [];
  private faults: Faults | null = null;

  constructor(options: ChaosOptions) {
    this.options = options;
  }

  async run(): Promise<ChaosOutcome> {
    const { directory, isKept, kinds, minutes, seed } = this.options;
    const bundles = await Bundles.create(["chaos/node-process", "exactly-once/copier-process"]);
    const nodes = await Nodes.prepare(this.options, bundles.file("chaos/node-process"), (id, line) =>
      this.onNodeLine(id, line),
    );
    const bookRandom = seededRandom(seed);
    const book = new AccountBook((bound) => bookRandom.below(bound));
    const { bootstrapServers } = nodes;
    const admin = new Admin({ bootstrapServers, apiTimeoutMs: 60_000, requestTimeoutMs: 5_000 });
    const copiers: Restarting[] = [];
    try {
      this.print("start", 0);
      await nodes.start();
      await this.createTopics(admin);
      await book.createTopics(admin);
      this.producers = Array.from(
        { length: producerCount },
        (_, index) => new NumberingProducer(index, bootstrapServers),
      );
      const readers = Array.from({ length: readerCount }, (_, index) => new Reader(index, bootstrapServers));
      for (let index = 0; index < copierCount; index++) copiers.push(this.copier(bundles, index, bootstrapServers));
      for (const one of [...this.producers, ...readers, ...copiers]) one.start();
      const filling = this.fill(bootstrapServers);
      const bookkeeping = this.keepBook(book, bootstrapServers);
      const untilInSync = () => this.within("all replicas are in sync", this.untilInSync(admin));
      const takeWaitMs = () => this.takeWaitMs();
      this.faults = new Faults({ nodes, admin, random: seededRandom(seed), kinds, untilInSync, takeWaitMs });
      const startedMs = performance.now();
      const lengthMs = minutes * 60_000;
      const ticking = setInterval(() => this.print("chaos", (performance.now() - startedMs) / lengthMs), 1_000);
      await this.faults.run(startedMs + lengthMs);
      clearInterval(ticking);
      this.isFilling = false;
      book.isFinishing = true;
      this.print("heal", 0);
      await this.within("the nodes come back", nodes.untilReady());
      await this.within("every record is confirmed", Promise.all(this.producers.map((one) => one.stop())));
      await this.within("the copiers' input is confirmed", filling);
      await this.within("the accounts are confirmed", bookkeeping);
      await this.within("copiers and readers reach the end", this.untilRead(admin, readers));
      await Promise.all(copiers.map((one) => one.stop()));
      await this.within("transactions end", this.untilNoTransactions(admin));
      await untilInSync();
      this.print("judge", 0);
      const log = await judgeLog(bootstrapServers, this.producers, readers);
      const copies = await judge(bootstrapServers, this.copySent);
      const wrongKeys = await judgeAccounts(bootstrapServers, book);
      await Promise.all(readers.map((one) => one.stop()));
      await sleep(1_000);
      await admin.close();
      await nodes.stop();
      const unequal = unequalReplicas(nodes, [
        { topic: chaosTopic, count: chaosPartitions, compare: compareLogs },
        { topic: topicIn, count: copyPartitions, compare: compareLogs },
        { topic: topicOut, count: copyPartitions, compare: compareLogs },
        { topic: accountsTopic, count: 1, compare: compareTables },
        { topic: visitsTopic, count: 1, compare: compareEnds },
      ]);
      for (const one of this.producers) this.failures.push(...one.failures);
      for (const one of readers) this.failures.push(...one.complaints);
      const { confirmed, failures, fencedAlone } = this;
      return { log, copies, unequal, wrongKeys, failures, fencedAlone, story: this.faults.story, confirmed };
    } finally {
      await Promise.all(copiers.map((one) => one.stop()));
      await nodes.destroy(isKept);
      bundles.remove();
      if (!isKept) rmSync(directory, { recursive: true, force: true });
    }
  }

  get story(): readonly string[] {
    return this.faults?.story ?? [];
  }

  private get confirmed(): number {
    return this.producers.reduce((sum, one) => sum + one.confirmed, 0);
  }

  private takeWaitMs(): number {
    const waitMs = Math.max(...this.producers.map(({ waitMsMax }) => waitMsMax));
    for (const producer of this.producers) producer.waitMsMax = 0;
    return waitMs;
  }

  private async keepBook(book: AccountBook, bootstrapServers: string): Promise<void> {
    const options = { bootstrapServers, requestTimeoutMs: 5_000 };
    const pay = async (): Promise<void> => {
      // A transaction may time out under faults. Its key then counts as unknown, and a new producer goes on.
      while (!book.isFinishing)
        await book.commitAndAbort(options, sleep).catch((error: unknown) => {
          this.failures.push(`cashier: ${String(error)}`);
          return sleep(1_000);
        });
    };
    await Promise.all([book.storeAndDelete(options, sleep), pay()]);
  }

  private print(phase: ChaosProgress["phase"], share: number): void {
    this.options.onProgress({ phase, share, confirmed: this.confirmed, faults: this.story.length });
  }

  private onNodeLine(id: number, line: string): void {
    // Reports a node's line only if it is an error in the log or the exception that ended the process. Each node's log file has all lines.
    const isError = line.includes('"level":50') || line.includes('"level":60') || /^\w*Error|AssertionError/.test(line);
    const isExpected = line.includes("producers are refused, because the disk");
    if (isError && !isExpected && this.failures.length < 30) this.failures.push(`node ${id}: ${line.slice(0, 600)}`);
  }

  private async within<Result>(what: string, work: Promise<Result>): Promise<Result> {
    const late = sleep(healMsMax, "late" as const, { ref: false });
    const first = await Promise.race([work, late]);
    if (first === "late") throw new Error(`within ${healMsMax / 1000} s of peace it did not happen that ${what}`);
    return first as Result;
  }

  private async createTopics(admin: Admin): Promise<void> {
    const replicationFactor = 3;
    await admin.createTopic({ name: chaosTopic, partitions: chaosPartitions, replicationFactor });
    for (const name of [topicIn, topicOut])
      await admin.createTopic({ name, partitions: copyPartitions, replicationFactor });
  }

  private copier(bundles: Bundles, index: number, bootstrapServers: string): Restarting {
    let incarnation = 0;
    const plan = (): CopierPlan => ({
      bootstrapServers,
      index,
      sessionTimeoutMs,
      messagesMax: copyBatch,
      groupProtocol: "classic" as const,
      seed: this.options.seed * 1000 + index * 100 + incarnation++,
    });
    return new Restarting(`copier ${index}`, bundles.file("exactly-once/copier-process"), plan, (line) => {
      if (line.startsWith(fencedAlone)) this.fencedAlone.push(`copier ${index} is ${line}`);
    });
  }

  /** Writes the records that the transactional clients copy, numbered in each partition. Sends new records only after the previous ones are confirmed. */
  private async fill(bootstrapServers: string): Promise<void> {
    const deliver = { deliveryTimeoutMs: 900_000, blockMsMax: 900_000, requestTimeoutMs: 5_000 };
    await using producer = new Producer({ bootstrapServers, clientId: "chaos-filler", ...deliver });
    while (this.isFilling) {
      const records = this.copySent.map((count, partition) => ({ topic: topicIn, partition, value: makeValue(count) }));
      await producer.send(records);
      for (let partition = 0; partition < copyPartitions; partition++) this.copySent[partition]!++;
      await sleep(20);
    }
  }

  private async untilRead(admin: Admin, readers: readonly Reader[]): Promise<void> {
    const wanted = this.producers.reduce((sum, { sent }) => sum + sent.reduce((one, other) => one + other, 0), 0);
    const ofInput = this.copySent.map((_, partition) => ({ topic: topicIn, partition }));
    for (;;) {
      const read = new Set<string>();
      for (const reader of readers) for (const value of reader.read) read.add(value);
      const copied = await admin.listGroupOffsets(groupId, ofInput).catch(() => []);
      const isCopied =
        copied.length > 0 && copied.every(({ offset, partition }) => offset >= this.copySent[partition]!);
      if (read.size >= wanted && isCopied) return;
      this.print("heal", read.size / wanted);
      await sleep(500);
    }
  }

  private async untilNoTransactions(admin: Admin): Promise<void> {
    for (;;) {
      const open = await admin
        .listTransactions({ states: ["Ongoing", "PrepareCommit", "PrepareAbort"] })
        .catch(() => [null]);
      if (open.length === 0) return;
      await sleep(500);
    }
  }

  private async untilInSync(admin: Admin): Promise<void> {
    for (;;) {
      const topics = await admin.describeTopics(allTopics, { timeoutMs: 5_000 }).catch(() => []);
      const partitions = topics.flatMap((topic) => topic.partitions);
      if (partitions.length > 0 && partitions.every(({ isr, leader }) => isr.length === 3 && leader > 0)) return;
      await sleep(500);
    }
  }
}
