// The work of the active balancer: a picture and a plan at every interval, and between them the next moves as soon as
// there is a place for them.
import { KafkaError } from "@blumfeld/client";
import {
  type ClusterPicture,
  type Health,
  isSafetyRule,
  type Move,
  movesToStart,
  type Obstacle,
  Pace,
  partitionName,
  planHandovers,
  planMoves,
  type Standing,
  unrestIn,
} from "@blumfeld/core/balance";
import { brokerCall, Observer, setCordon } from "../cluster/index.ts";
import { type BalancerStatus, isActing, stateRecord, type Tuning } from "../state/index.ts";
import { Mover } from "./mover.ts";
import type { TermParts } from "./parts.ts";
import { Rests } from "./rests.ts";

/** The pause between two looks at the running moves doubles within these bounds while none ends. */
const pollMsMin = 200;
const pollMsMax = 1_000;
const listedMax = 100;
const probeCount = 5;
/** A cluster with nothing to do gets one more interval between its pictures for each so many partitions. */
const partitionsPerInterval = 2_500;
const skipsMax = 5;

export class Term {
  readonly #parts: TermParts;
  readonly #observer: Observer;
  readonly #mover: Mover;
  readonly #rests: Rests;
  readonly #pace = new Pace();
  #waiting: readonly Move[] = [];
  #obstacles: readonly Obstacle[] = [];
  /** The brokers and the operator's wishes for which `#waiting` was planned. */
  #premises = "";
  #settled: Standing | null = null;
  /** A failed move is forgotten after the picture is marked, so only the next plan stops avoiding its target. */
  #hadFewerRestraints = false;
  #wishCount = -1;
  #planAtMs = 0;
  #skipsLeft = 0;
  #pollMs = pollMsMin;

  constructor(parts: TermParts) {
    this.#parts = parts;
    this.#observer = new Observer(parts.admin, parts.clock);
    this.#mover = new Mover(parts);
    this.#rests = new Rests(parts, this.#mover);
  }

  /** Does what is due. Returns how long to wait before the next call. */
  async step(tuning: Tuning): Promise<number> {
    const { clock, state } = this.#parts;
    const { wishCount } = state;
    const isDue = clock.monotonicMs() >= this.#planAtMs || wishCount !== this.#wishCount;
    if (isDue) {
      const maySkip = this.#skipsLeft > 0 && wishCount === this.#wishCount;
      this.#skipsLeft--;
      const isSkipped = maySkip && (await this.#observer.hasSameBrokers());
      if (!isSkipped) await this.#plan(tuning);
      this.#wishCount = wishCount;
      this.#planAtMs = clock.monotonicMs() + tuning.intervalMs;
    }
    const hasEnded = await this.#mover.follow(tuning);
    const mayStart = isActing(tuning.mode) && state.wishCount === wishCount;
    const next = new Set(mayStart ? movesToStart(this.#waiting, this.#mover.running, tuning.movesMax) : []);
    await this.#mover.start([...next].filter((move) => !state.move.has(partitionName(move))));
    this.#waiting = this.#waiting.filter((move) => !next.has(move));
    const isOver = hasEnded && state.move.size === 0;
    if (isOver) this.#planAtMs = Math.min(this.#planAtMs, clock.monotonicMs() + pollMsMax);
    if (isDue || isOver) await this.#publish(tuning);
    this.#pollMs = hasEnded || next.size > 0 ? pollMsMin : Math.min(2 * this.#pollMs, pollMsMax);
    return Math.min(this.#pollMs, tuning.intervalMs);
  }

  async #plan(tuning: Tuning): Promise<void> {
    const { state } = this.#parts;
    const { wishCount } = state;
    this.#skipsLeft = 0;
    const restraints = (): number => state.rest.size + this.#mover.recent.size;
    const restraintCount = restraints();
    const picture = await this.#rests.mark(await this.#observer.picture(tuning, state.drain), tuning.restMs);
    this.#pace.observe(await this.#health(picture), state.move.size > 0, tuning);
    await this.#mover.adapt(picture, this.#pace.bytesPerSecond(tuning));
    await this.#welcomeBack(picture);
    const open = picture.brokers.map(({ directories, nodeId }) => [nodeId, directories.map((one) => one.isCordoned)]);
    const premises = JSON.stringify([wishCount, open, picture.brokers.map(({ isDemoted }) => isDemoted)]);
    if (premises !== this.#premises || !isActing(tuning.mode)) this.#waiting = [];
    const hasFewerRestraints = restraints() < restraintCount;
    if (premises !== this.#premises || hasFewerRestraints || this.#hadFewerRestraints) this.#settled = null;
    this.#hadFewerRestraints = hasFewerRestraints;
    this.#premises = premises;
    this.#obstacles = [];
    if (tuning.mode !== "off") this.#choose(picture, tuning);
    const isCalm =
      this.#observer.hasRates && this.#waiting.length + state.move.size === 0 && unrestIn(picture) === null;
    this.#skipsLeft = isCalm ? Math.min(skipsMax, Math.floor(picture.partitions.length / partitionsPerInterval)) : 0;
  }

  /**
   * Safety is planned again for each picture, and nothing else moves until it is restored. A plan for balance is carried
   * out to its end, because its last moves alone would not seem worth making.
   */
  #choose(picture: ClusterPicture, tuning: Tuning): void {
    const evening = this.#waiting.filter(({ rule }) => !isSafetyRule(rule));
    const isIdle = evening.length === 0 && !picture.partitions.some(({ freedom }) => freedom === "moving");
    const evensOut = tuning.evensOut && isIdle && this.#observer.hasRates;
    const { moves, obstacles, settled } = planMoves(picture, { ...tuning, evensOut, settled: this.#settled });
    this.#settled = settled;
    this.#obstacles = obstacles;
    if (!isActing(tuning.mode)) this.#waiting = moves;
    else if (moves.some(({ rule }) => isSafetyRule(rule))) {
      const urgent = evensOut ? planMoves(picture, { ...tuning, evensOut: false }).moves : moves;
      // A handover is tried once. If its election fails, the move that follows takes the leadership away.
      const isNew = (move: Move): boolean => this.#mover.recent.get(partitionName(move))?.move.reason !== move.reason;
      const handovers = planHandovers(picture).filter(isNew);
      this.#waiting = handovers.length > 0 ? handovers : urgent;
    } else this.#waiting = evening.length > 0 && unrestIn(picture) === null ? evening : moves;
  }

  /** A cordon outlives its broker's registration, and would keep a new broker with the same id empty. */
  async #welcomeBack({ brokers }: ClusterPicture): Promise<void> {
    const { admin, signal, state, write } = this.#parts;
    for (const { directories, nodeId } of brokers) {
      if (state.drain.get(String(nodeId))?.isRemoved !== true || directories.length === 0 || signal.aborted) continue;
      await setCordon(admin, nodeId, null, false);
      await write([stateRecord("drain", nodeId, null)]);
    }
  }

  async #health({ brokers, partitions }: ClusterPicture): Promise<Health> {
    let laggardCount = 0;
    for (const { freedom, isr, replicas } of partitions)
      if (freedom !== "moving") laggardCount += replicas.length - isr.length;
    const responding = brokers.filter(({ directories }) => directories.length > 0);
    const times = await Promise.all(responding.map(({ nodeId }) => this.#responseMs(nodeId)));
    return { laggardCount, responseMs: Math.max(0, ...times) };
  }

  /** The median time of a request that costs the broker nothing but its turn. */
  async #responseMs(nodeId: number): Promise<number> {
    const { admin, clock } = this.#parts;
    const times: number[] = [];
    while (times.length < probeCount) {
      const beganMs = clock.monotonicMs();
      try {
        await admin.describeFeatures({ nodeId, ...brokerCall });
      } catch (error) {
        if (error instanceof KafkaError) return brokerCall.timeoutMs;
        throw error;
      }
      times.push(clock.monotonicMs() - beganMs);
    }
    return times.sort((a, b) => a - b)[probeCount >> 1]!;
  }

  async #publish(tuning: Tuning): Promise<void> {
    const { state, write } = this.#parts;
    const status: BalancerStatus = {
      mode: tuning.mode,
      settings: tuning.texts,
      throttleBytesPerSecond: state.move.size === 0 ? null : this.#pace.bytesPerSecond(tuning),
      planned: this.#waiting.slice(0, listedMax),
      plannedCount: this.#waiting.length,
      plannedBytes: this.#waiting.reduce((sum, { bytes }) => sum + bytes, 0),
      obstacles: this.#obstacles.slice(0, listedMax),
      obstacleCount: this.#obstacles.length,
    };
    const record = stateRecord("status", "now", status);
    if (record.value !== JSON.stringify(state.status.get("now"))) await write([record]);
  }
}
