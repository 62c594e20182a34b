// The source task of all connectors for change data capture: runs a reader in the background, gives its records to the Connect worker, and tells the reader
// which offsets Kafka has stored.

import type {
  Config,
  Oversize,
  Position,
  SentMark,
  SourceOffset,
  SourceRecord,
  SourceTask,
  SourceTaskContext,
  TaskReport,
} from "@blumfeld/connect";
import { type Logger, mebibyte } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import { systemClock } from "@blumfeld/host/process";
import { withoutState } from "../resync/capture-state.ts";
import { Resyncs } from "../resync/resyncs.ts";
import { Notices } from "./notices.ts";
import { oversizeLoss } from "./oversize-loss.ts";
import { RecordQueue } from "./record-queue.ts";
import { RepeatedSnapshot } from "./repeated-snapshot.ts";

/** Reads the changes of a database. The connector for each database has its own implementation. */
export interface ChangeReader {
  /**
   * Reads until `run.signal` aborts, or until there is nothing more to read, as with `snapshot.mode=initial_only`. Rejects with a RetriableError if the
   * database cannot be reached for now; the task then calls `run` again. `run.from` is the offset of the last record that was added to the queue, null if there
   * is none.
   */
  run(run: ReaderRun): Promise<void>;
  /** Called when Kafka has stored this offset and all records up to it. The reader may then let the database remove its log up to there. */
  onStored?(offset: Position): Promise<void> | void;
  /** What the task's status and metrics show about the database. */
  report?(): TaskReport;
  /** Called when the task ends, after `run`. */
  close?(): Promise<void> | void;
}

export interface ReaderRun {
  readonly queue: RecordQueue;
  readonly notices: Notices;
  readonly resyncs: Resyncs;
  readonly from: Position | null;
  /** What a killed task has sent beyond `from`. The database must have this too. */
  readonly sent?: SentMark | null;
  readonly signal: AbortSignal;
  /**
   * Call this as soon as the reader is connected. The task's first `poll` waits for that. If the database cannot be reached, `poll` fails, and the task's
   * status shows the error.
   */
  readonly connected: () => void;
  /** Call this when the queue has got everything that the database had committed at this time of our clock. */
  readonly onComplete: (timeMs: number) => void;
}

export interface ChangeTaskOptions
  extends Partial<Pick<SourceTaskContext, "connector" | "destinations" | "notices" | "sentMark">> {
  readonly reader: ChangeReader;
  readonly config: Config;
  readonly pollIntervalMs?: number;
  /** How long changes gather, unless the connector's settings say otherwise. */
  readonly gatherMsMax?: number | undefined;
  /** Replaces each record before the worker gets it. */
  readonly rewrite?: ((record: SourceRecord) => SourceRecord) | undefined;
  readonly isBefore?: SourceTask["isBefore"];
  /** Gets the notices of the reader. */
  readonly logger?: Logger;
  /** The stored offset after which to continue; null if there is none. */
  readonly from: Position | null;
  /** Aborts when the task has to end. */
  readonly signal: AbortSignal;
}

const pollMsMax = 500;
/** The memory that the queue's records may take if `max.queue.size.in.bytes` is not set. */
const queueBytesMax = mebibyte;
const batchBytesMax = queueBytesMax / 2;
/** The default of Debezium's `poll.interval.ms`. */
const usualGatherMs = 500;

function gatherMsOf({ config, gatherMsMax = usualGatherMs }: ChangeTaskOptions): number {
  const written = config["poll.interval.ms"]?.trim();
  if (written) return Number(written);
  // A user who has said how the worker batches records gets no further pause.
  return "transaction.boundary" in config || "producer.override.linger.ms" in config ? 0 : gatherMsMax;
}

export function startChangeTask(options: ChangeTaskOptions): SourceTask {
  return new ChangeTask(options);
}

class ChangeTask implements SourceTask {
  readonly resyncs: Resyncs;
  readonly #options: ChangeTaskOptions;
  readonly #queue: RecordQueue;
  readonly #notices: Notices;
  readonly #marks = new PendingMarks<Mark & { readonly pushedCount: number }>();
  #polledCount = 0;
  #completeUpToMs: number | null = null;
  #from: Position | null;
  #sent: SentMark | null;
  readonly #repeatedSnapshot = new RepeatedSnapshot();
  #run: { readonly stop: AbortController; readonly done: Promise<void>; readonly connected: Promise<void> } | null =
    null;
  #failure: { readonly error: unknown } | null = null;
  /** Records that were taken from the queue by a poll that has failed. */
  #taken: readonly SourceRecord[] | null = null;
  #hasReadAll = false;
  /** Whether the reader has nothing more to read, as after `snapshot.mode=initial_only`, and all records were polled. */
  hasEnded = false;

  constructor(options: ChangeTaskOptions) {
    const { config, connector = "", destinations, from, logger, notices: board } = options;
    this.#options = options;
    this.#from = withoutState(from);
    this.#sent = options.sentMark?.() ?? null;
    this.#notices = new Notices(logger, board && { board, connector: destinations === undefined ? null : connector });
    const number = (name: string, fallback: number): number => Number(config[name]?.trim() || fallback);
    this.#queue = new RecordQueue({
      batchMax: number("max.batch.size", 2048),
      recordsMax: number("max.queue.size", 8192),
      batchBytesMax,
      bytesMax: number("max.queue.size.in.bytes", 0) || queueBytesMax,
      gatherMsMax: gatherMsOf(options),
    });
    this.#queue.lastOffset = this.#from;
    this.#repeatedSnapshot.onRun(this.#from);
    const queue = this.#queue;
    const notices = this.#notices;
    this.resyncs = new Resyncs({ config, from, queue, notices, destinations, logger });
  }

  async poll(): Promise<readonly SourceRecord[]> {
    const { rewrite, signal } = this.#options;
    this.resyncs.onPolledAgain();
    this.#run ??= this.#start();
    await this.#run.connected;
    const hasReadAll = this.#hasReadAll;
    this.#taken ??= await this.#queue.take(pollMsMax, signal);
    const taken = await this.resyncs.withoutRefusedTruncates(this.#taken);
    for (const loss of this.#repeatedSnapshot.lossesIn(taken)) this.#notices.lose(loss);
    // No offset may pass a loss before its notice is stored.
    await this.#notices.store();
    this.#polledCount += this.#taken.length;
    this.#taken = null;
    if (taken.length > 0) return this.resyncs.withState(rewrite === undefined ? taken : taken.map(rewrite));
    // A failure is reported only now, when the worker has got all records that were read before it. So the next run begins after these records.
    this.hasEnded = hasReadAll;
    if (this.#failure === null || this.#queue.recordCount > 0) return taken;
    const { error } = this.#failure;
    const { lastOffset } = this.#queue;
    const isReplaying = lastOffset !== null && this.#sent !== null && this.isBefore(lastOffset, this.#sent.offset);
    if (this.#from !== lastOffset && !isReplaying) this.#sent = null;
    this.#from = lastOffset;
    this.#repeatedSnapshot.onRun(this.#from);
    this.#failure = null;
    this.#run = null;
    throw error;
  }

  isBefore(offset: Position, sent: Position): boolean {
    return this.#options.isBefore?.(offset, sent) ?? false;
  }

  async skipOversized(record: SourceRecord, oversize: Oversize): Promise<boolean> {
    const { origin } = record;
    const isTolerant = this.#options.config["errors.tolerance"]?.trim().toLowerCase() === "all";
    if (origin !== undefined && !isTolerant) {
      const { bytes, bytesMax, setting, topic } = oversize;
      const problem = `The ${origin.name} has ${bytes} bytes, but ${setting} allows ${bytesMax} for the topic ${topic}`;
      throw new Error(`${problem}; raise it. ${origin.nextStep}`);
    }
    // Only a copy of a table can be repaired by a resync. Other readers, such as those of an outbox, need each change.
    if (!this.resyncs.isAutomatic) return false;
    const loss = oversizeLoss(record, oversize);
    if (loss === null) return false;
    this.#notices.lose(loss);
    await this.#notices.store();
    this.resyncs.onSkipped(record);
    return true;
  }

  get pollIntervalMs(): number {
    return (this.#options.pollIntervalMs ?? 0) + Math.max(0, gatherMsOf(this.#options) - usualGatherMs);
  }

  completeUpToMs(): number | null {
    if (this.hasEnded) return systemClock.wallMs();
    const mark = this.#marks.take(({ pushedCount }) => pushedCount <= this.#polledCount);
    if (mark !== null) this.#completeUpToMs = mark.timeMs;
    return this.#completeUpToMs;
  }

  async commit(offsets: readonly SourceOffset[]): Promise<void> {
    const last = offsets.at(-1)?.offset;
    if (last !== undefined && last !== null) await this.#options.reader.onStored?.(last);
  }

  report(): TaskReport {
    const report = this.#options.reader.report?.() ?? { notice: null, measures: [] };
    const { tablesByLine, text } = this.#notices;
    if (text === null) return report;
    const general = report.notice?.split("\n") ?? [];
    return {
      ...report,
      notice: [...general, text].join("\n"),
      tablesByLine: [...general.map(() => []), ...tablesByLine],
    };
  }

  async close(): Promise<void> {
    const { reader } = this.#options;
    this.#run?.stop.abort();
    this.#queue.close();
    await this.#run?.done;
    await reader.close?.();
  }

  #start() {
    const { reader, signal } = this.#options;
    const stop = new AbortController();
    let connected = (): void => {};
    const isConnected = new Promise<void>((resolve) => {
      connected = resolve;
    });
    const end = (): void => {
      stop.abort();
      this.#queue.close();
      connected();
    };
    if (signal.aborted) end();
    signal.addEventListener("abort", end, { once: true });
    const queue = this.#queue;
    const notices = this.#notices;
    const resyncs = this.resyncs;
    const onComplete = (timeMs: number): void => {
      if (!resyncs.hasPlanned) this.#marks.add({ timeMs, pushedCount: queue.pushedCount });
    };
    const done = reader
      .run({ queue, notices, resyncs, from: this.#from, sent: this.#sent, signal: stop.signal, connected, onComplete })
      .then(() => {
        this.#hasReadAll = !stop.signal.aborted;
      })
      .catch((error: unknown) => {
        if (!stop.signal.aborted) this.#failure = { error };
      })
      .finally(() => {
        signal.removeEventListener("abort", end);
        resyncs.detach();
        connected();
        this.#queue.wake();
      });
    return { stop, done, connected: isConnected };
  }
}
