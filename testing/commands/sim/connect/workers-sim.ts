// Runs Connect's herder, the part of a worker that decides which worker runs what, in a simulated group of workers. Workers join, vanish and are taken for dead
// while users create, change and delete connectors. At no time may two workers run the same connector or task. When the faults have ended, every one must run
// on exactly one worker, with its newest configuration.

import * as changes from "@blumfeld/connect/herder/changes.ts";
import { ClusterConfig } from "@blumfeld/connect/herder/cluster-config.ts";
import { isTask, taskOf, type WorkItem } from "@blumfeld/connect/herder/work.ts";
import type { ConfigRecord } from "@blumfeld/connect/topics/config-records.ts";
import { seededRandom } from "@blumfeld/core/base";
import { Trace } from "../trace.ts";
import { SimWorker } from "./sim-worker.ts";

/**
 * While there are faults, a simulated run has at most this many events. After the faults, the workers must have nothing left to do within `quietEventsMax`
 * further events.
 */
const faultyEvents = 400;
const quietEventsMax = 20_000;
const delayMsMax = 60_000;
const workerCountMax = 6;
const connectorNames = ["a", "b", "c", "d", "e"];

export interface ConnectSimResult {
  readonly seed: number;
  readonly hash: string;
  readonly failure: string | null;
  readonly trace: string;
  readonly simulatedMs: number;
  readonly eventCount: number;
  readonly committedCount: number;
}

export function runConnectSeed(seed: number, keepsTrace = false): ConnectSimResult {
  const sim = new WorkersSim(seed, keepsTrace);
  let failure: string | null = null;
  try {
    sim.run();
  } catch (error) {
    failure = error instanceof Broken ? error.message : String((error as Error).stack);
  }
  const { eventCount, nowMs, records, trace } = sim;
  const { hash, text } = trace;
  return { seed, hash, failure, trace: text, simulatedMs: nowMs, eventCount, committedCount: records.length };
}

class Broken extends Error {}

class WorkersSim {
  readonly trace: Trace;
  /** The records of the simulated config topic. */
  readonly records: ConfigRecord[] = [];
  nowMs = 0;
  eventCount = 0;
  readonly #random;
  /** The cluster's configuration according to all records of the config topic. A worker that leads the group reads all of them before it writes one. */
  readonly #truth = new ClusterConfig();
  readonly #workers: SimWorker[] = [];
  #workerCount = 0;
  /** Whether the group is waiting for all its members to join. */
  #isJoining = false;

  constructor(seed: number, keepsTrace: boolean) {
    this.#random = seededRandom(seed);
    this.trace = new Trace(keepsTrace, () => this.nowMs);
  }

  run(): void {
    this.#addWorker();
    for (let left = faultyEvents; left > 0; left--) {
      const chance = this.#random.below(100);
      if (chance < 5) this.#change();
      else if (chance < 9) this.#fault();
      else this.#step();
      this.nowMs += this.#random.below(2_000);
      this.#check();
    }
    if (this.#workers.length === 0) this.#addWorker();
    for (let left = quietEventsMax; ; left--) {
      if (left === 0) throw new Broken("the workers do not come to rest");
      const isQuiet = !this.#step();
      this.#check();
      if (isQuiet && !this.#awaitDelay()) break;
    }
    this.#checkEnd();
  }

  #note(text: string): void {
    this.eventCount++;
    this.trace.add(text);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }

  #write(records: readonly ConfigRecord[]): void {
    for (const record of records) {
      this.#truth.replay(record, this.records.length);
      this.records.push(record);
    }
  }

  #addWorker(): void {
    const worker = new SimWorker(`w${this.#workerCount++}`);
    this.#workers.push(worker);
    this.#isJoining = true;
    this.#note(`${worker.name} joins`);
  }

  #fault(): void {
    if (this.#workers.length === 0 || (this.#workers.length < workerCountMax && this.#random.below(2) === 0))
      return this.#addWorker();
    const worker = this.#pick(this.#workers);
    this.#isJoining = true;
    if (this.#random.below(2) === 0) {
      this.#workers.splice(this.#workers.indexOf(worker), 1);
      return this.#note(`${worker.name} vanishes`);
    }
    worker.lose();
    this.#note(`${worker.name} is taken for dead, and joins again`);
  }

  #change(): void {
    const name = this.#pick(connectorNames);
    const config = { version: String(this.records.length), tasks: String(this.#random.below(5)) };
    if (!this.#truth.connectors.has(name)) {
      const target = this.#pick([null, null, "PAUSED", "STOPPED"] as const);
      this.#write(changes.createConnector(this.#truth, name, config, target));
      return this.#note(`create ${name} ${target}`);
    }
    const what = this.#random.below(6);
    if (what === 0) this.#write(changes.deleteConnector(this.#truth, name));
    else if (what < 3) this.#write(changes.changeConnector(name, config));
    else this.#write(changes.setTarget(this.#truth, name, (["STARTED", "PAUSED", "STOPPED"] as const)[what - 3]!));
    this.#note(`change ${what} of ${name}`);
  }

  /** Lets one Connect worker take its next step, such as starting a task, or ends the group's rebalance. Returns false if there is nothing to do. */
  #step(): boolean {
    if (this.#workers.length === 0) return false;
    if (this.#random.below(2) === 0 && this.#isJoining && this.#endRound()) return true;
    const start = this.#random.below(this.#workers.length);
    for (let at = 0; at < this.#workers.length; at++) {
      const worker = this.#workers[(start + at) % this.#workers.length]!;
      if (this.#stepOf(worker)) return true;
    }
    return this.#isJoining && this.#endRound();
  }

  #stepOf(worker: SimWorker): boolean {
    const actions: (() => string | null)[] = [
      () => worker.read(this.records, 1 + this.#random.below(4)),
      () => worker.takeAssignment(),
      () => worker.work(this.#random),
      () => (this.#isJoining ? worker.join() : null),
    ];
    const start = this.#random.below(actions.length);
    for (let at = 0; at < actions.length; at++) {
      const done = actions[(start + at) % actions.length]!();
      if (done === null) continue;
      this.#note(`${worker.name} ${done}`);
      this.#afterStep(worker);
      return true;
    }
    return false;
  }

  #afterStep(worker: SimWorker): void {
    if (worker.wantsRound(this.nowMs)) this.#isJoining = true;
    for (const name of worker.newTasks.splice(0)) {
      const entry = this.#truth.connectors.get(name);
      if (entry === undefined) continue;
      const configs = Array.from({ length: Number(entry.config.tasks) }, (_, task) => ({ task: String(task) }));
      this.#write(changes.setTaskConfigs(this.#truth, name, configs));
    }
  }

  /**
   * Ends the rebalance if all workers have joined: the first worker leads, and divides the connectors and tasks among all. Returns false if a worker has not
   * joined yet.
   */
  #endRound(): boolean {
    if (!this.#workers.every(({ joined }) => joined !== null)) return false;
    this.#isJoining = false;
    const leader = this.#workers[0]!;
    leader.read(this.records, Number.POSITIVE_INFINITY);
    const members = this.#workers.map(({ joined, memberId }) => ({ memberId, state: joined! }));
    const facts = { config: leader.config, leader: leader.memberId, members, nowMs: this.nowMs, delayMsMax };
    const shared = leader.membership.share(facts);
    for (const worker of this.#workers) worker.assigned(shared.get(worker.memberId)!, worker === leader);
    this.#note(`${leader.name} shares the work`);
    return true;
  }

  /**
   * Moves the simulated time forward to the next rebalance that workers have planned. The connectors and tasks of a vanished worker are not given to others
   * before that rebalance, because the worker may return. Returns false if no rebalance is planned.
   */
  #awaitDelay(): boolean {
    const times = this.#workers.flatMap(({ roundAtMs }) => (roundAtMs === null ? [] : [roundAtMs]));
    if (times.length === 0) return false;
    this.nowMs = Math.max(this.nowMs, Math.min(...times));
    for (const worker of this.#workers) if (worker.wantsRound(this.nowMs)) this.#isJoining = true;
    return true;
  }

  #check(): void {
    const owners = new Map<WorkItem, string>();
    for (const { name, running } of this.#workers)
      for (const item of running.keys()) {
        const other = owners.get(item);
        if (other !== undefined) throw new Broken(`${other} and ${name} both run ${said(item)}`);
        owners.set(item, name);
      }
  }

  #checkEnd(): void {
    const work = [...this.#truth.work()];
    for (const item of work) {
      const runs = this.#workers.flatMap(({ running }) => running.get(item) ?? []);
      if (runs.length !== 1) throw new Broken(`${runs.length} workers run ${said(item)} in the end`);
      const entry = this.#truth.connectors.get(taskOf(item)?.connector ?? item)!;
      const offset = isTask(item) ? entry.tasksOffset : entry.configOffset;
      if (runs[0]!.offset !== offset || runs[0]!.target !== entry.target)
        throw new Broken(`${said(item)} runs with an old configuration or target`);
    }
    for (const { name, running } of this.#workers)
      for (const item of running.keys())
        if (!work.includes(item)) throw new Broken(`${name} still runs ${said(item)}, which was deleted`);
    for (const areTasks of [false, true]) {
      const counts = this.#workers.map(
        ({ running }) => [...running.keys()].filter((item) => isTask(item) === areTasks).length,
      );
      if (Math.max(...counts) > Math.min(...counts) + 1) throw new Broken(`the work is shared unevenly: ${counts}`);
    }
    for (const { config, name, target, taskConfigs } of this.#truth.connectors.values())
      if (target === "STARTED" && taskConfigs.length !== Number(config.tasks))
        throw new Broken(`${name} has ${taskConfigs.length} tasks and not ${config.tasks}`);
  }
}

const said = (item: WorkItem): string => item.replace("\u0000", " task ");
