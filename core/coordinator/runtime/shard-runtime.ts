// Runs one shard on one partition of its internal topic. Loads the shard and passes requests to it. For each request the shard returns a decision: the records
// to write and the answer. The runtime replays and appends the records, sends the answer when they are committed, and undoes the changes of records that could
// not be appended. Synchronous: the host (the broker's code around the shard) reports requests, the end of each turn of Node's event loop, and new high
// watermarks.
//
// state        → state        cause
// initial      → loading      this node became leader of the partition
// loading      → active       the log was replayed to its end
// loading      → failed       the log could not be read
// active       → closed       leadership moved, or the node stops
// any          → closed
//
// The records of all requests in one turn of Node's event loop share one batch. `flush` builds and appends this batch at the end of the turn.
import { assert } from "../../base/index.ts";
import { controlKey, endTxnMarkerValue, RecordBatchBuilder, type RecordCursor } from "../../model/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import { type Pending, PendingAnswer, type Reply } from "./pending-answer.ts";
import type { Decision, EncodedRecord, Shard, TransactionalWriter } from "./shard.ts";
import type { CommitPatience, ShardLog } from "./shard-log.ts";
import type { TimerTable } from "./timer-table.ts";
import type { UndoLog, UndoMark } from "./undo-log.ts";

export type ShardState = "initial" | "loading" | "active" | "failed" | "closed";

export interface ShardRuntimeParts<Entry, Timer> {
  readonly shard: Shard<Entry, Timer>;
  /**
   * Remembers how to undo changes of the coordinator's state that come from records. Records are replayed before they are in the log, and their changes are
   * undone if the append fails.
   */
  readonly undo: UndoLog;
  readonly timers: TimerTable<Timer>;
  readonly log: ShardLog;
  /** Asks the host (the broker's code around the shard) to call `flush` at the end of the current turn of Node's event loop. */
  readonly requestFlush: () => void;
  readonly wallMs: () => number;
  /** The time by which old state is deleted. Default: `wallMs`. */
  readonly expiryMs?: () => number;
  /** The longest time that an answer waits for its records to be committed. Undefined: there is no limit. */
  readonly patience?: CommitPatience | undefined;
  /** Called when the coordinator's code throws an unexpected error, which is a bug. The broker logs the error, and the request gets UNKNOWN_SERVER_ERROR. */
  readonly onFault: (error: unknown, what: string) => void;
}

interface Waiting {
  readonly endOffset: number;
  readonly mark: UndoMark;
  readonly answer: Pending;
  readonly deadlineMs: number;
}

/** The batch of the current turn of Node's event loop, which is not appended yet. */
interface Gathering {
  readonly mark: UndoMark;
  readonly builder: RecordBatchBuilder;
  bytes: number;
  readonly answers: Pending[];
}

/** If the records of a timer could not be written, the timer runs again after this time. Kafka's value. */
const refusedTimerRetryMs = 500;

const recordOverheadBytes = 32;
const batchHeaderBytes = 61;

export class ShardRuntime<S extends Shard<Entry, Timer>, Entry, Timer> {
  private state: ShardState = "initial";
  private readonly parts: ShardRuntimeParts<Entry, Timer> & { readonly shard: S };
  private gathering: Gathering | null = null;
  private waiting: Waiting[] = [];
  /**
   * The first `lateCount` entries in `waiting` have exceeded their time limit. Their requests were answered with an error, but their records may still be
   * committed.
   */
  private lateCount = 0;
  private committedOffset = 0;
  /** How many records of unknown types were skipped while loading. */
  skippedCount = 0;

  constructor(parts: ShardRuntimeParts<Entry, Timer> & { readonly shard: S }) {
    this.parts = parts;
  }

  get currentState(): ShardState {
    return this.state;
  }

  get shard(): S {
    return this.parts.shard;
  }

  // --- loading ---------------------------------------------------------------------------------

  startLoading(): void {
    assert(
      this.state === "initial" || this.state === "failed",
      `a shard in the state ${this.state} cannot start loading`,
    );
    this.state = "loading";
  }

  /** Loads one record of the log. Call this for each record, from the oldest to the newest. `transaction` is set for records of a transactional batch. */
  load(key: Buffer, value: Buffer | null, timestampMs: number, transaction: TransactionalWriter | null): void {
    assert(this.state === "loading", `a shard in the state ${this.state} cannot load records`);
    const entry = this.parts.shard.decode(key, value);
    if (entry === null) this.skippedCount++;
    else this.parts.shard.replay(entry, timestampMs, transaction);
  }

  /**
   * Loads the cursor's current record without decoding it, if the coordinator can do that. Returns false if it cannot: then call `load`. The record must not be
   * transactional.
   */
  loadInPlace(record: RecordCursor): boolean {
    assert(this.state === "loading", `a shard in the state ${this.state} cannot load records`);
    return this.parts.shard.replayInPlace?.(record) === true;
  }

  /** Applies a transaction marker from the log to the coordinator's state, while this state is being loaded. */
  loadTransactionEnd(writer: TransactionalWriter, committed: boolean): void {
    assert(this.state === "loading", `a shard in the state ${this.state} cannot load transaction markers`);
    this.parts.shard.replayTransactionEnd(writer, committed);
  }

  finishLoading(endOffset: number): void {
    assert(this.state === "loading", `a shard in the state ${this.state} cannot finish loading`);
    this.committedOffset = endOffset;
    this.state = "active";
    this.parts.shard.onLoaded(this.parts.wallMs());
    this.parts.requestFlush();
  }

  failLoading(): void {
    this.state = "failed";
  }

  /** Call this when this node is no longer the leader: nothing more is appended, and waiting requests are answered NOT_COORDINATOR. */
  close(): void {
    if (this.state === "closed") return;
    const wasActive = this.state === "active";
    this.state = "closed";
    const answers = [...this.waiting.map((each) => each.answer), ...(this.gathering?.answers ?? [])];
    this.waiting = [];
    this.lateCount = 0;
    this.gathering = null;
    for (const answer of answers) answer.settle(ErrorCode.NOT_COORDINATOR);
    if (wasActive) this.parts.shard.onUnloaded();
    this.parts.timers.clear();
    this.parts.undo.stop();
  }

  /**
   * The error code for requests that arrive while this node is still loading the coordinator's partition or does not lead it; null if requests can be handled.
   */
  unavailableCode(): number | null {
    if (this.state === "active") return null;
    return this.state === "loading" ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NOT_COORDINATOR;
  }

  // --- deciding --------------------------------------------------------------------------------

  /**
   * Passes a request to `decide`, and replies when the records that `decide` returns are committed. Replies at once if there are no records to write and all
   * earlier records are committed.
   */
  write<Answer>(
    what: string,
    decide: (shard: S, nowMs: number) => Decision<Answer, Entry>,
    reply: Reply<Answer>,
    { isPatient = false }: { readonly isPatient?: boolean } = {},
  ): void {
    const unavailable = this.unavailableCode();
    if (unavailable !== null) return reply({ errorCode: unavailable });
    const { undo, shard, wallMs, onFault } = this.parts;
    const nowMs = wallMs();
    const gatheringBefore = this.gathering;
    const mark = undo.mark();
    let decision: Decision<Answer, Entry>;
    let encoded: EncodedRecord[];
    try {
      decision = decide(shard, nowMs);
      encoded = decision.records.map((entry) => shard.encode(entry));
    } catch (error) {
      undo.revertTo(mark);
      this.stopRecordingWhenIdle();
      onFault(error, what);
      return reply({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
    }
    const answer = new PendingAnswer(decision, reply, isPatient);
    if (decision.records.length === 0) return this.answerInOrder(answer, gatheringBefore);
    const refused = this.gather(decision, encoded, nowMs, mark);
    if (refused !== null) return answer.settle(refused);
    this.gathering!.answers.push(answer);
    this.parts.requestFlush();
  }

  /** Answers a request from the coordinator's state without writing records. The answer may include uncommitted changes. */
  read<Answer>(what: string, look: (shard: S, nowMs: number) => Answer, reply: Reply<Answer>): void {
    const unavailable = this.unavailableCode();
    if (unavailable !== null) return reply({ errorCode: unavailable });
    let answer: Answer;
    try {
      answer = look(this.parts.shard, this.parts.wallMs());
    } catch (error) {
      this.parts.onFault(error, what);
      return reply({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
    }
    reply({ errorCode: 0, answer });
  }

  /** Appends records that belong to a transaction. Unlike the records of `write`, they get their own batch and stay pending until `endTransaction`. */
  writeTransactional<Answer>(
    what: string,
    writer: TransactionalWriter,
    decide: (shard: S, nowMs: number) => Decision<Answer, Entry>,
    reply: Reply<Answer>,
  ): void {
    const unavailable = this.unavailableCode();
    if (unavailable !== null) return reply({ errorCode: unavailable });
    this.flush();
    const { undo, shard, wallMs, onFault } = this.parts;
    const nowMs = wallMs();
    const mark = undo.mark();
    let decision: Decision<Answer, Entry>;
    let encoded: EncodedRecord[];
    try {
      decision = decide(shard, nowMs);
      encoded = decision.records.map((entry) => shard.encode(entry));
      for (const entry of decision.records) shard.replay(entry, nowMs, writer);
    } catch (error) {
      undo.revertTo(mark);
      this.stopRecordingWhenIdle();
      onFault(error, what);
      return reply({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
    }
    const answer = new PendingAnswer(decision, reply, false);
    if (decision.records.length === 0) return this.answerInOrder(answer, null);
    const builder = new RecordBatchBuilder();
    for (const { key, value } of encoded) builder.append(nowMs, key, value);
    // As in Kafka, the batch has no sequence numbers: the coordinator itself determines the order of the records.
    const { compressor } = this.parts.log;
    const batch = builder.build({
      transactional: true,
      ...writer,
      baseSequence: -1,
      ...(compressor && { compressor }),
    });
    this.append(batch, mark, [answer]);
  }

  /** Writes the transaction's marker to this partition (WriteTxnMarkers). Replies when the marker is committed. */
  endTransaction(
    writer: TransactionalWriter,
    by: { readonly coordinatorEpoch: number; readonly transactionVersion: number },
    committed: boolean,
    reply: Reply<null>,
  ): void {
    const unavailable = this.unavailableCode();
    if (unavailable !== null) return reply({ errorCode: unavailable });
    this.flush();
    const mark = this.parts.undo.mark();
    const nowMs = this.parts.wallMs();
    this.parts.shard.replayTransactionEnd(writer, committed);
    const builder = new RecordBatchBuilder();
    const key = controlKey(committed ? "commit" : "abort");
    builder.append(nowMs, key, endTxnMarkerValue(by.coordinatorEpoch));
    const batch = builder.build({ transactional: true, control: true, ...writer, baseSequence: -1 });
    // The answer to a transaction marker waits for the commit without a time limit, because the transaction coordinator that sent the marker has its own
    // time-out.
    const answer = new PendingAnswer({ answer: null }, reply, true);
    this.append(batch, mark, [answer], by.transactionVersion);
  }

  // --- committing ------------------------------------------------------------------------------

  /** Appends the records of all requests of this turn of Node's event loop, as one batch. */
  flush(): void {
    const gathering = this.gathering;
    if (gathering === null || this.state !== "active") return;
    this.gathering = null;
    const { compressor } = this.parts.log;
    this.append(gathering.builder.build(compressor && { compressor }), gathering.mark, gathering.answers);
  }

  /** Call this when the partition's high watermark has moved: all records below `offset` are committed. */
  onHighWatermark(offset: number): void {
    if (offset <= this.committedOffset) return;
    this.committedOffset = offset;
    let settled = 0;
    while (settled < this.waiting.length && this.waiting[settled]!.endOffset <= offset) settled++;
    if (settled === 0) return;
    const done = this.waiting.splice(0, settled);
    this.lateCount = Math.max(0, this.lateCount - settled);
    const next = this.waiting[0]?.mark ?? this.gathering?.mark;
    if (next !== undefined) this.parts.undo.forgetBefore(next);
    this.stopRecordingWhenIdle();
    for (const each of done) each.answer.settle(null);
  }

  // --- timers ----------------------------------------------------------------------------------

  /**
   * When `onTime` must be called next, on the monotonic clock. Null if no timer is set and no answer has a time limit, or if this node does not serve the
   * coordinator's partition now.
   */
  nextDeadlineMs(): number | null {
    if (this.state !== "active") return null;
    const timerMs = this.parts.timers.nextDeadlineMs() ?? Number.POSITIVE_INFINITY;
    const answerMs = this.waiting[this.lateCount]?.deadlineMs ?? Number.POSITIVE_INFINITY;
    const nextMs = Math.min(timerMs, answerMs);
    return nextMs === Number.POSITIVE_INFINITY ? null : nextMs;
  }

  /**
   * Runs at most `countMax` due timers, and after the first only while `hasTime`, so that many time-outs or slow ones leave time for requests. The first always
   * runs, so that the slow timers of one partition cannot starve those of another.
   */
  onTime(countMax: number, hasTime: () => boolean = () => true): void {
    this.giveUpLateAnswers();
    for (let count = 0; count < countMax && this.state === "active"; count++) {
      if (count > 0 && !hasTime()) return;
      const due = this.parts.timers.takeDue();
      if (due === null) return;
      this.write<void>(
        `timer ${due.key}`,
        (shard, nowMs) => shard.onTimer(due.action, nowMs, this.parts.expiryMs?.()),
        ({ errorCode }) => {
          // If a timer's records cannot be written, the timer is set again, so that it runs once more. Otherwise a group could keep a dead member, for example.
          if (errorCode === 0 || this.state !== "active" || this.parts.timers.has(due.key)) return;
          this.parts.timers.set(due.key, refusedTimerRetryMs, due.action);
        },
        { isPatient: true },
      );
    }
  }

  /** Answers requests that have waited too long. Their records stay in the log and may still be committed. */
  private giveUpLateAnswers(): void {
    const { patience } = this.parts;
    if (patience === undefined || this.lateCount === this.waiting.length) return;
    const nowMs = patience.monotonicMs();
    const late: Pending[] = [];
    for (; this.lateCount < this.waiting.length; this.lateCount++) {
      const { answer, deadlineMs } = this.waiting[this.lateCount]!;
      if (deadlineMs > nowMs) break;
      late.push(answer);
    }
    for (const answer of late) answer.giveUp();
  }

  // --- private helpers -------------------------------------------------------------------------

  /**
   * Sends an answer that has no records of its own. The answer may depend on the changes of earlier requests, so it waits until their records are committed.
   */
  private answerInOrder<Answer>(answer: PendingAnswer<Answer>, gatheringBefore: Gathering | null): void {
    this.stopRecordingWhenIdle();
    if (gatheringBefore !== null) gatheringBefore.answers.push(answer);
    else if (this.waiting.length > 0) {
      const last = this.waiting[this.waiting.length - 1]!;
      this.wait([answer], last.endOffset, this.parts.undo.mark());
    } else answer.settle(null);
  }

  private wait(answers: readonly Pending[], endOffset: number, mark: UndoMark): void {
    const { patience } = this.parts;
    const deadlineMs = patience === undefined ? Number.POSITIVE_INFINITY : patience.monotonicMs() + patience.waitMsMax;
    for (const answer of answers) this.waiting.push({ endOffset, mark, answer, deadlineMs });
    patience?.wakeAt(deadlineMs);
  }

  /**
   * Replays the records that the coordinator has decided to write, and adds them to the batch of the current turn of Node's event loop. If they are larger than
   * a batch may be, undoes the replay and returns an error code.
   */
  private gather(
    decision: Decision<unknown, Entry>,
    encoded: readonly EncodedRecord[],
    nowMs: number,
    mark: UndoMark,
  ): number | null {
    const { shard, log, undo } = this.parts;
    let bytes = 0;
    for (const { key, value } of encoded) bytes += key.length + (value?.length ?? 0) + recordOverheadBytes;
    if (bytes + batchHeaderBytes > log.batchBytesMax) {
      undo.revertTo(mark);
      this.stopRecordingWhenIdle();
      return ErrorCode.RECORD_LIST_TOO_LARGE;
    }
    if (this.gathering !== null && this.gathering.bytes + bytes > log.batchBytesMax) this.flush();
    this.gathering ??= { mark, builder: new RecordBatchBuilder(), bytes: batchHeaderBytes, answers: [] };
    this.gathering.bytes += bytes;
    for (const { key, value } of encoded) this.gathering.builder.append(nowMs, key, value);
    if (decision.isApplied !== true) for (const entry of decision.records) shard.replay(entry, nowMs, null);
    return null;
  }

  private append(batch: Buffer, mark: UndoMark, answers: readonly Pending[], transactionVersion?: number): void {
    const outcome = this.parts.log.append(batch, transactionVersion);
    if (outcome.kind === "refused") {
      this.parts.undo.revertTo(mark);
      this.stopRecordingWhenIdle();
      for (const answer of answers) answer.settle(outcome.errorCode);
      return;
    }
    this.wait(answers, outcome.endOffset, mark);
  }

  /**
   * Call this when a write has failed and the log has lost the batches after `offset`. Undoes the changes of these batches, and answers their requests with
   * `errorCode`.
   */
  onAppendLost(offset: number, errorCode: number): void {
    const lost = this.waiting.filter((each) => each.endOffset > offset);
    if (lost.length === 0) return;
    this.waiting = this.waiting.filter((each) => each.endOffset <= offset);
    this.lateCount = Math.min(this.lateCount, this.waiting.length);
    const gathered = this.gathering?.answers ?? [];
    this.gathering = null;
    this.parts.undo.revertTo(lost[0]!.mark);
    this.stopRecordingWhenIdle();
    for (const answer of [...lost.map((each) => each.answer), ...gathered]) answer.settle(errorCode);
  }

  private stopRecordingWhenIdle(): void {
    if (this.waiting.length === 0 && this.gathering === null) this.parts.undo.stop();
  }
}
