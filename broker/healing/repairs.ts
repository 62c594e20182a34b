// Follows the damaged replicas of a broker until they are whole. It repairs one at a time, tries again with exponential
// backoff, and knows which ranges have no sound copy.
import { backoffMs, type Clock, DiskError, OneAtATime, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { type DamagedRange, giveUpRange, type PartitionLog } from "@blumfeld/core/log";
import { ErrorCode } from "@blumfeld/core/protocol";
import { RequestError } from "../base/request-context.ts";
import type { Partition } from "../partition/partition.ts";
import { ForcedRanges } from "./forced-ranges.ts";
import type { HealingJournal, ReportedRange } from "./healing-journal.ts";
import { attemptRepair, type CopiedRange, type Obstacle } from "./repair-attempt.ts";
import { type SourceParts, sourcesOf } from "./repair-sources.ts";
import { type OffsetRange, overlap } from "./sound-batches.ts";

export interface RepairsParts extends SourceParts {
  readonly journal: HealingJournal;
  readonly signal: AbortSignal;
  readonly spawn: (work: Promise<void>) => void;
  /** Is called when a replica has become damaged or whole. */
  readonly onFitness: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

type Finding = Pick<ReportedRange, "state" | "detail">;

interface DamagedReplica {
  readonly sinceMs: number;
  /** What the attempts have found out, by the offsets of each range. */
  findings: Map<string, Finding>;
  attemptCount: number;
  /** Null while an attempt is queued or running. */
  timer: TimerHandle | null;
}

const retryMsMin = 100;
const retryMsMax = 60_000;
/** The first attempts often meet the change of leader that the damage has caused, which is not worth a warning. */
const quietAttemptCount = 3;

const causes: Readonly<Record<DamagedRange["cause"], string>> = {
  checksum: "a batch has a wrong checksum",
  order: "a batch does not continue the offsets of its neighbours",
  missing: "a segment file is too short or missing",
  unreadable: "the device cannot read a sector",
};

const offsetsOf = ({ endOffset, startOffset }: OffsetRange): string => `offsets ${startOffset} to ${endOffset - 1}`;
const damageOf = ({ log }: Partition): readonly DamagedRange[] => (log === null || log.isClosed ? [] : log.damage);

export class Repairs {
  repairCount = 0;
  repairedBytes = 0;
  private readonly parts: RepairsParts;
  private readonly replicas = new Map<Partition, DamagedReplica>();
  private readonly turns = new OneAtATime();
  private readonly forced: ForcedRanges;

  constructor(parts: RepairsParts) {
    this.parts = parts;
    this.forced = new ForcedRanges(parts);
  }

  get damaged(): Partition[] {
    return [...this.replicas.keys()].filter((partition) => damageOf(partition).length > 0);
  }

  /**
   * The damaged replicas that should not lead. A leader that is alone in sync keeps leading while its damage is
   * committed: whoever could succeed it can also repair it, but lacks what was written with acks=1.
   */
  get unfit(): Partition[] {
    return this.damaged.filter(
      ({ isLeader, isr, log }) =>
        !isLeader || isr.length > 1 || log!.damage.some(({ endOffset }) => endOffset > log!.highWatermark),
    );
  }

  ranges(): ReportedRange[] {
    return [...this.replicas].flatMap(([partition, { findings, sinceMs }]) =>
      damageOf(partition).map((range) => {
        const finding = findings.get(offsetsOf(range)) ?? { state: "repairing", detail: causes[range.cause] };
        return reported(partition, range, finding, sinceMs);
      }),
    );
  }

  /** Call this when a replica's damage may have changed, or a source may have returned. */
  look(partition: Partition): void {
    const { clock, logger, onFitness, signal } = this.parts;
    if (signal.aborted) return;
    this.reportTruncation(partition);
    this.forced.look(partition);
    const known = this.replicas.get(partition);
    if (known !== undefined) {
      known.attemptCount = 0;
      if (known.timer !== null) this.schedule(partition, known, 0);
      return;
    }
    const [first] = damageOf(partition);
    if (first === undefined) return;
    const replica = { sinceMs: clock.wallMs(), findings: new Map(), attemptCount: 0, timer: null };
    this.replicas.set(partition, replica);
    logger.warn(
      { partition: partition.name },
      `the replica is damaged at ${offsetsOf(first)}, so it looks for a sound copy, and leads only if no sound replica can`,
    );
    this.schedule(partition, replica, 0);
    onFitness();
  }

  private reportTruncation(partition: Partition): void {
    const damage = partition.log?.forCleaner.damage;
    if (damage === undefined || damage.truncatedOffset === null) return;
    const { clock, journal, logger } = this.parts;
    const range = { startOffset: damage.truncatedOffset, endOffset: damage.truncatedOffset + 1 };
    damage.truncatedOffset = null;
    const detail = `the start has cut the log at offset ${range.startOffset}, at damage that does not look like an unfinished write. The records from there on are lost unless another replica had them; check the disk`;
    logger.warn({ partition: partition.name }, detail);
    // With peers, the replica catches up, and nothing need be lost.
    if (partition.replicas.length > 1) return;
    journal.add(reported(partition, range, { state: "given-up", detail }, clock.wallMs()));
  }

  private schedule(partition: Partition, replica: DamagedReplica, delayMs: number): void {
    replica.timer?.cancel();
    replica.timer = this.parts.timers.after(delayMs, () => {
      replica.timer = null;
      this.parts.spawn(
        this.turns.run(() => this.attempt(partition, replica)).finally(() => this.settle(partition, replica)),
      );
    });
  }

  private settle(partition: Partition, replica: DamagedReplica): void {
    if (this.parts.signal.aborted) return;
    if (damageOf(partition).length > 0)
      this.schedule(partition, replica, backoffMs(retryMsMin, retryMsMax, replica.attemptCount++));
    else {
      this.replicas.delete(partition);
      partition.lostRanges = [];
      this.parts.onFitness();
    }
  }

  private async attempt(partition: Partition, replica: DamagedReplica): Promise<void> {
    const { log } = partition;
    if (log === null) return;
    const { logger, signal } = this.parts;
    const findings = new Map<string, Finding>();
    const sources = sourcesOf(this.parts, partition, log);
    const onRepaired = (copy: CopiedRange) => this.onRepaired(partition, copy);
    for (const range of [...damageOf(partition)]) {
      const obstacles = await attemptRepair({ log, sources, signal, onRepaired }, range);
      signal.throwIfAborted();
      const offsets = offsetsOf(range);
      // What is left of a range is judged only by an attempt of its own.
      if (!damageOf(partition).some((rest) => offsetsOf(rest) === offsets)) continue;
      const before = replica.findings.get(offsets);
      // A loss stays one while a replica is away that is known to lack the range.
      const staysLost = before?.state === "lost" && obstacles.every(({ kind }) => kind !== "local");
      const finding = staysLost ? before : findingOf(partition, log, range, obstacles);
      if (finding.state === "waiting" && before === undefined && replica.attemptCount < quietAttemptCount) continue;
      findings.set(offsets, finding);
      if (finding.state === before?.state) continue;
      const fields = { partition: partition.name };
      if (finding.state === "waiting") logger.warn(fields, `the repair of ${offsets} waits: ${finding.detail}`);
      else
        logger.error(
          fields,
          `${offsets} are lost: ${finding.detail}. Readers stop there; \`blum doctor\` shows how to give them up`,
        );
    }
    replica.findings = findings;
    partition.lostRanges = damageOf(partition).filter((range) => findings.get(offsetsOf(range))?.state === "lost");
    partition.wakeFetches();
  }

  private onRepaired(partition: Partition, range: CopiedRange): void {
    const { bytes, hasFiller, source } = range;
    if (hasFiller) return this.onGivenUp(partition, range, `an operator has given records among them up on ${source}`);
    const { clock, journal, logger } = this.parts;
    this.repairCount++;
    this.repairedBytes += bytes;
    const detail = `copied from ${source}`;
    logger.info({ partition: partition.name, bytes }, `${offsetsOf(range)} are repaired: ${detail}`);
    journal.add(reported(partition, range, { state: "repaired", detail }, clock.wallMs()));
  }

  /** Drops the damage within these offsets, after a last attempt to repair it. Rejects with RequestError. */
  giveUp(partition: Partition, asked: OffsetRange, isForced: boolean): Promise<void> {
    return this.turns.run(async () => {
      const replica = this.replicas.get(partition);
      // The request goes to every replica, and this one may already have copied another's empty batches.
      if (replica === undefined) return;
      replica.attemptCount = quietAttemptCount;
      await this.attempt(partition, replica);
      const ranges = damageOf(partition).filter((range) => overlap(range, asked));
      for (const range of ranges) {
        const offsets = offsetsOf(range);
        if (range.startOffset < asked.startOffset || range.endOffset > asked.endOffset)
          throw new RequestError(ErrorCode.INVALID_REQUEST, `the damage covers ${offsets}; name all of them`);
        const { detail = "a repair is in progress", state } = replica.findings.get(offsets) ?? {};
        if (state !== "lost" && !(isForced && state === "waiting"))
          throw new RequestError(
            ErrorCode.INVALID_REQUEST,
            `${offsets} may still be repaired (${detail}); wait for that, or force the request`,
          );
      }
      for (const range of ranges) {
        const isWaiting = replica.findings.get(offsetsOf(range))!.state === "waiting";
        const consequences = await drop(partition.log!, range, isForced);
        if (isWaiting) this.forced.add(partition, range);
        this.onGivenUp(partition, range, ["an operator has given them up", ...consequences].join("; "));
      }
    });
  }

  private onGivenUp(partition: Partition, range: OffsetRange, detail: string): void {
    const { clock, journal, logger } = this.parts;
    logger.warn({ partition: partition.name }, `readers now get past ${offsetsOf(range)}: ${detail}`);
    journal.add(reported(partition, range, { state: "given-up", detail }, clock.wallMs()));
  }

  close(): void {
    this.forced.close();
    for (const { timer } of this.replicas.values()) timer?.cancel();
  }
}

/** Returns what that has done to records outside the range. */
async function drop(log: PartitionLog, range: DamagedRange, isForced: boolean): Promise<string[]> {
  const consequences: string[] = [];
  const onGuess = (guesses: readonly string[]): void => {
    consequences.push(...guesses);
    if (isForced) return;
    throw new RequestError(
      ErrorCode.INVALID_REQUEST,
      `${offsetsOf(range)} may hold transaction markers. Without them, ${guesses.join("; ")}. Save those records with read_uncommitted, then force the request`,
    );
  };
  const outcome = await giveUpRange(log, range, onGuess).catch((error: unknown) => {
    throw error instanceof DiskError ? new RequestError(ErrorCode.KAFKA_STORAGE_ERROR, error.message) : error;
  });
  if (outcome.kind === "repaired") return consequences;
  throw new RequestError(
    ErrorCode.KAFKA_STORAGE_ERROR,
    outcome.kind === "retry" ? "the log was busy; try again" : outcome.reason,
  );
}

function findingOf(
  { replicas }: Partition,
  log: PartitionLog,
  range: DamagedRange,
  obstacles: readonly Obstacle[],
): Finding {
  if (obstacles.length > 0)
    return { state: "waiting", detail: [...new Set(obstacles.map(({ text }) => text))].join("; ") };
  if (replicas.length > 1 && range.startOffset >= log.highWatermark)
    return {
      state: "waiting",
      detail: "no other replica has these uncommitted records, which another leader would replace",
    };
  return { state: "lost", detail: `${causes[range.cause]}, and no sound copy exists` };
}

function reported(
  { index, topic }: Partition,
  { endOffset, startOffset }: OffsetRange,
  finding: Finding,
  sinceMs: number,
): ReportedRange {
  return { topic, partition: index, startOffset, endOffset, ...finding, sinceMs };
}
