// The regular work of a run that follows the write-ahead log: tells the database that the connector is alive, stores how far the log is read even if no table
// changes, and watches the replication slot.
import type { TaskReport } from "@blumfeld/connect";
import { housekeepingMs } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { heartbeatRecord, positionRecord } from "../../cdc/index.ts";
import { isConfirmed, publicationOf } from "../base/settings.ts";
import type { ReplicationStream } from "../replication/replication-stream.ts";
import type { ChangeStream } from "./change-stream.ts";
import { CheckPace } from "./check-pace.ts";
import { checkKeptLog, keptBytesBoundOf, keptLogReport } from "./kept-log.ts";
import type { Outbox } from "./outbox.ts";
import type { Running } from "./running.ts";
import { mayKeepSent, type SentMark, sentKeptMs } from "./sent-mark.ts";
import { noticeSetup } from "./setup-notices.ts";
import { type SlotFacts, slotFacts } from "./slot.ts";
import type { TableWatch } from "./table-watch.ts";

export const slotCheckMs = 30_000;
const tablesCheckMs = 3000;
const setupCheckMs = 10_000;
const outboxCheckMs = 5000;
/**
 * If at least this many records wait in the queue, as in a paused connector, no heartbeats are added, and no other records that only store how far the
 * connector has read the server's log.
 */
const waitingMax = 1000;

export interface UpkeepParts {
  readonly watch: TableWatch;
  readonly outbox: Outbox | null;
  readonly sentMark: SentMark | null;
}

export class Upkeep {
  readonly #running: Running;
  readonly #stream: ReplicationStream;
  readonly #changes: ChangeStream;
  readonly #watch: TableWatch;
  readonly #slot: string;
  readonly #outbox: Outbox | null;
  readonly #sentMark: SentMark | null;
  readonly #isConfirmed: boolean;
  readonly #dueMs = new Map<string, number>();
  readonly #paces = {
    tables: new CheckPace(housekeepingMs(systemTimers, tablesCheckMs)),
    setup: new CheckPace(housekeepingMs(systemTimers, setupCheckMs)),
  };
  /** For how long the server may be silent. It is asked for an answer every `status.update.interval.ms`. */
  readonly #silenceMsMax: number;
  #heard = { bytes: 0, atMs: performance.now() };
  #slotFacts: SlotFacts | null = null;
  #placedLsn: bigint;
  #storedLsn = 0n;
  #isWorking = false;

  constructor(running: Running, stream: ReplicationStream, changes: ChangeStream, parts: UpkeepParts) {
    const { config } = running;
    this.#running = running;
    this.#stream = stream;
    this.#changes = changes;
    this.#watch = parts.watch;
    this.#placedLsn = changes.startLsn;
    this.#dueMs.set("setup", performance.now() + housekeepingMs(systemTimers, setupCheckMs));
    this.#slot = config["slot.name"] ?? "debezium";
    this.#isConfirmed = isConfirmed(config);
    const answerMs = Number(config["status.update.interval.ms"] ?? 10_000);
    this.#silenceMsMax = Math.max(Number(config["connection.validation.timeout.ms"] ?? 60_000), 3 * answerMs);
    this.#outbox = parts.outbox;
    this.#sentMark = parts.sentMark;
    stream.confirmsLate = parts.sentMark !== null;
  }

  /**
   * Does the regular work that is due, such as sending the connector's status to PostgreSQL and checking the replication slot. Call this about once a second.
   */
  async work(): Promise<void> {
    const { config, queue, session } = this.#running;
    // The status is sent even if an earlier call still waits for the queries below, which may take long. If the server hears nothing from the connector, it
    // ends the connection (wal_sender_timeout).
    if (this.#isDue("status", Number(config["status.update.interval.ms"] ?? 10_000))) this.#stream.sendStatus(true);
    this.#checkSilence();
    const oldLsn = this.#sentMark?.takeConfirmable(performance.now(), this.#sentKeptMs) ?? null;
    if (oldLsn !== null) this.#stream.confirm(oldLsn);
    if (this.#isWorking) return;
    this.#isWorking = true;
    try {
      if (this.#changes.isBetweenTransactions && this.#stream.isIdle && queue.recordCount < waitingMax)
        await this.#place();
      if (this.#isDue("slot", housekeepingMs(systemTimers, slotCheckMs)))
        this.#slotFacts = await slotFacts(session, this.#slot);
      checkKeptLog(config, this.#slot, this.#slotFacts);
      await this.#checkIfDue("tables", () => this.#checkTables());
      // The tables come first, or a new one would be reported as missing from a publication that it is about to join.
      await this.#checkIfDue("setup", () => this.#checkTables().then(() => noticeSetup(this.#running)));
      await this.#outbox?.open(this.#storedLsn);
      if (this.#outbox !== null && this.#isDue("outbox", housekeepingMs(systemTimers, outboxCheckMs)))
        this.#running.notices.set("outbox", await this.#outbox.clean(this.#storedLsn, publicationOf(config)));
    } finally {
      this.#isWorking = false;
    }
  }

  /**
   * Ends the replication stream with an error if the server has sent nothing for a long time, for example because its machine or the network has failed.
   * Without this check, the operating system would notice the failure only after many minutes.
   */
  #checkSilence(): void {
    const bytes = this.#stream.receivedBytes;
    const nowMs = performance.now();
    // While the connector handles a message, it does not read what the server sends, so this time does not count as silence.
    if (bytes !== this.#heard.bytes || !this.#stream.isIdle) this.#heard = { bytes, atMs: nowMs };
    else if (nowMs - this.#heard.atMs > this.#silenceMsMax)
      this.#stream.fail(
        new Error(`Connection terminated: no sign of life from the server for ${this.#silenceMsMax} ms`),
      );
  }

  get #sentKeptMs(): number {
    const hasRoom = mayKeepSent(this.#slotFacts?.lagBytes ?? 0, keptBytesBoundOf(this.#running.config));
    return hasRoom ? housekeepingMs(systemTimers, sentKeptMs) : 0;
  }

  async #checkTables(): Promise<void> {
    await this.#watch.check();
    await this.#watch.publishNew();
  }

  async #checkIfDue(name: "tables" | "setup", check: () => Promise<void>): Promise<void> {
    const beganMs = performance.now();
    if (beganMs < (this.#dueMs.get(name) ?? 0)) return;
    await check();
    this.#dueMs.set(name, beganMs + this.#paces[name].intervalAfter(performance.now() - beganMs));
  }

  #isDue(name: string, everyMs: number): boolean {
    const nowMs = performance.now();
    if (nowMs < (this.#dueMs.get(name) ?? 0)) return false;
    this.#dueMs.set(name, nowMs + everyMs);
    return true;
  }

  /**
   * Stores how far the connector has read the write-ahead log, so that the database server can remove the log up to there. The position is stored as the offset
   * of a heartbeat record if one is due. Otherwise it is the offset of a record that is written to no topic: the worker stores only its offset.
   */
  async #place(): Promise<void> {
    const { config, queue, records, session } = this.#running;
    const lsn = this.#stream.receivedLsn;
    // The server decodes its log from the slot on, and so first reports places before the stored offset.
    if (lsn < this.#changes.startLsn) return;
    this.#running.catalog.keys.onReached(lsn);
    const heartbeatMs = Number(config["heartbeat.interval.ms"] ?? 0);
    if (heartbeatMs > 0 && this.#isDue("heartbeat", heartbeatMs)) {
      const offset = this.#changes.idleOffset(lsn);
      queue.add([heartbeatRecord(records.names, { partition: records.partition, offset }, Date.now())], 100);
      const query = config["heartbeat.action.query"];
      if (query !== undefined && query.trim() !== "") await session.query(query);
    } else if (lsn > this.#placedLsn) queue.add([positionRecord(records, this.#changes.idleOffset(lsn))], 0);
    this.#placedLsn = lsn;
  }

  /** Called when Kafka has stored all commits before this LSN. */
  onStored(commitLsn: bigint): void {
    this.#storedLsn = commitLsn;
    if (this.#sentMark !== null) this.#sentMark.onStored(commitLsn, this.#changes.outboxEventLsn, performance.now());
    else if (this.#isConfirmed) this.#stream.confirm(commitLsn);
  }

  report(): TaskReport {
    return keptLogReport(this.#slot, this.#slotFacts);
  }
}
