// Empties a broker or one of its log directories. A balancer that is acting makes the moves, and the command only waits;
// otherwise the command makes them.
import { Observer, Reassignments, reportMoves, setCordon } from "@blumfeld/balancer/cluster";
import {
  balancerTopic,
  type Drain,
  isActing,
  readBalancer,
  type StoredBalancer,
  stateRecord,
} from "@blumfeld/balancer/state";
import type { Admin, ClientOptions } from "@blumfeld/client";
import { type BrokerState, type Move, planHandovers, planMoves, removedBy, targetsOf } from "@blumfeld/core/balance";
import { sleep } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { carryOut, untilStopped } from "./carry-out.ts";
import { hasHiddenTopics } from "./hidden-topics.ts";
import { type ShowLeft, withMoveProgress } from "./move-progress.ts";
import { bytesOf } from "./plan-text.ts";
import { writeState } from "./write-state.ts";

export interface DrainageParts {
  readonly io: CliIo;
  readonly admin: Admin;
  readonly client: ClientOptions;
  readonly brokerId: number;
  /** Null: the whole broker. */
  readonly path: string | null;
  /** Brokers that will be drained next, and so get nothing. */
  readonly alsoLeaving?: readonly number[];
  /** Whether no balancer runs, even if its group still has a member. */
  readonly isAlone?: boolean;
}

const pollMs = 1_000;
const handoverLooksMax = 10;
/** A drain that has begun outlasts an obstacle for this many looks, since another broker may only be restarting. */
const blockedCountMax = 30;

export class Drainage {
  readonly parts: DrainageParts;
  readonly name: string;
  readonly #observer: Observer;

  constructor(parts: DrainageParts) {
    this.parts = parts;
    this.name = `${parts.path === null ? "" : `${parts.path} of `}broker ${parts.brokerId}`;
    this.#observer = new Observer(parts.admin, systemClock);
  }

  /** The moves that are needed. Throws CliFailure if the rest cannot take them. */
  async plan(): Promise<Move[]> {
    const { broker, ids, moves, refusal } = await this.#look();
    if (refusal !== null) throw refusal;
    if (await hasHiddenTopics(this.parts.admin))
      throw new CliFailure(
        `${this.name} cannot be drained: this user may not describe every topic`,
        "it needs the permission describe on topic:*",
      );
    if (moves.length === 0) this.#check(broker, ids);
    return moves;
  }

  async run(throttle: number | null): Promise<void> {
    const { admin, brokerId, io, path } = this.parts;
    const { broker, drain, isDelegated } = await this.#look();
    if (isDelegated && throttle !== null) {
      const step = "omit --throttle; `blum balancer set throttle.bytes.max=BYTES` limits its moves";
      throw new CliFailure("the balancer makes these moves, with a throttle of its own", step, exitCode.usage);
    }
    const isActive = broker?.fencedMs === null;
    if (isActive && !(await setCordon(admin, brokerId, path, true, { validateOnly: true })))
      io.error(`new partitions may still be placed on ${this.name}: cordons need metadata.version 4.3-IV0\n`);
    await this.store(drain);
    // Apache Kafka refuses even to reorder replicas if one is on a cordoned broker, so the cordon comes second.
    if (broker?.directories.some(({ isCordoned }) => !isCordoned)) await this.#handOver();
    if (isActive) await setCordon(admin, brokerId, path, true);
    await untilStopped(io, (stop) => withMoveProgress(io, (showLeft) => this.#untilEmpty(throttle, showLeft, stop)));
  }

  async cancel(): Promise<void> {
    const { admin, brokerId, path } = this.parts;
    const { broker, drain, ids, isDelegated } = await this.#look();
    this.#check(broker, ids);
    if (path !== null && drain.paths === null)
      throw new CliFailure(`all of broker ${brokerId} is being drained`, "omit --directory", exitCode.usage);
    const paths = drain.paths?.filter((other) => other !== path) ?? [];
    await this.store(paths.length === 0 ? null : { paths, isRemoved: false });
    const leaving = (await reportMoves(admin)).moves.filter(({ removingReplicas }) =>
      removingReplicas.includes(brokerId),
    );
    if (!isDelegated && path === null) await new Reassignments(admin).cancel(leaving);
    if (broker!.fencedMs !== null)
      throw new CliFailure(
        `the drain has ended, but broker ${brokerId} is down and keeps any cordon`,
        "start it, and repeat this command",
      );
    await setCordon(admin, brokerId, path, false);
  }

  /** Tells the balancer, if there is one that can be told. */
  async store(drain: Drain | null): Promise<void> {
    const { admin, brokerId, client } = this.parts;
    if (await isReachable(admin, await readBalancer(admin)))
      await writeState(client, [stateRecord("drain", brokerId, drain)]);
  }

  /** Whatever leadership is left afterwards goes with its replica. */
  async #handOver(): Promise<void> {
    const { admin, io } = this.parts;
    for (let count = 0; count < handoverLooksMax; count++) {
      const { handovers, isDelegated, movesMax } = await this.#look();
      if (handovers.length === 0) return;
      if (!isDelegated)
        return carryOut(io, admin, handovers, { throttle: null, movesMax }).catch((error: { code?: string }) => {
          if (error.code !== "INVALID_REPLICA_ASSIGNMENT") throw error;
        });
      await sleep(systemTimers, pollMs);
    }
  }

  async #untilEmpty(throttle: number | null, showLeft: ShowLeft, stop: AbortSignal): Promise<void> {
    const { admin, brokerId, io, path } = this.parts;
    for (let blockedCount = 0; !stop.aborted;) {
      const { isDelegated, isUsed, moves, movesMax, refusal } = await this.#look();
      const running = (await reportMoves(admin)).moves.filter(({ replicas }) => replicas.includes(brokerId));
      blockedCount = refusal === null ? 0 : blockedCount + 1;
      if (blockedCount > blockedCountMax) throw refusal;
      const isLeft =
        moves.length > 0 || refusal !== null || (path === null ? isUsed || running.length > 0 : await this.#hasLogs());
      if (!isLeft) return;
      if (isDelegated || moves.length === 0) {
        const runningBytes = running.reduce((sum, { bytes, copiedBytes }) => sum + bytes - copiedBytes, 0);
        showLeft(moves.length + running.length, bytesOf(moves) + runningBytes);
        await sleep(systemTimers, pollMs, stop);
      } else await carryOut(io, admin, moves, { throttle, movesMax });
    }
    const step = `\`blum cluster moves\` shows it, and \`blum cluster drain ${brokerId} --cancel\` ends it`;
    throw new CliFailure("stopped waiting; the drain continues", step, exitCode.interrupted);
  }

  async #hasLogs(): Promise<boolean> {
    const directory = (await this.parts.admin.describeLogDirs([this.parts.brokerId])).find(
      ({ path }) => path === this.parts.path,
    );
    return directory === undefined || directory.replicas.length > 0;
  }

  async #look() {
    const { admin, alsoLeaving = [], brokerId, isAlone = false, path } = this.parts;
    const stored = await readBalancer(admin);
    const { presence, state, tuning } = stored;
    const last = state.drain.get(String(brokerId));
    const earlier = last?.isRemoved === false ? last.paths : undefined;
    const drain = {
      paths: path === null || earlier === null ? null : [...new Set([...(earlier ?? []), path])],
      isRemoved: false,
    };
    const drains = new Map([...state.drain, ...[brokerId, ...alsoLeaving].map((id) => [String(id), drain] as const)]);
    const clusterState = await this.#observer.clusterState({ ...tuning, isExcluded: () => true }, drains);
    const plan = planMoves(clusterState, { ...tuning, evensOut: false, brokerDownMs: Number.POSITIVE_INFINITY });
    const [first, ...more] = plan.obstacles.filter(
      (one) => one.rule !== "disk" && [brokerId, ...alsoLeaving].includes(one.brokerId!),
    );
    const moves = plan.moves.filter((move) => [...removedBy(move), ...targetsOf(move)].includes(brokerId));
    const others = more.length === 0 ? "" : ` (and ${more.length} more partitions)`;
    const step = "add or start a broker, or lower the replication factor with `blum cluster reassign`";
    return {
      drain,
      moves,
      ids: clusterState.brokers.map(({ nodeId }) => nodeId),
      broker: clusterState.brokers.find(({ nodeId }) => nodeId === brokerId),
      handovers: planHandovers(clusterState),
      isUsed: clusterState.partitions.some(({ replicas }) => replicas.includes(brokerId)),
      refusal:
        first === undefined ? null : new CliFailure(`${this.name} cannot be drained: ${first.reason}${others}`, step),
      isDelegated:
        !isAlone &&
        presence === "running" &&
        isActing(tuning.mode) &&
        state.status.size > 0 &&
        (await isReachable(admin, stored)),
      movesMax: tuning.movesMax,
    };
  }

  #check(broker: BrokerState | undefined, ids: readonly number[]): void {
    const { brokerId, path } = this.parts;
    if (broker === undefined)
      throw new CliFailure(
        `the cluster has no broker ${brokerId}`,
        `its brokers are ${ids.join(", ")}`,
        exitCode.usage,
      );
    const paths = broker.directories.map((directory) => directory.path);
    const step = paths.length === 0 ? "start the broker" : `it has ${paths.join(", ")}`;
    if (path !== null && !paths.includes(path))
      throw new CliFailure(`broker ${brokerId} has no working log directory ${path}`, step, exitCode.usage);
  }
}

/** Whether the balancer's topic takes records. After the loss of several brokers it may not, until a drain repairs it. */
async function isReachable(admin: Admin, { presence }: StoredBalancer): Promise<boolean> {
  if (presence === "absent" || presence === "hidden") return false;
  const partition = (await admin.describeTopics([balancerTopic]))[0]!.partitions[0];
  return partition !== undefined && partition.leader >= 0 && partition.isr.length > partition.replicas.length / 2;
}
