// The time in which one gateway leads a group. Its transactions fence those of the gateway before. Transactional ids
// expire and are not restored, so the group's record also names the term, and is checked before an id is taken again.
import { Producer, type ProducerRecord } from "@blumfeld/client";
import { isUnavailable, OneAtATime, sleep, unlessAborted } from "@blumfeld/core/base";
import { sqlCheckpointsTopic, sqlJobsTopic } from "@blumfeld/core/security";
import type { Lease } from "../jobs/job-mirror.ts";
import type { Election } from "./election.ts";
import { below, JobTopics, type JobTopicsOptions, recordBytesMax } from "./job-topics.ts";
import type { Change, GatewayRecord, GroupRecords, RecordKinds } from "./records.ts";

/** A transaction that a dead gateway has left open holds up the readers of other groups for this long. */
const transactionMs = 20_000;
const retryMs = 200;
/** How often a write is tried after errors that are no outage. A new producer cures an expired or timed-out one. */
const attemptsMax = 3;

export interface TermOptions extends JobTopicsOptions {
  readonly group: string;
  readonly election: Pick<Election, "isConfirmed" | "lossCount" | "held">;
}

export class Term implements GroupRecords, Lease {
  readonly #options: TermOptions;
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  readonly #topics: JobTopics;
  readonly #writes = new OneAtATime();
  readonly #checks = new OneAtATime();
  /** The records as this term has found and written them. */
  #values = new Map<string, unknown>();
  #producer: Producer | null = null;
  #record: GatewayRecord | null = null;
  #lossCount: number;
  topicId = "";

  constructor(options: TermOptions) {
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#ended.signal]);
    this.#topics = new JobTopics({ ...options, signal: this.#signal });
    this.#lossCount = options.election.lossCount;
  }

  get isEnded(): boolean {
    return this.#signal.aborted;
  }

  /** Fences the gateway before, and reads all that it has written. Returns its record. */
  async begin(): Promise<GatewayRecord | undefined> {
    await this.#claim();
    await this.#topics.refresh("read_uncommitted");
    if (this.#topics.topicId === null) throw new Error(`a broker does not know the topic ${sqlJobsTopic} yet`);
    this.topicId = this.#topics.topicId;
    this.#values = new Map(this.#topics.values);
    return this.#topics.gateways.get(this.#options.group);
  }

  async announce(record: GatewayRecord): Promise<void> {
    await this.#send([{ topic: sqlJobsTopic, key: `gateway/${this.#options.group}`, value: JSON.stringify(record) }]);
    this.#record = record;
  }

  announceClose(): Promise<void> {
    return this.announce({ ...this.#record!, isClosed: true });
  }

  isValid(): boolean {
    const { election } = this.#options;
    return election.lossCount === this.#lossCount && election.isConfirmed;
  }

  async renewed(signal?: AbortSignal): Promise<void> {
    const { election, timers } = this.#options;
    while (!this.isValid()) {
      this.#signal.throwIfAborted();
      signal?.throwIfAborted();
      if (this.#record === null && election.lossCount !== this.#lossCount) await this.end();
      await sleep(timers, retryMs);
    }
  }

  /** After a gap in the membership, goes on if nobody has led meanwhile. Otherwise the term ends. */
  async confirm(): Promise<void> {
    const { election, group } = this.#options;
    const { held, lossCount } = election;
    if (held !== group || lossCount === this.#lossCount) return;
    await this.#endIfSucceeded("read_uncommitted");
    if (!this.isEnded) this.#lossCount = lossCount;
  }

  get<Kind extends keyof RecordKinds>(kind: Kind, name: string): RecordKinds[Kind] | undefined {
    return this.#values.get(this.#keyOf(kind, name)) as RecordKinds[Kind] | undefined;
  }

  all<Kind extends keyof RecordKinds>(kind: Kind): ReadonlyMap<string, RecordKinds[Kind]> {
    return below(this.#values, this.#keyOf(kind, ""));
  }

  async write(changes: readonly Change[]): Promise<void> {
    await this.#send(
      changes.map(({ kind, name, value }) =>
        kind === "chunk"
          ? { topic: sqlCheckpointsTopic, key: name, value }
          : { topic: sqlJobsTopic, key: this.#keyOf(kind, name), value: value && JSON.stringify(value) },
      ),
    );
    for (const { kind, name, value } of changes) {
      if (kind === "chunk") continue;
      if (value === null) this.#values.delete(this.#keyOf(kind, name));
      else this.#values.set(this.#keyOf(kind, name), value);
    }
  }

  async readChunks(onChunk: (name: string, chunk: Buffer) => void): Promise<void> {
    await this.#topics.read(sqlCheckpointsTopic, 0, "read_uncommitted", (key, value) => value && onChunk(key, value));
  }

  async end(): Promise<void> {
    this.#lossCount = -1;
    this.#ended.abort(new Error(`this gateway no longer runs the jobs of the group ${this.#options.group}`));
    await this.#dropProducer();
  }

  #keyOf(kind: string, name: string): string {
    return `${kind}/${this.#options.group}/${name}`;
  }

  #send(records: readonly ProducerRecord[]): Promise<void> {
    const { logger, timers } = this.#options;
    return this.#writes.run(async () => {
      for (let attempts = 1; ;) {
        try {
          return await unlessAborted(this.#attempt(records), this.#signal);
        } catch (err) {
          await this.#dropProducer();
          if (this.isEnded || (!isUnavailable(err) && attempts++ === attemptsMax)) throw err;
          logger.info({ err }, "a write to the topics of jobs is repeated");
          await sleep(timers, retryMs, this.#signal);
        }
      }
    });
  }

  async #attempt(records: readonly ProducerRecord[]): Promise<void> {
    await this.renewed();
    if (this.#producer === null) {
      await this.#endIfSucceeded("read_committed");
      await this.#claim();
      await this.#endIfSucceeded("read_uncommitted");
    }
    this.#signal.throwIfAborted();
    await this.#producer!.transaction((transaction) => transaction.send([...records]));
  }

  async #endIfSucceeded(until: Parameters<JobTopics["refresh"]>[0]): Promise<void> {
    await this.#checks.run(() => this.#topics.refresh(until));
    const term = this.#topics.gateways.get(this.#options.group)?.term;
    if (this.#record !== null && term !== this.#record.term) await this.end();
  }

  async #claim(): Promise<void> {
    const { cluster, group } = this.#options;
    this.#signal.throwIfAborted();
    this.#producer = new Producer({
      ...cluster,
      transactionalId: `_sql_${group}`,
      transactionTimeoutMs: transactionMs,
      requestBytesMax: recordBytesMax,
      allowAutoTopicCreation: false,
      lingerMs: 0,
    });
    await unlessAborted(this.#producer.initTransactions(), this.#signal);
  }

  async #dropProducer(): Promise<void> {
    const producer = this.#producer;
    this.#producer = null;
    await producer?.close({ timeoutMs: 0 });
  }
}
